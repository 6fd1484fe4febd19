// Turns the ResourceSlices of dynamic resource allocation into the devices that the allocator
// reads.
//
// A driver publishes a pool of devices in one or more slices. `buildPool` joins the slices of the
// pool's newest generation, applies the DeviceTaintRules, and links each device to the counters
// that it consumes. For example, the partitions of a GPU all consume one counter for its 80 GiB, so
// that two partitions of 40 GiB can be allocated together, but no third.
//
// A pool has a fault if it is incomplete or invalid, and then offers no device. It has an omission
// if only some devices are left out, because they use a feature that ganger does not support. Both
// are kept as text for pending reasons.

import type { Taint } from "../../constraints/constraints.js";
import { matchesTerm } from "../../constraints/selectors.js";
import { compare } from "../../core/base/order.js";
import type { DeviceResult } from "../objects/devices/read-device-claim.js";
import type { DeviceFacts, Reach, SliceFacts, TaintRule } from "../objects/devices/read-slice.js";
import { quote } from "../objects/parsing/quote.js";
import { readExactQuantity } from "../objects/parsing/read-quantity.js";
import type { NodeFacts } from "../objects/read-node.js";

/** A counter that the partitions of one physical device share. */
export interface Counter {
  /** The amount that exists, in billionths. */
  readonly limit: bigint;
  /** What each device takes of it while it is allocated. */
  readonly takers: Map<Device, bigint>;
}

/** A device that can be allocated. */
export interface Device {
  /** `driver/pool/device`. */
  readonly id: string;
  readonly driver: string;
  readonly pool: string;
  readonly facts: DeviceFacts;
  readonly reach: Reach;
  /** Its own taints, and those of the DeviceTaintRules that select it. */
  readonly taints: readonly Taint[];
  readonly counters: readonly Counter[];
}

/** The newest generation of a pool. */
export interface Pool {
  readonly driver: string;
  readonly name: string;
  /** In the order of slice name and position. Empty if the pool has a fault. */
  readonly devices: readonly Device[];
  /** The distinct reaches of its slices and devices. */
  readonly reaches: readonly Reach[];
  /** Why none of its devices can be used, as a clause. */
  readonly fault: string | undefined;
  /** Why some are left out, as a clause. */
  readonly omission: string | undefined;
}

/** The devices that one node can use. */
export interface Stock {
  /** In the order in which they are tried. */
  readonly devices: readonly Device[];
  /** The first fault of a pool. */
  readonly fault: string | undefined;
  /** The first omission of a pool. */
  readonly omission: string | undefined;
}

/** Identifies a device in the cluster. */
export function deviceID(of: Pick<DeviceResult, "driver" | "pool" | "device">): string {
  return [of.driver, of.pool, of.device].join("/");
}

/** Whether a node is within a reach. */
export function reaches({ nodeName, nodeSelector, allNodes }: Reach, node: NodeFacts): boolean {
  if (nodeName) return nodeName === node.name;
  const terms = nodeSelector?.nodeSelectorTerms;
  return terms?.some((term) => matchesTerm(term, node.labels, node.name)) ?? allNodes === true;
}

/** One empty list for all devices, to save memory. */
const none: readonly never[] = Object.freeze([]);

/**
 * Builds a pool; undefined if it has no slices.
 *
 * @param all  its slices of all generations, in the order of their names
 */
