import type { Millis } from "../core/base/time.js";
import { parseDuration } from "../protocol/duration.js";

/** Throws a RangeError that names the option, its rule and the value, unless `isValid`. */
export function checkOption(
  isValid: boolean,
  name: string,
  rule: string,
  value: unknown,
): asserts isValid {
  if (isValid) return;
  const isJson = typeof value === "string" || typeof value === "object";
  const shown = isJson ? JSON.stringify(value) : String(value);
  throw new RangeError(`${name} must be ${rule}, got ${shown}`);
}

/** True for an object that is neither null nor an array. */
export function isRecord(value: unknown): boolean {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** True for an array of strings. */
export function isStringArray(value: unknown): boolean {
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}

/** True for an object whose values are strings, such as labels. */
export function isStringRecord(value: unknown): boolean {
  return isRecord(value) && isStringArray(Object.values(value ?? {}));
}

/** Decodes `"90s"` or a number of milliseconds. */
export function decodeDuration(name: string, value: string | Millis, minMs: 0 | 1 = 1): Millis {
  const ms = typeof value === "string" ? parseDuration(value) : value;
  const rule = `a ${minMs > 0 ? "positive " : ""}duration ("90s", "2h" or whole milliseconds)`;
  checkOption(ms !== undefined && Number.isSafeInteger(ms) && ms >= minMs, name, rule, value);
  return ms;
}

/** Throws a RangeError unless the option is an integer from `min` to a million. */
export function checkCount(name: string, value: number, min: number): void {
  const isValid = Number.isInteger(value) && value >= min && value <= 1_000_000;
  checkOption(isValid, name, `an integer from ${min} to 1000000`, value);
}
