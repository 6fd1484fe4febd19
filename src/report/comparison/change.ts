import type { Millis } from "../../core/base/time.js";
import { type Contender, differenceTo, meanOf } from "./contender.js";
import type { Difference } from "./difference.js";
import type { JobClass } from "./job-classes.js";

/** How the delay of a class of jobs changes between two settings. A negative `mean` is a gain. */
export interface Change extends Difference {
  readonly name: string;
  readonly kind: JobClass["kind"];
  readonly before: Millis;
  readonly after: Millis;
  /** Whether the confidence interval includes zero. False if there is no interval. */
  readonly isInsignificant: boolean;
  /** Whether it is under a minute or under 5 % of the longer wait, however certain it is. */
  readonly isSmall: boolean;
}

/** A change below this is always small, and never makes a trade-off. */
export const negligibleMs: Millis = 60_000;

/**
 * Measures how a class of jobs changes from one setting to another. Returns undefined if one of the
 * two has no figure for the class, as when none of its jobs started or finished.
 */
export function findChange(
  from: Contender,
  to: Contender,
  { name, kind, measure }: JobClass,
): Change | undefined {
  const difference = differenceTo(from, to, measure);
  const [before, after] = [meanOf(from, measure), meanOf(to, measure)];
  if (difference === null || before === null || after === null) return undefined;
  const isInsignificant = difference.margin !== null && difference.mayBeChance;
  const isSmall = Math.abs(difference.mean) < Math.max(negligibleMs, before / 20, after / 20);
  return { ...difference, name, kind, before, after, isInsignificant, isSmall };
}

/** Whether every run has the same wait under both settings. */
export function isUnchanged({ mean, margin }: Difference): boolean {
  return mean === 0 && (margin ?? 0) === 0;
}
