import type { Mutable } from "../../base/mutable.js";
import { ascending, inOrder, type Order } from "../../base/order.js";
import type { Preemption, Release } from "../../contract/response.js";
import type { MemberEntry } from "../../index/entries.js";
import { tell, type View } from "../../ledger/view.js";
import type { TerminationType } from "../../model/application/allocation.js";
import { graceOf } from "../../model/application/termination-grace.js";
import { graceCapOf } from "../../model/queue/safeguards.js";

/** The order of the releases in one effect: by allocation key, and then by application id. */
export const keyOrder: Order<MemberEntry> = inOrder(
  ascending((member) => member.shape.key),
  ascending((member) => member.app.submission.id),
);

/** Emits `releasedAllocations`, unless the list is empty. */
export function emitReleased(
  view: View,
  members: readonly MemberEntry[],
  type: TerminationType,
  message: string,
  preemption?: Preemption,
): void {
  if (members.length === 0) return;
  const releases = listReleases(members, type, message, preemption);
  tell(view, { kind: "releasedAllocations", releases });
}

/**
 * Tells the shim of dropped asks, unless there are none. `classic` has an effect of its own for
 * them, and the other profiles list them like released allocations.
 */
export function emitDroppedAsks(
  view: View,
  members: readonly MemberEntry[],
  type: TerminationType,
  message: string,
): void {
  if (members.length === 0) return;
  const apart = view.profile.choices.askReleases === "apart";
  const kind = apart ? "releasedAllocationAsks" : "releasedAllocations";
  tell(view, { kind, releases: listReleases(members, type, message) });
}

function listReleases(
  members: readonly MemberEntry[],
  terminationType: TerminationType,
  message: string,
  preemption?: Preemption,
): readonly Release[] {
  const sorted = members.length === 1 ? members : [...members].sort(keyOrder);
  const releases = sorted.map(({ app, shape }) => {
    const release: Mutable<Release> = {
      partitionName: app.partition.name,
      applicationID: app.submission.id,
      submission: app.submission.sequence,
      allocationKey: shape.key,
      arrival: shape.arrival,
      terminationType,
      message,
    };
    if (preemption !== undefined) release.preemption = preemption;
    if (preemption !== undefined && Number.isFinite(graceCapOf(app.queue)))
      release.gracePeriodMs = Math.min(graceCapOf(app.queue), graceOf(shape));
    return Object.freeze(release);
  });
  return Object.freeze(releases);
}
