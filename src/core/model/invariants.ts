import { amounts } from "./invariants/amounts.js";
import { applicationTotals } from "./invariants/application-totals.js";
import { claims } from "./invariants/claims.js";
import { gangs } from "./invariants/gangs.js";
import { life } from "./invariants/life.js";
import { nodeTotals } from "./invariants/node-totals.js";
import { numbersAreUnique } from "./invariants/numbers.js";
import { queueTotals } from "./invariants/queue-totals.js";
import { type Rule, withLists } from "./invariants/rule.js";
import { timers } from "./invariants/timers.js";
import { usageTotals } from "./invariants/usage-totals.js";
import { defaultPartition } from "./partition/partition.js";
import type { SchedulerState } from "./state.js";

const rules: readonly Rule[] = [
  ...applicationTotals,
  ...queueTotals,
  ...nodeTotals,
  ...usageTotals,
  ...claims,
  ...life,
  ...gangs,
  ...timers,
  ...amounts,
];

/**
 * Recomputes every total and checks all invariants. Returns one entry per violation: the id of the
 * invariant, what is wrong, and then the partition unless it is `default`. Slow: meant for tests
 * and diagnostics. `checkStep` covers the rules about transitions.
 */
export function checkInvariants(state: SchedulerState): readonly string[] {
  const found = [...numbersAreUnique(state)];
  for (const partition of state.partitions.map(withLists)) {
    const where = partition.name === defaultPartition ? "" : ` in partition ${partition.name}`;
    for (const rule of rules) {
      for (const violation of rule(partition, state.profile)) found.push(`${violation}${where}`);
    }
  }
  return found;
}