export function buildPool(
  all: readonly SliceFacts[],
  rules: readonly TaintRule[],
): Pool | undefined {
  const generation = all.reduce((newest, { pool }) => Math.max(newest, pool.generation), 0);
  const slices = all.filter(({ pool }) => pool.generation >= generation);
  const [first] = slices;
  if (first === undefined) return undefined;
  const { driver, pool } = first;
  const counters = countersOf(slices);
  const listed = slices.flatMap((slice) =>
    slice.devices.map((facts) => ({ facts, reach: slice.perDeviceNodeSelection ? facts : slice })),
  );
  const devices = listed.map(({ facts, reach }): Device => {
    const id = { driver, pool: pool.name, device: facts.name };
    const taints = [...(facts.taints ?? []), ...taintsFor(id, rules)];
    const consumption = consumptionOf(facts, counters);
    const device: Device = {
      id: deviceID(id),
      driver,
      pool: pool.name,
      facts,
      reach,
      taints: taints.length > 0 ? taints : none,
      counters: consumption.length > 0 ? consumption.flatMap(([counter]) => counter ?? []) : none,
    };
    for (const [counter, amount] of consumption) counter?.takers.set(device, amount);
    return device;
  });
  const fault = findFault(slices, devices, counters);
  const feature = devices.find(({ facts }) => facts.unsupported)?.facts.unsupported;
  return {
    driver,
    name: pool.name,
    devices: fault ? none : devices.filter(({ facts }) => !facts.unsupported),
    // A faulty pool keeps its reaches, so that its nodes can report the fault.
    reaches: [...new Set<Reach>([...slices, ...listed.map(({ reach }) => reach)])],
    fault: fault && `a pool of driver ${quote(driver)} ${fault}`,
    omission: feature && `devices of driver ${quote(driver)} with ${feature} are not supported`,
  };
}

/** By `counterSet/name`. */
type Counters = ReadonlyMap<string, Counter>;

function countersOf(slices: readonly SliceFacts[]): Counters {
  const sets = slices.flatMap(({ sharedCounters }) => sharedCounters);
  return new Map(
    sets.flatMap(({ name: set, counters }) =>
      Object.entries(counters).map(([name, { value }]): [string, Counter] => [
        `${set}/${name}`,
        { limit: readExactQuantity(value) ?? 0n, takers: new Map() },
      ]),
    ),
  );
}

/** Lists what a device takes of each counter. A counter that the pool lacks is undefined. */
function consumptionOf(
  { consumesCounters = [] }: DeviceFacts,
  known: Counters,
): (readonly [Counter | undefined, bigint])[] {
  return consumesCounters.flatMap(({ counterSet, counters }) =>
    Object.entries(counters).map(
      ([name, { value }]) =>
        [known.get(`${counterSet}/${name}`), readExactQuantity(value) ?? 0n] as const,
    ),
  );
}

/**
 * The taints that rules put on a device. A field that a selector omits matches any device, but a
 * rule without a selector matches none.
 */
function taintsFor(
  id: Pick<DeviceResult, "driver" | "pool" | "device">,
  rules: readonly TaintRule[],
): Taint[] {
  const fields = ["driver", "pool", "device"] as const;
  const selects = ({ deviceSelector: selector }: TaintRule) =>
    selector && fields.every((field) => (selector[field] ?? id[field]) === id[field]);
  return rules.filter(selects).map(({ taint }) => taint);
}

/** Why a pool cannot be used, as the end of a sentence about it; undefined if it can. */
function findFault(
  slices: readonly SliceFacts[],
  devices: readonly Device[],
  counters: Counters,
): string | undefined {
  if (slices.some(({ pool }) => pool.resourceSliceCount !== slices.length)) return "is incomplete";
  if (new Set(devices.map(({ id }) => id)).size < devices.length) return "lists a device twice";
  const sets = slices.flatMap(({ sharedCounters }) => sharedCounters.map(({ name }) => name));
  if (new Set(sets).size < sets.length) return "lists a counter set twice";
  return devices.some(({ facts }) => consumptionOf(facts, counters).some(([counter]) => !counter))
    ? "uses a counter that it does not define"
    : undefined;
}

/**
 * Collects the devices of these pools that a node can use, ordered by driver and pool. Those with
 * binding conditions come last, because a pod must wait until such a device is ready.
 */
export function stockOf(candidates: readonly Pool[], node: NodeFacts): Stock {
  const pools = candidates
    .filter((pool) => pool.reaches.some((reach) => reaches(reach, node)))
    .sort((a, b) => compare(a.driver, b.driver) || compare(a.name, b.name));
  const slownessOf = ({ facts }: Device): number =>
    Number(Boolean(facts.bindingConditions?.length));
  return {
    devices: pools
      .flatMap(({ devices }) => devices.filter(({ reach }) => reaches(reach, node)))
      .sort((a, b) => slownessOf(a) - slownessOf(b)),
    fault: pools.find(({ fault }) => fault)?.fault,
    omission: pools.find(({ omission }) => omission)?.omission,
  };
}
