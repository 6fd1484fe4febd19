import type { Millis } from "../../../base/time.js";
import type { Demand } from "../../../index/asks/demand.js";
import { totalOf } from "../../../index/asks/demand.js";
import type { ApplicationEntry, MemberEntry } from "../../../index/entries.js";
import { endsOptionalChain } from "../../../ledger/entitlement/eviction-chains.js";
import {
  findNearestGuarantee,
  isWithinGuaranteeAfter,
} from "../../../ledger/entitlement/guarantees.js";
import { mayBeEvicted } from "../../../ledger/evictions.js";
import { victimsIn } from "./list-victims.js";
import type { VictimRules } from "./victim-rules.js";
import { lowestPriorityOf } from "./victim-rules.js";
import type { Candidate } from "./victim-unit.js";

/**
 * Adds `preemption.withinqueue: newer` to the rules of a demand: it may evict jobs of its leaf and
 * priority that were submitted after it. It spares a job of another leaf that could use the same
 * rule to preempt back.
 */
export function withNewerJobs(rules: VictimRules, demand: Demand, now: Millis): VictimRules {
  const { app } = demand;
  if (!rules.leaves.has(app.queue)) return rules;
  return {
    ...rules,
    leaves: new Map(rules.leaves).set(app.queue, lowestPriorityOf(demand)),
    evictsForGuarantee: true,
    ruleFor: (unit) => {
      const rule = rules.ruleFor(unit);
      if (unit.app.queue === app.queue)
        return isNewer(unit.app, app) && !unit.members.some(endsOptionalChain) ? "priority" : rule;
      return rule && couldAnswer(unit, now) ? undefined : rule;
    },
  };
}

/**
 * Whether `app` was submitted after `other`. Among jobs of one instant, a requeued one has a later
 * sequence number but an earlier sort key. Neither job is newer then, or a victim could evict its
 * own preemptor.
 */
function isNewer(app: ApplicationEntry, other: ApplicationEntry): boolean {
  const keyOf = ({ submission, life }: ApplicationEntry) => submission.sortKey ?? life.submittedAt;
  const laterByMs = app.life.submittedAt - other.life.submittedAt;
  if (laterByMs !== 0) return laterByMs > 0;
  return app.submission.sequence > other.submission.sequence && keyOf(app) >= keyOf(other);
}

/**
 * Whether a unit could preempt back after its eviction, because it would be within its guarantee
 * without the jobs that it may evict in its own leaf.
 */
function couldAnswer({ app, size, cost }: Candidate, now: Millis): boolean {
  const guarantor = findNearestGuarantee({ app, total: size });
  if (guarantor === undefined || !app.queue.settings.preemptsNewer || cost.isSurplus) return false;
  const yields = (member: MemberEntry): boolean =>
    mayBeEvicted(member) &&
    member.node?.members.has(member) === true &&
    member.shape.priority < cost.priority + Number(isNewer(member.app, app));
  // This runs for every candidate, so it must not read the leaf's backlog.
  const { victims } = victimsIn(app.partition, app.queue, now);
  const later = totalOf(victims.map(({ member }) => member).filter(yields));
  return isWithinGuaranteeAfter(guarantor, later, size.types);
}
