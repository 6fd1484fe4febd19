import { atMostInAll } from "../workload.js";
import type { Scenario } from "./schema.js";
import type { ScenarioError } from "./text.js";

/** Checks the size limits of a scenario before it is expanded. */
export function checkSizeLimits({
  nodes,
  autoscaler,
  applications,
}: Scenario): ScenarioError | undefined {
  const made = sumOf(nodes, ({ count = 1 }) => count) + (autoscaler?.most ?? 0);
  if (made > atMostInAll.nodes) {
    return {
      path: ["nodes"],
      message: `are ${made} in all, at most ${atMostInAll.nodes} can be simulated`,
    };
  }
  const wanted = sumOf(applications, ({ count = 1, members, groups = [] }) => {
    return count * ((members?.min ?? 0) + sumOf(groups, (group) => group.members.min));
  });
  return wanted > atMostInAll.members ? tooManyMembers(wanted) : undefined;
}

/** The error for exceeding the member limit. */
export function tooManyMembers(wanted: number): ScenarioError {
  const message = `want ${wanted} members in all, at most ${atMostInAll.members} can be simulated`;
  return { path: ["applications"], message };
}

function sumOf<Item>(items: readonly Item[], numberOf: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + numberOf(item), 0);
}
