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
  readonly nodes: ReadonlySet<string> | "all";
  /** Whether claims must be compiled and counted again. */
  readonly affectsClaims: boolean;
}

const noStock: Stock = Object.freeze({ devices: [], fault: undefined, omission: undefined });

/** The devices that exist, by pool and by node. Changes take effect at `refresh`. */
export class Inventory {
  readonly classes = new ClassIndex();
  /** The pools with devices that several nodes can use. */
  private readonly networkPools = new Set<Pool>();
  private readonly slices = new Map<string, SliceFacts>();
  private readonly sliceNames = new MultiMap<string, string>();
  private readonly rules = new Map<string, TaintRule>();
  private readonly pools = new Map<string, Pool>();
  private readonly poolsByNode = new MultiMap<string, Pool>();
  private readonly stocks = new Map<string, { readonly node: NodeFacts; readonly stock: Stock }>();
  private readonly changedPools = new Set<string>();
  private networkClasses: ReadonlySet<string> = new Set();
  private hasChangedClasses = false;

  /** Whether no node has, or has just lost, a device. */
  get isEmpty(): boolean {
    return this.pools.size + this.stocks.size === 0;
  }

  apply({ kind, key, value }: InventoryChange): void {
    if (kind === "deviceClass") {
      setOrDelete(this.classes.byName, key, value);
      this.hasChangedClasses = true;
    } else if (kind === "deviceTaintRule") {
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

  /** Rebuilds the changed pools; undefined if nothing has changed. */
  refresh(): Refreshed | undefined {
    const { classes, changedPools, hasChangedClasses } = this;
    if (changedPools.size === 0 && !hasChangedClasses) return undefined;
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

  /** Whether one of these classes has a device that several nodes can use. */
  hasNetworkDevices(classNames: () => readonly string[]): boolean {
    return (
      this.networkClasses.size > 0 && classNames().some((name) => this.networkClasses.has(name))
    );
  }

  /** The devices of a node, as of its latest `withDevices`. */
  stockOn(nodeName: string): Stock {
    return this.stocks.get(nodeName)?.stock ?? noStock;
  }

  /** Has a node's devices looked up again by the next `withDevices`. */
  forget(nodeName: string): void {
    this.stocks.delete(nodeName);
  }

  /** A node with the counts of its devices in `allocatable`; the same object if it has them. */
  withDevices(given: NodeFacts): NodeFacts {
    if (this.stocks.get(given.name)?.node === given) return given;
    const pools = [...this.poolsByNode.get(given.name), ...this.networkPools];
    const stock = pools.length === 0 ? noStock : stockOf(pools, given);
    const withoutDevices = given.allocatableWithoutDevices ?? given.allocatable;
    const counts = this.classes.count(stock.devices, amountOf(withoutDevices, "pods"));
    const node =
      isZero(counts) && withoutDevices === given.allocatable
        ? given
        : {
            ...given,
            allocatable: plus(withoutDevices, counts),
            allocatableWithoutDevices: withoutDevices,
          };
    this.stocks.set(node.name, { node, stock });
    return node;
  }

  /** The slices of the pools that only one node can use, by name. */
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
