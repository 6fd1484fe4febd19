// Orders topology domains and nodes so that a gang spans as few domains as possible, and leaves
// large ones free for later jobs. This file only counts and sorts; `place-cohort.ts` places the
// members.
//
// `keys` is always a list of levels, widest first, and `scope` the domain within which to look.
// Needs and capacities are counted in units. A unit is a segment if the cohort has segments, and
// otherwise one member of its most frequent size.
//
// At each level, the largest domains are filled first, and what is left goes to the tightest domain
// that holds it. For example, 10 members meet racks with capacity for 8, 6 and 3. The first rack
// takes 8, and the other 2 go to the rack of 3, so that the rack of 6 stays whole. The same is then
// done within each rack, down to the nodes.

import { must } from "../../base/fail.js";
import { totalOf } from "../../index/asks/demand.js";
import type { Domain, MemberEntry, NodeEntry } from "../../index/entries.js";
import { keysDownTo } from "../../index/nodes/domain.js";
import { amountIn, type Sum } from "../../model/resources/amounts.js";
import { anyNode } from "../member/node-filter.js";
import type { Cohort } from "./cohort.js";
import type { Packing } from "./packing.js";

/** A domain or a node, and its free capacity: in units for a domain, in members for a node. */
interface Bin<Item> {
  readonly item: Item;
  readonly capacity: number;
}

/** In `costOf`, one more block costs as much as this many racks, so wider levels decide first. */
const levelWeight = 4096;

/** Rates and orders the domains for one cohort, by the capacity that is free in the transaction. */
export class BestFit {
  /** How many units the cohort needs. */
  readonly need: number;
  /** An ask of the most frequent size. Its size and node filter stand for those of all members. */
  private readonly sample: MemberEntry;
  /** Whether free capacity alone decides, so that the node pool's own slot counts can be used. */
  private readonly isPlain: boolean;
  private readonly hasScore: boolean;
  private readonly capacities = new Map<Domain, number>();

  /** @param near  nodes whose domains the gang already uses, and which are filled first */
  constructor(
    private readonly packing: Packing,
    private readonly cohort: Cohort,
    private readonly near: readonly NodeEntry[],
  ) {
    const { asks, bounds, segment, parts } = cohort;
    this.sample = must(
      asks.find(({ size }) => size.key === bounds[0]?.size.key),
      "the first bound is a member's size",
    );
    const filter = packing.filterFor(this.sample);
    this.isPlain = packing.options.limitOn === undefined && filter === anyNode;
    this.hasScore = filter.score !== undefined;
    this.need = segment === undefined ? unitsIn(cohort, this.sample.size) : parts.length;
  }

  /**
   * Returns how many units fit in a domain. The first answer is cached, despite later placements.
   */
  capacityOf(domain: Domain): number {
    return this.capacities.getOrInsertComputed(domain, () => this.countUnits(domain));
  }

  /**
   * Rates a domain by the host's scores; 0 without scores. It fills the best nodes with `need`
   * members, and adds up the score of each member's node.
   */
  scoreOf(domain: Domain, need: number = this.cohort.asks.length): number {
    if (!this.hasScore) return 0;
    let total = 0;
    let left = need;
    for (const { capacity, score } of this.sortByScore(this.binsOf(domain))) {
      total += score * Math.min(left, capacity);
      left = Math.max(0, left - capacity);
    }
    return total;
  }

  /**
   * Rates how widely `need` units would be spread within a scope; lower is better. It counts the
   * domains that they would use at each of the levels `keys`, with a weight for each level.
   */
  costOf(scope: Domain, keys: readonly string[], need: number = this.need): number {
    const [key, ...narrower] = keys;
    if (key === undefined) return 0;
    // For example, 3 racks in 2 blocks cost 2 * 4096 + 3.
    const weight = narrower.reduce((product) => product * levelWeight, 1);
    let cost = 0;
    let left = need;
    for (const { item, capacity } of this.orderSubdomains(scope, key, narrower, need)) {
      if (left <= 0) break;
      const share = Math.min(left, capacity);
      // A subdomain counts as 1, plus the cost within it. The exception is the subdomain that
      // collects the nodes without the label. They may be far apart, so each unit there counts as
      // 1.
      cost +=
        weight * (item.labels.get(key) === undefined ? share : 1) +
        this.costOf(item, narrower, share);
      left -= share;
    }
    return cost;
  }

  /**
   * Lists all domains of a scope at the last of the levels `keys`, in the order of filling. Each
   * comes with the number of units that it should take, which is 0 once `need` is covered.
   */
  *spread(
    scope: Domain,
    keys: readonly string[],
    need: number = this.need,
  ): Generator<readonly [Domain, number]> {
    const [key, ...narrower] = keys;
    if (key === undefined) return yield [scope, need];
    let left = need;
    for (const { item, capacity } of this.orderSubdomains(scope, key, narrower, need)) {
      const share = Math.min(left, capacity);
      yield* this.spread(item, narrower, share);
      left -= share;
    }
  }

  /** Lists a scope's nodes in the order of filling. Those that should not be needed come last. */
  nodesOf(scope: Domain, keys: readonly string[]): readonly NodeEntry[] {
    const nodes: NodeEntry[] = [];
    for (const [domain, share] of this.spread(scope, keys)) {
      // A domain that takes nothing needs no order. A node has no narrower level, so it costs 0.
      const sorted =
        share === 0
          ? domain.nodes
          : sortForFilling(this.binsOf(domain), share, () => 0).map(({ item }) => item);
      for (const node of this.bestScoreFirst(sorted)) nodes.push(node);
    }
    // So far, scores have ordered only the nodes within each domain. If the cohort prefers no
    // level, closeness is only a default, so the scores reorder the whole list.
    return this.cohort.preferred === undefined ? this.bestScoreFirst(nodes) : nodes;
  }

