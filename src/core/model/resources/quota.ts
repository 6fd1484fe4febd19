import { frozenCopy } from "../../base/frozen-copy.js";
import {
  amountOf,
  hasNegative,
  isPositive,
  type Quantity,
  type Resources,
  type ResourceType,
  typesOf,
} from "./resources.js";
import { minimumOf } from "./sparse/minimum.js";

/** A maximum per type. An absent type is unlimited, and 0 forbids it. */
export interface Quota {
  /** The maximum of each resource type, in base units. */
  readonly max: Readonly<Record<ResourceType, Quantity>>;
}

/** A frozen copy of a quota, including zeros. */
export function quotaOf(max: Resources): Quota {
  return Object.freeze({ max: frozenCopy(max) });
}

/** Whether `wanted` is within every maximum that is set. */
export function fitsQuota(quota: Quota, wanted: Resources): boolean {
  return typesOf(quota.max).every(
    (type) => amountOf(wanted, type) <= Math.max(0, amountOf(quota.max, type)),
  );
}

/** The lower maximum of each type. An absent type is unlimited, and null stands for no quota. */
export function lowerQuota(a: Quota | null, b: Quota | null): Quota | null {
  const max = minimumOf(a?.max ?? null, b?.max ?? null);
  return max && quotaOf(max);
}

/**
 * Reads configured amounts as a maximum. Returns null (unset) if they name no resource or have a
 * negative amount. An amount of 0 is kept, and forbids its resource.
 */
export function maximumOf(amounts: Resources | null = null): Quota | null {
  const isSet = amounts !== null && typesOf(amounts).length > 0 && !hasNegative(amounts);
  return isSet ? quotaOf(amounts) : null;
}

/**
 * Reads configured amounts as a guarantee. Returns null (unset) unless one amount is positive and
 * none is negative.
 */
export function guaranteeOf(amounts: Resources | null = null): Quota | null {
  return amounts !== null && isPositive(amounts) ? quotaOf(amounts) : null;
}
