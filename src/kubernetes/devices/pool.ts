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
  readonly limit: bigint;
  /** What each device takes of it while it is allocated. */
  readonly takers: Map<Device, bigint>;
}

/** A device that can be allocated. */
export interface Device {
  /** From `deviceID`. */
  readonly id: string;
  readonly driver: string;
  readonly pool: string;
  readonly facts: DeviceFacts;
  readonly reach: Reach;
  /** Those of its slice and of the rules. */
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
    reaches: [...new Set<Reach>([...slices, ...listed.map(({ reach }) => reach)])],
    fault: fault && `a pool of driver ${quote(driver)} ${fault}`,
    omission: feature && `devices of driver ${quote(driver)} with ${feature} are not supported`,
  };
}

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

function taintsFor(
  id: Pick<DeviceResult, "driver" | "pool" | "device">,
  rules: readonly TaintRule[],
): Taint[] {
  const fields = ["driver", "pool", "device"] as const;
  return rules
    .filter(
      ({ deviceSelector: selector }) =>
        selector && fields.every((field) => (selector[field] ?? id[field]) === id[field]),
    )
    .map(({ taint }) => taint);
}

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

/** The devices of these pools that a node can use. Those with binding conditions come last. */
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
