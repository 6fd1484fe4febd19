import type { Resources, ResourceType } from "../../core/model/resources/resources.js";
import { clip } from "../issue.js";
import type { AmountsDraft } from "./draft.js";
import type { Report } from "./issue.js";
import { formOfQuantities } from "./quantities.js";

/** Quantities by resource type. 0 differs from absent, and sums are exact. */
export type Bounds = ReadonlyMap<ResourceType, bigint>;

/** The empty set of bounds. */
export const noBounds: Bounds = new Map();

/** Returns the valid quantities and reports the invalid ones. Source: Q-55. */
export function boundsOf(draft: AmountsDraft | undefined, queue: string, report: Report): Bounds {
  if (draft === undefined) return noBounds;
  for (const { type, text, parsed, place } of draft.amounts) {
    if (parsed.ok) continue;
    const given = `"${clip(text)}" for ${clip(type)} of queue ${clip(queue)}`;
    const advice = parsed.code === "QTY_OVERFLOW" ? "" : `; ${formOfQuantities(type)}`;
    report(parsed.code, place, `${parsed.message}: ${given}${advice}`);
  }
  return draft.bounds;
}

/** Converts to frozen resources; undefined if no quantity is positive. Source: Q-57. */
export function resourcesOfBounds(bounds: Bounds): Resources | undefined {
  const record: Record<ResourceType, number> = Object.create(null);
  let isSet = false;
  for (const [type, amount] of bounds) {
    record[type] = Number(amount);
    isSet ||= amount > 0n;
  }
  return isSet ? Object.freeze(record) : undefined;
}

/** The first resource type, by name, for which `wanted` exceeds `ceiling`. Source: Q-12. */
export function firstAbove(
  ceiling: (type: ResourceType) => bigint | undefined,
  wanted: Bounds,
): ResourceType | undefined {
  let first: ResourceType | undefined;
  for (const [type, amount] of wanted) {
    const most = ceiling(type);
    const above = most !== undefined && amount > most;
    if (above && (first === undefined || type < first)) first = type;
  }
  return first;
}
