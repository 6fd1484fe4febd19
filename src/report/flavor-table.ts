import type { Summary } from "./summary.js";

/** The hours of each queue on each flavor, after a row of titles. Empty without flavors. */
export function flavorRows(
  { flavors, queues, resource }: Summary,
  render: (amount: number) => string,
): string[][] {
  if (flavors === undefined) return [];
  return [
    [`${resource} hours by flavor`, ...flavors.map(({ name }) => name)],
    ...queues.map(({ queue, displayName = queue }) => [
      displayName,
      ...flavors.map((each) =>
        render(Object.hasOwn(each.queues, queue) ? Number(each.queues[queue]) : 0),
      ),
    ]),
    ["all", ...flavors.map(({ hours }) => render(hours))],
    [`capacity in ${resource}`, ...flavors.map(({ capacity }) => render(capacity))],
  ];
}
