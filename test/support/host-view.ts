import type { SchedulerState } from "../../src/core/model/state.js";

/** What a host can know from its requests and the effects. */
export function hostView({ partitions }: SchedulerState): string {
  const lines = partitions.flatMap(({ applications, nodes }) => [
    ...nodes.keys(),
    ...[...applications.rows()].flatMap(({ id, state, submission, asks, allocations }) => [
      `${id} #${submission.sequence} ${state}`,
      ...[...asks.keys()].map((key) => `${id} ${key} pending`),
      ...[...allocations.rows()].map(
        ({ key, shape, nodeID, released }) =>
          `${id} ${key} #${shape.arrival} ${nodeID} ${released}`,
      ),
    ]),
  ]);
  return lines.sort().join("\n");
}
