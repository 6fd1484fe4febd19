import type { Millis } from "../core/base/time.js";
import {
  amountOf,
  type Quantity,
  type Resources,
  type ResourceType,
  roundParts,
  typesOf,
} from "../core/model/resources/resources.js";

/**
 * Formats a quantity without its resource name: vcore in cores, bytes as `1.5Gi`, others as counts.
 *
 * @param rounding  for bytes, to two decimals. Use `up` for usage and requests and `down` for
 *   capacity, so that a request that does not fit never appears to fit.
 */
export function renderAmount(
  type: ResourceType,
  quantity: Quantity,
  rounding: "up" | "down" = "up",
): string {
  if (withoutFlavor(type) === "vcore") return `${quantity / 1000}`;
  if (!countsBytes(type)) return `${roundParts(quantity)}`;
  let amount = quantity;
  let power = 0;
  for (; amount >= 1024 && power < units.length - 1; power++) amount /= 1024;
  const hundredths = rounding === "up" ? Math.ceil(amount * 100) : Math.floor(amount * 100);
  return `${hundredths / 100}${units[power]}`;
}

/**
 * "64Gi memory, 1 nvidia.com/gpu and 8 vcore", or "nothing".
 *
 * @param types  the resources to list, in order
 */
export function renderResources(
  resources: Resources,
  types: readonly ResourceType[] = typesOf(resources),
  rounding: "up" | "down" = "up",
): string {
  const each = types.map((type) => {
    const quantity = amountOf(resources, type);
    return type === "pods"
      ? count(quantity, "pod")
      : `${renderAmount(type, quantity, rounding)} ${type}`;
  });
  const last = each.pop() ?? "nothing";
  return each.length === 0 ? last : `${each.join(", ")} and ${last}`;
}

/** "1 node", "2 nodes". */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

/**
 * Formats a fraction as "78 %". Only none is 0 % and only all is 100 %, so that rounding never
 * hides one job in a thousand: a share near either gets a decimal, or else reads "<0.1 %" or
 * ">99.9 %".
 */
export function renderPercent(part: number, decimals: 0 | 1 = 0): string {
  const text = (100 * part).toFixed(decimals);
  const shown = Number(text);
  // The tolerance is for the rounding errors of sums and means.
  const isExact = Math.abs(100 * part - shown) < 1e-10;
  if (isExact || (shown !== 0 && shown !== 100)) return `${text} %`;
  if (decimals === 0) return renderPercent(part, 1);
  return 100 * part > shown ? `<${shown + 0.1} %` : `>${shown - 0.1} %`;
}

/** Truncates a list: "a, b, c and 4 more". */
export function renderSome(names: readonly string[], most: number): string {
  const shown = names.slice(0, most).join(", ");
  return names.length > most ? `${shown} and ${names.length - most} more` : shown;
}

/** Quotes a user-supplied name and escapes control characters. */
export function quote(name: string): string {
  return JSON.stringify(name);
}

/** Formats a duration as "250ms", "10s" or "1h 30m". From one second on, rounds up to seconds. */
export function renderDuration(durationMs: Millis): string {
  if (durationMs < 1000) return `${durationMs}ms`;
  const seconds = Math.ceil(durationMs / 1000);
  const parts = [
    `${Math.floor(seconds / 86_400)}d`,
    `${Math.floor(seconds / 3600) % 24}h`,
    `${Math.floor(seconds / 60) % 60}m`,
    `${seconds % 60}s`,
  ];
  return parts.filter((part) => !part.startsWith("0")).join(" ");
}

/** The years 2001 to 9999 in Unix time. Other timestamps are taken to come from a logical clock. */
const [firstDate, lastDate] = [978_307_200_000, 253_402_300_799_000];

/** Formats a timestamp as "2026-03-01 14:30:00 UTC" or "t=1h 30m", rounded up to seconds. */
export function renderTime(at: Millis): string {
  if (at < firstDate || at > lastDate) return `t=${renderDuration(at)}`;
  return `${new Date(at + 999).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}

const units = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

function countsBytes(type: ResourceType): boolean {
  const name = withoutFlavor(type);
  return name === "memory" || name === "ephemeral-storage" || name.startsWith("hugepages-");
}

/** The resource that gives a type its unit: `gpu` for both `gpu` and `gpu@fast`. */
export function withoutFlavor(type: string): string {
  const at = type.indexOf("@");
  return at < 0 ? type : type.slice(0, at);
}
