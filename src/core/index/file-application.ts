import { compareShares, sharesOf } from "../model/resources/share.js";
import { type ApplicationRank, dueDelayOf } from "../policy/application-order.js";
import { enlist, loosen, placeBundles, retryWhole } from "./bundle.js";
import { listCandidate } from "./candidates.js";
import { isBeforeGate, stanceOf } from "./course.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry, QueueEntry } from "./entries.js";
import { noPriority } from "./priority-count.js";

/** Marks an application for reindexing. */
export function noteApplication(app: ApplicationEntry): void {
  if (app.moved) return;
  app.moved = true;
  app.partition.waiting.moved.push(app);
}

/** Reindexes all marked applications. */
export function fileMoved({ waiting: { moved } }: PartitionEntry): void {
  for (const app of moved) {
    app.moved = false;
    fileApplication(app);
  }
  moved.length = 0;
}

/**
 * Requeues asks that are blocked only by node filters.
 *
 * @param placed  the members just placed; absent: requeue all
 */
export function askHostAgain(
  { waiting: { refused, forHost } }: PartitionEntry,
  placed?: readonly MemberEntry[],
): void {
  for (const ask of refused) {
    if (ask.place !== "pending" || ask.bundle !== null) continue;
    enlist(ask);
    noteApplication(ask.app);
  }
  refused.length = 0;
  forHost.open(0, ({ heeds }) => placed === undefined || placed.some(heeds));
}

function fileApplication(app: ApplicationEntry): void {
  const { queue, rank: old } = app;
  const rank = rankOf(app);
  const stance = stanceOf(app);
  const { gangState: gang } = app;
  const isGangChanged = isBeforeGate(app)
    ? app.nominatedCount === 0 || gang?.isUnfiled
    : gang?.isUnfiled && gang.isBelowMinimum;
  if (gang !== null) gang.isUnfiled = false;
  if (rank !== old || stance !== app.stance || isGangChanged) {
    for (const bundle of app.bundles.values()) loosen(bundle);
  }
  app.rank = rank;
  app.stance = stance;
  placeBundles(app);
  listCandidate(app);
  retryWhole(app);
  if (old?.priority === rank?.priority) return;
  if (old !== null) queue.priorities.remove(old.priority);
  if (rank !== null) queue.priorities.add(rank.priority);
  filePriority(queue);
}

function rankOf(app: ApplicationEntry): ApplicationRank | null {
  if (app.pendingCount === 0) return null;
  const { settings, guaranteed } = app.queue;
  const shares =
    settings.applicationSortPolicy === "fair" ? sharesOf(app.allocated, guaranteed) : [];
  const { rank, submission, gangState } = app;
  const submittedAt =
    (submission.sortKey ?? app.life.submittedAt) +
    (settings.applicationSortPolicy === "due" ? dueDelayOf(submission) : 0);
  const tier =
    gangState === null ? 0 : Number(gangState.wantsOnlySurplus) - Number(gangState.isUnderRepair);
  const arrival = app.partition.choices.backfill ? submission.sequence : 0;
  const priority = app.priorities.highest;
  const same =
    rank?.priority === priority &&
    rank.submittedAt === submittedAt &&
    rank.tier === tier &&
    compareShares(rank.shares, shares) === 0;
  return same ? rank : { id: submission.id, priority, tier, submittedAt, arrival, shares };
}

/** Propagates a queue's effective priority to its ancestors. Source. */
function filePriority(queue: QueueEntry): void {
  const priority = effectivePriority(queue);
  if (priority === queue.priority) return;
  const old = queue.priority;
  queue.priority = priority;
  if (queue.parent === null) return;
  queue.parent.waiting.note(queue);
  if (old !== noPriority) queue.parent.priorities.remove(old);
  if (priority !== noPriority) queue.parent.priorities.add(priority);
  filePriority(queue.parent);
}

function effectivePriority({ priorities, settings }: QueueEntry): number {
  const raw = priorities.highest;
  if (raw === noPriority) return noPriority;
  if (settings.priorityPolicy === "fence") return settings.priorityOffset;
  return Math.max(noPriority, Math.min(2147483647, raw + settings.priorityOffset));
}
