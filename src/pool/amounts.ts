import {
  partUnit,
  type Quantity,
  type Resources,
  resourcesOf,
  roundParts,
} from "../core/model/resources/resources.js";
import { checkOption, isRecord } from "../host/option-checks.js";
import { parseQuantity } from "../protocol/config/quantities.js";

/**
 * Resource quantities: `{ vcore: 2, memory: "8Gi", gpu: 1 }`. Numbers are cores, bytes or units;
 * strings may have a suffix, as in queues.yaml, and a fraction: `"1.5Gi"`. A member may ask
 * for a part of one device, such as `gpu: 0.25`.
 */
export type Amounts = Readonly<Record<string, number | string>>;

/** The least fraction of a device that a member may ask for. */
export const minPart = 0.001;

/**
 * Converts to base units. Throws a RangeError that starts with `name`.
 *
 * @param devices  the resources of which a part may be given
 */
export function decodeAmounts(
  amounts: Amounts | undefined,
  name: string,
  devices: readonly string[] = [],
): Resources {
  checkOption(
    amounts !== undefined && isRecord(amounts),
    name,
    "an object such as { vcore: 2 }",
    amounts,
  );
  return resourcesOf(
    Object.entries(amounts).map(([type, written]) => {
      if (type !== "vcore" && devices.includes(type) && Number(written) % 1 > 0)
        return [type, decodePart(`${name}.${type}`, Number(written))] as const;
      const quantity =
        typeof written === "number" ? inUnits(type, written) : parseAmount(type, written);
      const isValid = Number.isSafeInteger(quantity) && quantity >= 0;
      checkOption(isValid, `${name}.${type}`, 'a quantity such as 2 or "8Gi"', written);
      return [type, quantity] as const;
    }),
  );
}

/** Rounds a part down to an exact amount, so that ten parts of 0.1 fit one device. */
function decodePart(name: string, part: number): Quantity {
  const rule = `a whole number, or a part of one device (at least ${minPart}, and less than 1)`;
  checkOption(part >= minPart && part < 1, name, rule, part);
  return Math.floor(part / partUnit) * partUnit;
}

/** The inverse of `decodeAmounts`: vcore is in cores. */
export function encodeAmounts(resources: Resources): Record<string, number> {
  const entries = Object.entries(resources);
  return Object.fromEntries(
    entries.map(([type, quantity]) => [
      type,
      type === "vcore" ? quantity / 1000 : roundParts(quantity),
    ]),
  );
}

/** Converts a number to base units. Cores become thousandths, or NaN if they are any finer. */
function inUnits(type: string, written: number): Quantity {
  if (type !== "vcore") return written;
  // 1.001 cores are 1001 thousandths, but 1.001 * 1000 is a little less.
  const thousandths = Math.round(written * 1000);
  return thousandths / 1000 === written ? thousandths : Number.NaN;
}

/** Parses a quantity with an optional fraction and suffix into base units; NaN if it is invalid. */
export function parseAmount(type: string, written: string): Quantity {
  if (typeof written !== "string") return Number.NaN;
  const [, whole, fraction = "", suffix = ""] =
    /^\s*(\d{0,20})\.(\d{1,20})(\D*)$/.exec(written) ?? [];
  const parsed = parseQuantity(type, whole === undefined ? written : `1${suffix}`);
  if (!parsed.ok) return Number.NaN;
  if (whole === undefined) return parsed.quantity;
  const scaled = BigInt(whole + fraction) * BigInt(parsed.quantity);
  const divisor = 10n ** BigInt(fraction.length);
  if (scaled % divisor === 0n) return Number(scaled / divisor);
  // "0.1Gi" is rounded up to a byte, as in Kubernetes. Without a binary suffix, a fraction of a
  // base unit is invalid.
  return suffix.includes("i") ? Number(scaled / divisor) + 1 : Number.NaN;
}
