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
  readonly max: Readonly<Record<ResourceType, Quantity>>;
}

/** A frozen copy of a quota, including zeros. */
export function quotaOf(max: Resources): Quota {
  return Object.freeze({ max: frozenCopy(max) });
}

/** Whether `wanted` is within every maximum that is set. Source: C-02. */
export function fitsQuota(quota: Quota, wanted: Resources): boolean {
  return typesOf(quota.max).every(
    (type) => amountOf(wanted, type) <= Math.max(0, amountOf(quota.max, type)),
  );
}

/** The lower maximum of each type. An absent type is unlimited. */
export function lowerQuota(a: Quota | null, b: Quota | null): Quota | null {
  const max = minimumOf(a?.max ?? null, b?.max ?? null);
  return max && quotaOf(max);
}

/** A maximum is set if it names a resource, even with the amount 0. Source: Q-57. */
export function maximumOf(amounts: Resources | null = null): Quota | null {
  const isSet = amounts !== null && typesOf(amounts).length > 0 && !hasNegative(amounts);
  return isSet ? quotaOf(amounts) : null;
}

/** A guarantee is set if it has a positive amount. Source: Q-57. */
export function guaranteeOf(amounts: Resources | null = null): Quota | null {
  return amounts !== null && isPositive(amounts) ? quotaOf(amounts) : null;
}
