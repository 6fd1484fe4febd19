import type { Millis } from "../../base/time.js";
import type { Profile } from "../profile/profile.js";
import type { Ask } from "./ask.js";
import type { Claim } from "./claim.js";

/** All by which the instants of a pending ask go. */
export interface Patience extends Pick<Ask, "gaveUpAt"> {
  readonly shape: Pick<Ask["shape"], "createdAt" | "requiredNode">;
  readonly claim: Pick<Claim, "madeAt" | "kind"> | null;
}

/**
 * When a pending ask is to be tried again though nothing else has happened: it may keep a node for
 * itself now, or has kept one for too long. Null: never. Source: C-54, C-64.
 */
export function nextLook(
  { shape, claim, gaveUpAt }: Patience,
  { choices, timing }: Profile,
): Millis | null {
  // Left over from a profile that reserved whole nodes.
  if (claim?.kind === "reservation" && !choices.reservesNodes && shape.requiredNode === null)
    return claim.madeAt;
  if (claim !== null) return claim.madeAt + timing.reservationWaitTimeout + 1;
  if (!choices.reservesNodes || shape.requiredNode !== null) return null;
  return Math.max(shape.createdAt, gaveUpAt ?? 0) + timing.reservationDelay + 1;
}
