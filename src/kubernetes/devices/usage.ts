import type { DeviceResult } from "../objects/devices/read-device-claim.js";
import type { Capacity, DeviceFacts } from "../objects/devices/read-slice.js";
import { memoize } from "../objects/parsing/intern.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import { readExactQuantity } from "../objects/parsing/read-quantity.js";
import type { Device } from "./pool.js";

/** What one allocation takes of a device: an amount of each capacity, or the whole device. */
export type Share = ReadonlyMap<string, bigint> | "whole";

/** The shares of a device that are taken. */
export type Usage = (device: Device) => readonly Share[];

/** Whether one more share can be taken of a device, within its capacities and counters. */
export function hasRoom(device: Device, share: Share, usage: Usage): boolean {
  const taken = usage(device);
  if (share === "whole" ? taken.length > 0 : !fitsCapacities(device.facts, [share, ...taken]))
    return false;
  // A device takes from the counters once, however many shares it has.
  if (taken.length > 0) return true;
  for (const { limit, takers } of device.counters) {
    let sum = 0n;
    for (const [other, amount] of takers)
      if (other === device || usage(other).length > 0) sum += amount;
    if (sum > limit) return false;
  }
  return true;
}

function fitsCapacities({ capacity = {} }: DeviceFacts, shares: readonly Share[]): boolean {
  const partial = shares.filter((share) => share !== "whole");
  return (
    partial.length === shares.length &&
    Object.entries(capacity).every(
      ([name, { value }]) =>
        partial.reduce((sum, share) => sum + (share.get(name) ?? 0n), 0n) <= exact(value),
    )
  );
}

/** The share that capacity requests take of a device; undefined if it could never provide them. */
export function shareFor(device: DeviceFacts, requests: Texts | undefined): Share | undefined {
  const { capacity = {}, allowMultipleAllocations } = device;
  if (requests === undefined && !allowMultipleAllocations) return "whole";
  const wanted = new Map(Object.entries(requests ?? {}).map(([name, text]) => [name, exact(text)]));
  for (const [name, amount] of wanted) {
    const own = Object.hasOwn(capacity, name) ? capacity[name] : undefined;
    if (own === undefined || amount > exact(own.value)) return undefined;
  }
  if (!allowMultipleAllocations) return "whole";
  const share = new Map<string, bigint>();
  for (const [name, own] of Object.entries(capacity)) {
    const amount = roundUp(wanted.get(name), own);
    if (amount === undefined || amount > exact(own.value)) return undefined;
    share.set(name, amount);
  }
  return share;
}

function roundUp(
  wanted: bigint | undefined,
  { value, requestPolicy }: Capacity,
): bigint | undefined {
  const { validValues = [], validRange } = requestPolicy ?? {};
  if (wanted === undefined) return exact(requestPolicy?.default ?? value);
  if (validValues.length > 0) return validValues.map(exact).find((valid) => valid >= wanted);
  if (validRange === undefined) return wanted;
  const [min, step] = [exact(validRange.min ?? "0"), exact(validRange.step ?? "0") || 1n];
  const amount = wanted <= min ? min : min + ((wanted - min + step - 1n) / step) * step;
  return amount <= exact(validRange.max ?? value) ? amount : undefined;
}

/** The share that an allocated device stands for. */
export function shareIn({ shareID, consumedCapacity = {} }: DeviceResult): Share {
  if (shareID === undefined) return "whole";
  return new Map(Object.entries(consumedCapacity).map(([name, text]) => [name, exact(text)]));
}

const exact: (text: string) => bigint = memoize((text) => readExactQuantity(text) ?? 0n);
