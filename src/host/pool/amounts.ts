import {
  type Quantity,
  type Resources,
  resourcesOf,
} from "../../core/model/resources/resources.js";
import { parseQuantity } from "../../protocol/config/quantities.js";
import { checkOption, isRecord } from "./option-checks.js";

/**
 * Resource quantities: `{ vcore: 2, memory: "8Gi", gpu: 1 }`. Numbers are cores, bytes or units;
 * strings may have a suffix, as in queues.yaml.
 */
export type Amounts = Readonly<Record<string, number | string>>;

/** Converts to integer base units. Throws a RangeError that starts with `name`. */
export function decodeAmounts(amounts: Amounts, name: string): Resources {
  checkOption(isRecord(amounts), name, "an object such as { vcore: 2 }", amounts);
  return resourcesOf(
    Object.entries(amounts).map(([type, written]) => {
      const quantity = typeof written === "number" ? inUnits(type, written) : parse(type, written);
      const isValid = Number.isSafeInteger(quantity) && quantity >= 0;
      checkOption(isValid, `${name}.${type}`, 'a quantity such as 2 or "8Gi"', written);
      return [type, quantity] as const;
    }),
  );
}

/** The inverse of `decodeAmounts`: vcore is in cores. */
export function encodeAmounts(resources: Resources): Record<string, number> {
  const entries = Object.entries(resources);
  return Object.fromEntries(
    entries.map(([type, quantity]) => [type, type === "vcore" ? quantity / 1000 : quantity]),
  );
}

function inUnits(type: string, written: number): Quantity {
  if (type !== "vcore") return written;
  // 0.29 cores are 290 thousandths, and 0.29 * 1000 is a little less.
  const thousandths = Math.round(written * 1000);
  return thousandths / 1000 === written ? thousandths : Number.NaN;
}

function parse(type: string, written: string): Quantity {
  if (typeof written !== "string") return Number.NaN;
  const parsed = parseQuantity(type, written);
  return parsed.ok ? parsed.quantity : Number.NaN;
}
