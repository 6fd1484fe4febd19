import type { Millis } from "../../../core/base/time.js";
import { deviceID } from "../../devices/pool.js";
import { type Share, shareIn } from "../../devices/usage.js";
import type { DeviceAllocation } from "../../objects/devices/read-device-claim.js";
import { MultiMap } from "../multi-map.js";

/** An allocation that keeps devices from other claims. */
export interface Hold {
  /** The `namespace/name` of the claim. */
  readonly key: string;
  readonly allocation: DeviceAllocation;
  /**
   * `observed`: the claim shows it. `assumed`: it was chosen for a placed pod. `abandoned`: that
   * pod has lost its place, but the write may still arrive.
   */
  readonly state: "observed" | "assumed" | "abandoned";
  /** The UIDs of the consumers that are expected to be removed from the claim. */
  leaving?: Set<string>;
  /** Until this time, the hold is expected to end if all its consumers are leaving. */
  endsBy?: Millis;
  /** Whether it has been logged that the hold has a device in common with another claim. */
  isReported?: boolean;
}

/** A hold's part of one device. */
export interface Use {
  readonly hold: Hold;
  readonly share: Share;
}

/** The holds by claim and by device. */
export class Holds {
  readonly byDevice = new MultiMap<string, Use>();
  /** By claim key. */
  readonly abandoned = new MultiMap<string, Hold>();
  private readonly current = new Map<string, Hold>();

  /** The observed or assumed allocation of a claim. */
  find(key: string): Hold | undefined {
    return this.current.get(key);
  }

  /** Adds a hold. Unless it is abandoned, it replaces its claim's observed or assumed hold. */
  add(hold: Hold): void {
    if (hold.state === "abandoned") this.abandoned.add(hold.key, hold);
    else {
      this.remove(this.current.get(hold.key));
      this.current.set(hold.key, hold);
    }
    for (const result of hold.allocation.devices.results)
      if (!result.adminAccess)
        this.byDevice.add(deviceID(result), { hold, share: shareIn(result) });
  }

  /** The other holds that have a device of this one, unless both have only a share of it. */
  *rivalsOf(own: Hold): Generator<readonly [id: string, rival: Hold]> {
    for (const result of own.allocation.devices.results) {
      const id = deviceID(result);
      for (const { hold, share } of result.adminAccess ? [] : this.byDevice.get(id))
        if (hold.key !== own.key && (share === "whole" || result.shareID === undefined))
          yield [id, hold];
    }
  }

  remove(hold: Hold | undefined): void {
    if (hold === undefined) return;
    if (hold.state === "abandoned") this.abandoned.delete(hold.key, hold);
    else this.current.delete(hold.key);
    for (const id of hold.allocation.devices.results.map(deviceID))
      for (const use of this.byDevice.get(id)) if (use.hold === hold) this.byDevice.delete(id, use);
  }
}

/** Whether two allocations have the same devices and shares. */
export function hasSameDevices(a: DeviceAllocation, b: DeviceAllocation): boolean {
  const [own, other] = [a.devices.results, b.devices.results];
  return (
    own.length === other.length &&
    own.every(({ driver, pool, device, shareID }, i) => {
      const each = other[i];
      const isSame = each?.device === device && each.pool === pool && each.driver === driver;
      return isSame && each.shareID === shareID;
    })
  );
}
