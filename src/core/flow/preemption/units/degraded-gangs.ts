import { ascending, descending, inOrder } from "../../../base/order.js";
import { findGangDemand } from "../../../index/asks/eligibility.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry } from "../../../index/entries.js";
import type { View } from "../../../ledger/view.js";
import { defaultGracePeriodMs } from "../../../model/application/gang.js";
import { graceDeadlineOf } from "../../application/reconcile-gangs.js";
import { preempt } from "../../member/request-release.js";

/**
 * The next gang to release because it stayed degraded for its grace period. The capacity of one may
 * repair another, so the next waits for the confirmations, five minutes at most. Source: B-06.
 */
export function findExpiredGang(
  { now }: View,
  { gangs, ends }: PartitionEntry,
): ApplicationEntry | undefined {
  if (gangs.degraded.size === 0) return undefined;
  const expired = [...gangs.degraded].filter(
    (app) =>
      graceDeadlineOf(app) <= now &&
      app.nominatedCount + app.replacingCount === 0 &&
      liveMembersOf(app).length > 0,
  );
  if (expired.length === 0) return undefined;
  const isReleasing = [...ends.releasing].some(
    ({ app }) => app.gangState?.lostTo === "grace-period",
  );
  const mayWait = (app: ApplicationEntry): boolean =>
    isReleasing && isRepairable(app) && now < graceDeadlineOf(app) + defaultGracePeriodMs;
  return expired.filter((app) => !mayWait(app)).sort(releaseOrder)[0];
}

function isRepairable(app: ApplicationEntry): boolean {
  return findGangDemand(app) !== undefined;
}

const releaseOrder = inOrder<ApplicationEntry>(
  ascending((app) => Number(isRepairable(app))),
  ascending(({ priorities }) => priorities.highest),
  descending(({ submission }) => submission.sequence),
);

function liveMembersOf({ members }: ApplicationEntry): MemberEntry[] {
  return [...members.values()]
    .filter(({ status, released }) => status === "allocated" && released === null)
    .sort(ascending(({ order }) => order));
}

/** Asks the shim to stop all members of a gang. Its application survives. */
export function releaseGang(view: View, app: ApplicationEntry): void {
  const cause = { rule: "degraded-gang", queue: app.queue.path, ask: null } as const;
  preempt(
    view,
    liveMembersOf(app),
    cause,
    "releasing a gang that stayed below its minimum for its grace period",
  );
}