  /** Sorts nodes by the host's score. Equal nodes keep their order. */
  private bestScoreFirst(nodes: readonly NodeEntry[]): readonly NodeEntry[] {
    return this.hasScore ? this.sortByScore(this.binsOf({ nodes })).map(({ item }) => item) : nodes;
  }

  private sortByScore(bins: readonly Bin<NodeEntry>[]): (Bin<NodeEntry> & { score: number })[] {
    const { score } = this.packing.filterFor(this.sample);
    return bins
      .map(({ item, capacity }) => ({ item, capacity, score: score?.(item) ?? 0 }))
      .sort((a, b) => b.score - a.score);
  }

  /**
   * Splits a scope by the level `key`, and sorts the subdomains in the order in which `need` units
   * fill them.
   *
   * @param narrower  the levels below `key`, whose cost decides which subdomain takes the last
   * units
   */
  private orderSubdomains(
    scope: Domain,
    key: string,
    narrower: readonly string[],
    need: number,
  ): Bin<Domain>[] {
    const subdomains = scope.split(key);
    // Nothing is to be placed here, so counting the capacities would be wasted.
    if (need === 0) return subdomains.map((item) => ({ item, capacity: 0 }));
    const bins = subdomains.map((item) => ({ item, capacity: this.capacityOf(item) }));
    if (bins.length === 1) return bins;
    // Rack names may repeat between blocks, so `findPart` looks up a node's subdomain by the whole
    // `path` of levels.
    const path = [...scope.labels.keys(), key];
    const used = new Set(this.near.map((node) => scope.findPart(path, node)));
    const tiers = Map.groupBy(bins, ({ item }) =>
      item.labels.get(key) === undefined ? "unlabelled" : used.has(item) ? "used" : "new",
    );
    // Each tier is sorted for the units that the tiers before it leave over.
    let left = need;
    const ordered: Bin<Domain>[] = [];
    for (const tier of ["used", "new", "unlabelled"] as const) {
      const inTier = tiers.get(tier);
      if (inTier === undefined) continue;
      const sorted = sortForFilling(
        inTier,
        left,
        (subdomain, share) => this.costOf(subdomain, narrower, share),
        (subdomain, share) => this.scoreOf(subdomain, share),
      );
      for (const bin of sorted) {
        left -= bin.capacity;
        ordered.push(bin);
      }
    }
    return ordered;
  }

  /** Counts the units that fit in a domain. A segment must fit whole in one domain of its level. */
  private countUnits(domain: Domain): number {
    const { segment } = this.cohort;
    if (segment === undefined) return this.countMembers(domain);
    // For example, segments of 4 require a rack. Two racks with space for 7 and 5 members hold two
    // segments, not three.
    const keys = keysDownTo(this.packing.transaction.partition.topologyLevels, segment.required);
    return domain
      .domainsAt(keys)
      .reduce((sum, part) => sum + Math.floor(this.countMembers(part) / segment.size), 0);
  }

  private countMembers(domain: Domain): number {
    if (this.isPlain) return this.packing.transaction.nodes.countSlots(this.sample.size, domain);
    return this.binsOf(domain).reduce((sum, { capacity }) => sum + capacity, 0);
  }

  private binsOf({ nodes }: Pick<Domain, "nodes">): Bin<NodeEntry>[] {
    const { packing, sample } = this;
    const filter = packing.filterFor(sample);
    return nodes.map((item) => ({
      item,
      capacity:
        this.isPlain || packing.accepts(sample, filter, item) ? packing.slotsFor(sample, item) : 0,
    }));
  }
}

/**
 * How many members of one size the asks of a cohort amount to, rounded up. Four workers of 8 GPUs
 * and a launcher of 1 GPU amount to five workers.
 */
function unitsIn({ asks, bounds }: Cohort, size: Sum): number {
  if (bounds.length === 1) return asks.length;
  const total = totalOf(asks);
  return Math.max(
    // `-floor(-x)` rounds up.
    ...size.types.map((type) => -Math.floor(-amountIn(total, type) / amountIn(size, type))),
  );
}

/**
 * Sorts bins in place, largest first. Then it finds the point at which one bin can hold the rest of
 * `need`, and moves the best such bin there: the one with the lowest cost, then the highest score,
 * then the least capacity.
 *
 * @param costOf  rates a bin for the `share` of the need that it would take, as `scoreOf` does
 */
function sortForFilling<Item>(
  bins: Bin<Item>[],
  need: number,
  costOf: (item: Item, share: number) => number,
  scoreOf: (item: Item, share: number) => number = () => 0,
): Bin<Item>[] {
  bins.sort((a, b) => b.capacity - a.capacity || scoreOf(b.item, need) - scoreOf(a.item, need));
  let filled = 0;
  let left = need;
  for (const { capacity } of bins) {
    if (capacity >= left) break;
    filled += 1;
    left -= capacity;
  }
  // The bins are sorted, so the first that is too small ends the search.
  let best: { at: number; cost: number; score: number; capacity: number } | undefined;
  for (let at = filled; left > 0; at++) {
    const bin = bins[at];
    if (bin === undefined || bin.capacity < left) break;
    const cost = costOf(bin.item, left);
    const score = scoreOf(bin.item, left);
    const isBetter =
      best === undefined ||
      (cost - best.cost || best.score - score || bin.capacity - best.capacity) < 0;
    if (isBetter) best = { at, cost, score, capacity: bin.capacity };
  }
  if (best !== undefined) bins.splice(filled, 0, ...bins.splice(best.at, 1));
  return bins;
}
