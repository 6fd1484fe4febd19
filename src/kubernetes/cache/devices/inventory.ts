// Works out which devices of dynamic resource allocation each node can use, and adds their counts
// to the node's allocatable resources, so that the scheduler core can count them like any resource.
//
// A network pool is one whose reach is a node selector or all nodes, and not one named node.
//
// The work has three steps, so that a burst of changes rebuilds each pool only once:
// 1. `apply` stores a changed slice, DeviceClass or DeviceTaintRule, and marks what it affects.
// 2. `refresh` rebuilds the marked pools, and returns the affected nodes.
// 3. For each of those nodes, the caller calls `forget` and then `withDevices`.

import { compare } from "../../../core/base/order.js";
import { amountOf, isZero, plus } from "../../../core/model/resources/resources.js";
import { buildPool, type Pool, type Stock, stockOf } from "../../devices/pool.js";
import type { DeviceClass } from "../../objects/devices/read-device-class.js";
import type { SliceFacts, TaintRule } from "../../objects/devices/read-slice.js";
import type { NodeFacts } from "../../objects/read-node.js";
import { MultiMap } from "../multi-map.js";
import { type Keyed, setOrDelete } from "../storage.js";
import { ClassIndex } from "./class-index.js";

/** A change of the devices that exist. */
export type InventoryChange =
  | Keyed<"deviceClass", DeviceClass>
  | Keyed<"deviceSlice", SliceFacts>
  | Keyed<"deviceTaintRule", TaintRule>;

/** What changes of the inventory affect. */
export interface Refreshed {
  /** The names of the nodes whose devices may have changed. */
  readonly nodes: ReadonlySet<string> | "all";
  /** Whether claims must be compiled and counted again. */
  readonly affectsClaims: boolean;
}

const noStock: Stock = Object.freeze({ devices: [], fault: undefined, omission: undefined });

/** The devices that exist, by pool and by node. */
export class Inventory {
  readonly classes = new ClassIndex();
  private readonly networkPools = new Set<Pool>();
  /** By name. */
  private readonly slices = new Map<string, SliceFacts>();
  /** By pool ID (`driver/pool`): the names of its slices. */
  private readonly sliceNames = new MultiMap<string, string>();
  /** By name. */
  private readonly rules = new Map<string, TaintRule>();
  /** By pool ID. */
  private readonly pools = new Map<string, Pool>();
  /** By node name: the pools that name it, other than network pools. */
  private readonly poolsByNode = new MultiMap<string, Pool>();
  /** By node name: the latest result of `withDevices`, and the stock that it has counted. */
  private readonly stocks = new Map<string, { readonly node: NodeFacts; readonly stock: Stock }>();
  private readonly changedPools = new Set<string>();
  /** The names of the classes that select a device of a network pool. */
  private networkClasses: ReadonlySet<string> = new Set();
  private hasChangedClasses = false;

  /** If true, no node's counts can need an update. */
  get isEmpty(): boolean {
    return this.pools.size + this.stocks.size === 0;
  }

  apply({ kind, key, value }: InventoryChange): void {
    if (kind === "deviceClass") {
      setOrDelete(this.classes.byName, key, value);
      this.hasChangedClasses = true;
    } else if (kind === "deviceTaintRule") {
      // A rule may taint any device, so it rebuilds all pools. A version that changes nothing is
      // therefore skipped.
      if (JSON.stringify(this.rules.get(key) ?? null) === JSON.stringify(value)) return;
      setOrDelete(this.rules, key, value);
      for (const id of this.pools.keys()) this.changedPools.add(id);
    } else {
      const old = this.slices.get(key);
      if (old) this.sliceNames.delete(poolID(old), key);
      if (value) this.sliceNames.add(poolID(value), key);
      setOrDelete(this.slices, key, value);
      for (const slice of [old, value]) if (slice) this.changedPools.add(poolID(slice));
    }
  }

