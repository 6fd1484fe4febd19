import { compare } from "../../../core/base/order.js";

/** A semantic version without its build metadata, which no comparison looks at. */
export interface Version {
  /** Major, minor and patch. */
  readonly numbers: readonly bigint[];
  readonly prerelease: readonly string[];
}

const number = "(0|[1-9]\\d{0,18})";
const identifiers = "[0-9A-Za-z-]+(?:\\.[0-9A-Za-z-]+)*";
const notation = new RegExp(
  `^${number}\\.${number}\\.${number}(?:-(${identifiers}))?(?:\\+${identifiers})?$`,
);

/**
 * Parses a version; undefined if it is invalid.
 *
 * @param isLenient  accepts a leading `v`, leading zeros, and a missing minor or patch number
 */
export function readVersion(text: string, isLenient = false): Version | undefined {
  const match = notation.exec(isLenient ? normalize(text) : text);
  if (match === null) return undefined;
  return { numbers: match.slice(1, 4).map(BigInt), prerelease: match[4]?.split(".") ?? [] };
}

function normalize(text: string): string {
  return text.replace(/^v?(\d+)(?:\.(\d+))?(?:\.(\d+))?/, (_, major, minor = 0, patch = 0) =>
    [major, minor, patch].map(BigInt).join("."),
  );
}

/** The text of a version. Equal versions have equal texts. */
export function renderVersion({ numbers, prerelease }: Version): string {
  return numbers.join(".") + (prerelease.length > 0 ? `-${prerelease.join(".")}` : "");
}

/** Orders two versions: negative if `a` precedes `b`. */
export function compareVersions(a: Version, b: Version): number {
  for (const [i, own] of a.numbers.entries()) {
    if (own !== b.numbers[i]) return Number(own - (b.numbers[i] ?? 0n));
  }
  // A release follows its prereleases.
  if (a.prerelease.length === 0 || b.prerelease.length === 0)
    return b.prerelease.length - a.prerelease.length;
  for (const [i, own] of a.prerelease.entries()) {
    const other = b.prerelease[i];
    if (other === undefined) return 1;
    if (own !== other) return compareIdentifiers(own, other);
  }
  return a.prerelease.length - b.prerelease.length;
}

function compareIdentifiers(a: string, b: string): number {
  const [isNumberA, isNumberB] = [/^\d+$/.test(a), /^\d+$/.test(b)];
  if (isNumberA && isNumberB) return Number(BigInt(a) - BigInt(b));
  return Number(isNumberB) - Number(isNumberA) || compare(a, b);
}
