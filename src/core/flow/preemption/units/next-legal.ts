import type { Millis } from "../../../base/time.js";
import type { MemberEntry, PartitionEntry } from "../../../index/entries.js";
import { mayBeReclaimed, minimumRunOf, protectedUntil } from "../../../ledger/evictions.js";
import { victimsIn } from "./list-victims.js";
import type { VictimRules } from "./victim-rules.js";

/**
 * When time alone next gives some rules another victim, so that a failed search is worth repeating.
 * It reads every allocation, because those that the search has read depend on its shortcuts.
 *
 * @returns infinity if no protection is about to end
 */
export function nextLegalAt(partition: PartitionEntry, rules: VictimRules, now: Millis): Millis {
  const { leaves, preemptor, fairShares } = rules;
  let next = Number.POSITIVE_INFINITY;
  const consider = (at: Millis, member: MemberEntry): void => {
    if (at > now && at < next && member.app !== preemptor && mayBeReclaimed(member)) next = at;
  };
  for (const [leaf, highest] of leaves) {
    const takesTurns = fairShares?.mayReclaim === true && leaf !== preemptor?.queue;
    const protects = minimumRunOf({ queue: leaf, partition }) > 0;
    if (!takesTurns && !protects) continue;
    for (const { member, priority, turnEndsAt } of victimsIn(partition, leaf, now).victims) {
      if (priority > highest) continue;
      if (protects) consider(protectedUntil(member), member);
      if (takesTurns) consider(turnEndsAt, member);
    }
  }
  return next;
}
