import type { Quantity } from "../../../core/model/resources/resources.js";

/**
 * Parses a Kubernetes quantity such as `1.5`, `100m`, `1e3` or `2Gi`, rounded up to whole units.
 * Undefined if it is invalid, negative or not a safe integer.
 *
 * @param unitsPerOne  a power of 10: 3 counts in thousandths
 */
export function readQuantity(given: string | number, unitsPerOne: 0 | 3): Quantity | undefined {
  const quantity = Number(readScaled(given, unitsPerOne));
  return Number.isSafeInteger(quantity) ? quantity : undefined;
}

/** How many of the units of `readExactQuantity` make 1. */
export const unitsPerWhole = 1_000_000_000n;

/** Parses a quantity of any size into billionths, the precision of Kubernetes. */
export function readExactQuantity(given: string): bigint | undefined {
  return readScaled(given, 9);
}

function readScaled(given: string | number, unitsPerOne: number): bigint | undefined {
  const match = notation.exec(String(given));
  if (match === null) return undefined;
  const [, whole = "", fraction = "", exponent = "0", suffix = ""] = match;
  if (whole + fraction === "") return undefined;

  const tens = Number(exponent) + (decimal.get(suffix) ?? 0) - fraction.length + unitsPerOne;
  const digits = BigInt(whole + fraction) << BigInt(binary.get(suffix) ?? 0);
  return tens < 0 ? dividedUp(digits, tenTo(-tens)) : digits * tenTo(tens);
}

/** A decimal number of bounded length, then an exponent or a suffix. */
const notation =
  /^\+?([0-9]{0,40})(?:\.([0-9]{0,40}))?(?:[eE]([+-]?[0-9]{1,3})|([numkMGTPE]|[KMGTPE]i))?$/;

/** What a suffix multiplies by, as a power of 10. */
const decimal: ReadonlyMap<string, number> = new Map([
  ["n", -9],
  ["u", -6],
  ["m", -3],
  ["k", 3],
  ["M", 6],
  ["G", 9],
  ["T", 12],
  ["P", 15],
  ["E", 18],
]);

/** What a suffix multiplies by, as a power of 2. */
const binary: ReadonlyMap<string, number> = new Map([
  ["Ki", 10],
  ["Mi", 20],
  ["Gi", 30],
  ["Ti", 40],
  ["Pi", 50],
  ["Ei", 60],
]);

function tenTo(power: number): bigint {
  return 10n ** BigInt(power);
}

function dividedUp(amount: bigint, by: bigint): bigint {
  return (amount + by - 1n) / by;
}
