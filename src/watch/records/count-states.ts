import { ascending } from "../../core/base/order.js";
import type { ApplicationState } from "../../core/model/profile/life-cycle.js";
import { groupBy } from "./group-by.js";

/** Counts applications by state, omitting zero counts. */
export function countStates(
  applications: Iterable<{ readonly state: ApplicationState }>,
): Readonly<Record<string, number>> {
  const groups = [...groupBy(applications, ({ state }) => state)].sort(
    ascending(([state]) => state),
  );
  return Object.fromEntries(groups.map(([state, { length }]) => [state, length]));
}
