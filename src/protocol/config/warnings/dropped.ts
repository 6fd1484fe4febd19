import { onlyZeros } from "../../../core/model/read-config.js";
import { isSet, type QuotaKind } from "../bounds.js";
import type { AmountsDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import { type Visit, validBounds } from "./visit.js";

/**
 * Warns of resource maps that count as unset, and of a maximum that blocks all work. Source: Q-57.
 */
export function warnOfDropped({ queue }: Visit, warn: Warn): void {
  const { template } = queue;
  warnOfAmounts(queue.guaranteed, "guaranteed", warn);
  warnOfAmounts(queue.max, "max", warn);
  warnOfAmounts(template?.guaranteed, "guaranteed", warn);
  warnOfAmounts(template?.max, "max", warn);
  warnOfZeros(queue.max, warn);
  warnOfZeros(template?.max, warn);
}

function warnOfAmounts(draft: AmountsDraft | undefined, kind: QuotaKind, warn: Warn): void {
  if (draft === undefined || draft.amounts.length === 0 || isSet(draft.bounds, kind)) return;
  warn("WARN_RESOURCES_DROPPED", draft.place, onlyZeros);
}

/** Practically every ask needs these resources. */
function warnOfZeros(draft: AmountsDraft | undefined, warn: Warn): void {
  if (draft === undefined || !isSet(draft.bounds, "max")) return;
  const bounds = validBounds(draft);
  for (const { type, place } of draft.amounts) {
    if ((type !== "memory" && type !== "vcore") || bounds.get(type) !== 0n) continue;
    warn("WARN_MAX_ZERO", place, `a max of 0 blocks every ask that requests ${type}`);
  }
}