  /** Returns what the changes affect; undefined if nothing has changed. */
  refresh(): Refreshed | undefined {
    const { classes, changedPools, hasChangedClasses } = this;
    if (changedPools.size === 0 && !hasChangedClasses) return undefined;
    // The changed pools are left out here, because `rebuild` adds them.
    if (hasChangedClasses) {
      classes.reset();
      for (const [id, pool] of this.pools) if (!changedPools.has(id)) classes.add(pool);
    }
    const nodes = new Set<string>();
    let affectsAllNodes = hasChangedClasses;
    for (const id of changedPools) {
      for (const [pool, operation] of this.rebuild(id)) {
        const isNetwork = pool.reaches.some((reach) => reach.allNodes || reach.nodeSelector);
        if (isNetwork) this.networkPools[operation](pool);
        affectsAllNodes ||= isNetwork;
        if (isNetwork) continue;
        for (const { nodeName } of pool.reaches) {
          if (!nodeName) continue;
          this.poolsByNode[operation](nodeName, pool);
          nodes.add(nodeName);
        }
      }
    }
    if (affectsAllNodes)
      this.networkClasses = new Set(
        [...this.networkPools].flatMap((pool) => classes.namesIn(pool)),
      );
    changedPools.clear();
    this.hasChangedClasses = false;
    const affectsClaims = classes.deriveNames() || hasChangedClasses;
    return { nodes: affectsAllNodes ? "all" : nodes, affectsClaims };
  }

  /**
   * Builds a pool from its present slices, and stores it. Returns the old version with `delete` and
   * the new one with `add`, each if it exists.
   */
  private rebuild(id: string): (readonly [Pool, "add" | "delete"])[] {
    const slices = [...this.sliceNames.get(id)]
      .sort(compare)
      .flatMap((name) => this.slices.get(name) ?? []);
    const old = this.pools.get(id);
    const pool = buildPool(slices, [...this.rules.values()]);
    setOrDelete(this.pools, id, pool ?? null);
    if (old) this.classes.remove(old);
    if (pool) this.classes.add(pool);
    return [...(old ? [[old, "delete"] as const] : []), ...(pool ? [[pool, "add"] as const] : [])];
  }

  /**
   * Whether one of these classes has a device in a network pool. The names are computed only if any
   * class has one.
   */
  hasNetworkDevices(classNames: () => readonly string[]): boolean {
    return (
      this.networkClasses.size > 0 && classNames().some((name) => this.networkClasses.has(name))
    );
  }

  /** The devices of a node, as of its latest `withDevices`. */
  stockOn(nodeName: string): Stock {
    return this.stocks.get(nodeName)?.stock ?? noStock;
  }

  /** Has the next `withDevices` look the devices of a node up again. */
  forget(nodeName: string): void {
    this.stocks.delete(nodeName);
  }

  /**
   * Returns a node with the counts of its devices added to `allocatable`, and caches its stock.
   * Returns the same object if that is the cached result, or if there is nothing to add or remove.
   */
  withDevices(given: NodeFacts): NodeFacts {
    if (this.stocks.get(given.name)?.node === given) return given;
    const pools = [...this.poolsByNode.get(given.name), ...this.networkPools];
    const stock = pools.length === 0 ? noStock : stockOf(pools, given);
    // The given node may be an earlier result, whose counts must not be added twice.
    const base = given.allocatableWithoutDevices ?? given.allocatable;
    const counts = this.classes.count(stock.devices, amountOf(base, "pods"));
    const node =
      isZero(counts) && base === given.allocatable
        ? given
        : { ...given, allocatable: plus(base, counts), allocatableWithoutDevices: base };
    this.stocks.set(node.name, { node, stock });
    return node;
  }

  /** The slices of the pools that name a node, other than network pools, each with its name. */
  slicesOn(nodeName: string): (readonly [string, SliceFacts])[] {
    return [...this.poolsByNode.get(nodeName)]
      .flatMap(({ driver, name }) => [...this.sliceNames.get(`${driver}/${name}`)])
      .flatMap((name) => {
        const slice = this.slices.get(name);
        return slice ? [[name, slice] as const] : [];
      });
  }
}

function poolID({ driver, pool }: SliceFacts): string {
  return `${driver}/${pool.name}`;
}
