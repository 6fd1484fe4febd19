import type { Millis } from "../../core/base/time.js";
import type { Effect } from "../../core/contract/response.js";
import { canonicalJson } from "../../query/canonical.js";

/** The first effect in which this version departs from a recording. */
export interface Difference {
  readonly at: Millis;
  /** The recorded effect and this version's, as JSON; null where a call has no further effect. */
  readonly recorded: string | null;
  readonly given: string | null;
}

/** Compares decisions. Ignores message text, and fields that the recording's version lacked. */
export function findDifference(
  at: Millis,
  recorded: readonly unknown[],
  given: readonly Effect[],
): Difference | null {
  for (let i = 0; i < Math.max(recorded.length, given.length); i++) {
    if (matches(recorded[i], given[i])) continue;
    return { at, recorded: render(recorded[i]), given: render(given[i]) };
  }
  return null;
}

function matches(recorded: unknown, given: unknown): boolean {
  if (!isObject(recorded) || !isObject(given)) return recorded === given;
  if (Array.isArray(given) && given.length !== recorded["length"]) return false;
  return Object.keys(recorded).every(
    (key) => key === "message" || key === "reason" || matches(recorded[key], given[key]),
  );
}

/** True for an object or an array. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

/**
 * An effect as canonical JSON; null if there is none. The detour through `JSON.stringify` turns
 * numbers that have no canonical text into null.
 */
function render(effect: unknown): string | null {
  return effect === undefined ? null : canonicalJson(JSON.parse(JSON.stringify(effect)));
}
