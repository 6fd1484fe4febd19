import { frozenCopy } from "../../base/frozen-copy.js";
import { compare } from "../../base/order.js";
import type { Millis } from "../../base/time.js";

/** Tags of a request, by name. */
export type Tags = Readonly<Record<string, string>>;

/**
 * The value of a tag, whose name ignores case; undefined where it is absent. Of several spellings
 * the first by code unit counts.
 */
export function findTag(tags: Tags, name: string): string | undefined {
  const names = Object.keys(tags);
  if (names.length === 0) return undefined;
  const spellings = names.filter((key) => key.toLowerCase() === name.toLowerCase());
  const [key] = spellings.sort(compare);
  return key === undefined ? undefined : tags[key];
}

/** Converts a tag in epoch seconds to ms; undefined if absent or invalid. Negative becomes 0. */
export function secondsTag(tags: Tags, name: string): Millis | undefined {
  const text = findTag(tags, name);
  if (text === undefined || !/^[+-]?[0-9]{1,12}$/.test(text)) return undefined;
  return Math.max(0, Number(text)) * 1000;
}

/** Whether an application must be accepted, because it is already running. */
export function isForced(tags: Tags): boolean {
  const value = findTag(tags, "application.create.force") ?? "";
  return ["1", "t", "T", "TRUE", "true", "True"].includes(value);
}

/** A private, frozen copy of tags. */
export function keepTags(tags: Tags | undefined): Tags {
  return tags === undefined ? noTags : frozenCopy(tags);
}

const noTags: Tags = Object.freeze(Object.setPrototypeOf({}, null));
