import { ascending } from "../../core/base/order.js";
import type { ApplicationState } from "../../core/model/profile/life-cycle.js";

/** Counts applications by state, omitting zero counts. */
export function countStates(
  applications: Iterable<{ readonly state: ApplicationState }>,
): Readonly<Record<string, number>> {
  const groups = [...Map.groupBy(applications, ({ state }) => state)].sort(
    ascending(([state]) => state),
  );
  return Object.fromEntries(groups.map(([state, { length }]) => [state, length]));
}
