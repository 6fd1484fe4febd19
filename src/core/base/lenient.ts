import { describe } from "./fail.js";
import { renderSuggestion } from "./similar-name.js";

// Readers for settings that a program passes as objects. The compiler misses an unknown key in a
// variable, and JavaScript has no check at all. An error would stop programs that work, so these
// readers report the mistake and return a value that a snapshot can hold.

/** Receives a mistake that was tolerated. */
export type ReportMistake = (code: "UNKNOWN_FIELD" | "INVALID_VALUE", message: string) => void;

/** Returns a value of the expected type, or undefined to have the default apply. */
export type Reader = (value: unknown, path: string, report: ReportMistake) => unknown;

/** Discards all reports, for callers that only need the value. */
export const ignoreMistakes: ReportMistake = () => undefined;

/** Returns a value as it is, because it is validated elsewhere. */
export const unchecked: Reader = (value) => value;

/** A boolean. Other values count by their truthiness. */
export const flag: Reader = (value, path, report) => {
  if (typeof value === "boolean") return value;
  report("INVALID_VALUE", `${path} must be a boolean; ${describe(value)} counts as ${!!value}`);
  return Boolean(value);
};

/** A string. Numbers and booleans are converted, as in YAML. */
export const text: Reader = (value, path, report) =>
  typeof value === "object" ? invalid("a string", value, path, report) : String(value);

/** A number of at least `min`, which may be written as digits. */
export function numberFrom(min: number): Reader {
  return (value, path, report) => {
    const isDigits = typeof value !== "object" && /^-?\d+$/.test(String(value));
    const number = isDigits ? Number(value) : value;
    // NaN and the infinities pass, because the caller rejects them with an error.
    if (typeof number === "number" && (number >= min || !Number.isFinite(number))) return number;
    return invalid(min === 0 ? "a non-negative number" : "a number", value, path, report);
  };
}

/** One of some words. */
export function oneOf(...words: readonly unknown[]): Reader {
  return (value, path, report) =>
    words.includes(value) ? value : invalid(`one of ${words.join(", ")}`, value, path, report);
}

/** A list without its invalid items. */
export function listOf(item: Reader): Reader {
  return (value, path, report) => {
    if (!Array.isArray(value) && !(value instanceof Set)) {
      return invalid("an array", value, path, report);
    }
    return [...value].flatMap((each, i) => item(each ?? null, `${path}[${i}]`, report) ?? []);
  };
}

/** An object with arbitrary keys, without its invalid values. */
export function recordOf(item: Reader): Reader {
  return (value, path, report) => readEntries(value, path, report, () => item);
}

/**
 * An object with known keys.
 *
 * @param defaults  for fields that are absent or invalid
 * @param hints  advice for unknown keys that are not mere misspellings
 */
export function objectOf<Type>(
  fields: Readonly<Record<keyof Type, Reader>>,
  defaults: Partial<Type> = {},
  hints: Readonly<Record<string, string>> = {},
): Reader {
  const readers = new Map(Object.entries<Reader>(fields));
  return (value, path, report) => {
    const unknown =
      (key: string): Reader =>
      () => {
        const hint = Object.hasOwn(hints, key)
          ? hints[key]
          : renderSuggestion(key, [...readers.keys()]);
        report("UNKNOWN_FIELD", `${path}: unknown field ${describe(key)} is ignored; ${hint}`);
      };
    const read = readEntries(value, path, report, (key) => readers.get(key) ?? unknown(key));
    if (read === undefined) return undefined;
    // A class may provide a field through a getter.
    for (const [key, reader] of readers) {
      const inherited = Object.hasOwn(Object(value), key) ? undefined : Object(value)[key];
      const field = inherited == null ? undefined : reader(inherited, `${path}.${key}`, report);
      if (field !== undefined) read[key] = field;
    }
    return { ...defaults, ...read };
  };
}

function readEntries(
  value: unknown,
  path: string,
  report: ReportMistake,
  readerOf: (key: string) => Reader,
): Record<string, unknown> | undefined {
  if (typeof value !== "object" || value === null || Symbol.iterator in value) {
    return invalid("a plain object", value, path, report);
  }
  const read: Record<string, unknown> = Object.create(null);
  for (const key of Object.keys(value)) {
    const given: unknown = Reflect.get(value, key);
    const field = given == null ? undefined : readerOf(key)(given, `${path}.${key}`, report);
    if (field !== undefined) read[key] = field;
  }
  return read;
}

function invalid(rule: string, value: unknown, path: string, report: ReportMistake): undefined {
  report("INVALID_VALUE", `${path} must be ${rule}; ${describe(value)} is ignored`);
}
