import type { Demand } from "../../index/asks/demand.js";
import { branchOf } from "./guarantees.js";

/** Compares priorities where two leaves branch, after the offsets and fences on the way. */
export function comparePriority(a: Demand, b: Demand): number {
  return priorityAgainst(a, b) - priorityAgainst(b, a);
}

function priorityAgainst({ app, priority }: Demand, other: Demand): number {
  return branchOf(app.queue, other.app.queue).reduce(
    (below, { settings }) =>
      settings.priorityOffset + (settings.priorityPolicy === "fence" ? 0 : below),
    priority,
  );
}
