import type { Millis } from "../../core/base/time.js";
import { findVictims } from "../../core/flow/cycle/try-preemption.js";
import type { ApplicationEntry, MemberEntry } from "../../core/index/entries.js";
import {
  entitledAt,
  movesOthersAt,
  preemptsNewerAt,
  usesGangPreemption,
} from "../../core/index/preemption/preemptor-rules.js";
import { budgetRefilledAt } from "../../core/ledger/entitlement/lost-work-budget.js";
import { evictionWindowEndOf, minimumRunOf, protectedUntil } from "../../core/ledger/evictions.js";
import type { View } from "../../core/ledger/view.js";
import { demandFor } from "../obstacles/describe-failure.js";
import type { Explanation } from "./explanation.js";

type PreemptionTime = Required<Pick<Explanation, "preemptsAt">> & Pick<Explanation, "preemptsBy">;

/** Each costs a search for victims. */
const maxTimesTriedInOrder = 16;

/**
 * The first time at which an ask would find victims if nothing but the clock changed. Undefined if
 * it finds some now, or never.
 *
 * @param others  the other applications with allocations
 */
export function findPreemptionTime(
  view: View,
  ask: MemberEntry,
  others: readonly ApplicationEntry[],
): PreemptionTime | undefined {
  if (ask.preemptorSet === null || !usesGangPreemption(ask.app)) return undefined;
  const findsVictims = (now: Millis): boolean =>
    typeof findVictims({ ...view, now }, ask) !== "string";
  const dueAt = Math.max(view.now, entitledAt(ask));
  const later = listRuleTimes(view, ask, others).filter(({ preemptsAt }) => preemptsAt > dueAt);
  if (dueAt === view.now && later.length === 0) return undefined;
  if (findsVictims(dueAt)) return dueAt > view.now ? { preemptsAt: dueAt } : undefined;
  // Victims only become legal as time passes, so the times can be bisected. But a window closes
  // nodes again, and then the nearest times are tried one by one.
  const nearest = ask.app.partition.windows.isEmpty ? [] : later.slice(0, maxTimesTriedInOrder);
  const first = nearest.find(({ preemptsAt }) => findsVictims(preemptsAt));
  if (first !== undefined) return first;
  let [low, high] = [nearest.length, later.length];
  while (low < high) {
    const middle = high === later.length ? high - 1 : (low + high) >>> 1;
    if (findsVictims(later[middle]?.preemptsAt ?? dueAt)) high = middle;
    else low = middle + 1;
  }
  return later[low];
}

/** When a queue property, an eviction limit or a window lets an ask preempt more, in order. */
function listRuleTimes(
  view: View,
  ask: MemberEntry,
  others: readonly ApplicationEntry[],
): PreemptionTime[] {
  const times = new Map<Millis, NonNullable<Explanation["preemptsBy"]>>();
  for (const at of ask.app.partition.windows.listAfter(view.now, "ends")) times.set(at, "window");
  for (const app of others) {
    times.set(evictionWindowEndOf(app.queue), "eviction-limit");
    for (const member of minimumRunOf(app) > 0 ? app.members.values() : [])
      if (member.status === "allocated") times.set(protectedUntil(member), "minimum-run");
  }
  const demand = demandFor(view, ask);
  if (ask.app.partition.consolidatesAlways) times.set(movesOthersAt(demand), "consolidation");
  times.set(preemptsNewerAt(demand), "newer");
  times.set(budgetRefilledAt(ask.app.queue), "lost-work-budget");
  return [...times]
    .filter(([at]) => Number.isSafeInteger(at))
    .sort(([a], [b]) => a - b)
    .map(([preemptsAt, preemptsBy]) => ({ preemptsAt, preemptsBy }));
}
