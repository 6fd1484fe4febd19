import type { Millis } from "../../base/time.js";
import type { Profile } from "../profile/profile.js";
import type { Ask } from "./ask.js";

/** The fields that determine an ask's reservation deadline. */
export interface DeadlineInput extends Pick<Ask, "gaveUpAt"> {
  readonly shape: Pick<Ask["shape"], "createdAt" | "requiredNode">;
  readonly claim: { readonly madeAt: Millis; readonly kind: string } | null;
}

/**
 * When a pending ask becomes eligible for a reservation, or its reservation expires. Null: never.
 */
export function nextReservationDeadline(
  { shape, claim, gaveUpAt }: DeadlineInput,
  { choices, timing }: Profile,
): Millis | null {
  // A reservation that is left over from a profile that reserved whole nodes expires at once.
  if (claim?.kind === "reservation" && !choices.reservesNodes && shape.requiredNode === null)
    return claim.madeAt;
  if (claim !== null) return claim.madeAt + timing.reservationWaitTimeout + 1;
  // An ask that requires one node reserves it without a delay.
  if (!choices.reservesNodes || shape.requiredNode !== null) return null;
  // The delay starts again when a reservation expires, so that other asks get the node first.
  return Math.max(shape.createdAt, gaveUpAt ?? 0) + timing.reservationDelay + 1;
}
