import type { SchedulerState } from "../state.js";

/** Checks that sequence numbers are unique and were already issued. */
export function* numbersAreUnique({ partitions, sequence }: SchedulerState): Iterable<string> {
  const seen = new Set<number>();
  for (const [name, number] of numbersIn(partitions)) {
    if (number > sequence) yield `I-27 ${name} has number ${number}, and ${sequence} was the last`;
    if (seen.has(number)) yield `I-27 ${name} has number ${number}, which another one has`;
    seen.add(number);
  }
}

function* numbersIn(partitions: SchedulerState["partitions"]): Iterable<[string, number]> {
  for (const app of partitions.flatMap(({ applications }) => [...applications.rows()])) {
    yield [app.id, app.submission.sequence];
    for (const { key, shape } of app.asks.rows()) yield [key, shape.arrival];
    for (const { key, shape, order } of app.allocations.rows()) {
      yield [key, shape.arrival];
      yield [key, order];
    }
  }
}
