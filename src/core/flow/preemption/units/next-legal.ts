import type { Millis } from "../../../base/time.js";
import type { MemberEntry, PartitionEntry } from "../../../index/entries.js";
import { mayBeReclaimed, minimumRunOf, protectedUntil } from "../../../ledger/evictions.js";
import { victimsIn } from "./list-victims.js";
import { longestTurnMs } from "./tuning.js";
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
  for (const [leaf, highest] of leaves) {
    const takesTurns = fairShares?.mayReclaim === true && leaf !== preemptor?.queue;
    if (!takesTurns && minimumRunOf({ queue: leaf, partition }) === 0) continue;
    for (const { member, priority } of victimsIn(partition, leaf, now).victims) {
      if (priority > highest || member.app === preemptor) continue;
      for (const at of [protectedUntil(member), takesTurns ? turnEndsAt(member) : 0])
        if (at > now && at < next && mayBeReclaimed(member)) next = at;
    }
  }
  return next;
}

/**
 * A job that is too large for its fair share first runs for as long as it has waited. Otherwise the
 * cluster would drain for it again and again, only for a waiting job to evict it at once.
 */
export function turnEndsAt(member: MemberEntry | undefined): Millis {
  if (member?.status !== "allocated") return 0;
  const waitedMs = member.placedAt - (member.placeholderCreatedAt ?? member.shape.createdAt);
  return member.placedAt + Math.min(waitedMs, longestTurnMs);
}
