import { isSet } from "../bounds.js";
import type { AmountsDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import { type Visit, validBounds } from "./visit.js";

/** Warns of a guarantee that counts as unset, and of a maximum that blocks all work. */
export function warnOfDropped({ queue }: Visit, warn: Warn): void {
  const { template } = queue;
  warnOfGuarantee(queue.guaranteed, warn);
  warnOfGuarantee(template?.guaranteed, warn);
  warnOfZeros(queue.max, warn);
  warnOfZeros(template?.max, warn);
}

function warnOfGuarantee(draft: AmountsDraft | undefined, warn: Warn): void {
  if (draft === undefined || draft.amounts.length === 0 || isSet(draft.bounds, "guaranteed"))
    return;
  warn("WARN_RESOURCES_DROPPED", draft.place, "no quantity is above 0, so this counts as unset");
}

/** Warns of a maximum of 0 memory or 0 vcore, which practically every ask needs. */
function warnOfZeros(draft: AmountsDraft | undefined, warn: Warn): void {
  if (draft === undefined) return;
  const bounds = validBounds(draft);
  for (const { type, place } of draft.amounts) {
    if ((type !== "memory" && type !== "vcore") || bounds.get(type) !== 0n) continue;
    warn("WARN_MAX_ZERO", place, `a max of 0 blocks every ask that requests ${type}`);
  }
}
