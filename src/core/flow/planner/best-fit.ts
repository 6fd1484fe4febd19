import { must } from "../../base/fail.js";
import { totalOf } from "../../index/asks/demand.js";
import type { Domain, MemberEntry, NodeEntry } from "../../index/entries.js";
import { keysDownTo } from "../../index/nodes/domain.js";
import { amountIn, type Sum } from "../../model/resources/amounts.js";
import { anyNode } from "../member/node-filter.js";
import type { Cohort } from "./cohort.js";
import type { Packing } from "./packing.js";

/** A domain or node, and how many units it has capacity for. */
interface Bin<Item> {
  readonly item: Item;
  readonly capacity: number;
}

/** One more domain of a wider level costs more than any number of narrower ones. */
const levelWeight = 4096;

/**
 * Spreads a cohort over the fewest domains, level by level: the largest are filled first, and the
 * remainder goes to the tightest that holds it. The unit is a segment if the cohort has segments,
 * and otherwise its most frequent member. Source: B-41.
 */
export class BestFit {
  /** How many units the cohort needs. */
  readonly need: number;
  private readonly sample: MemberEntry;
  /** Whether free capacity alone decides, so that the counts of the node pool apply. */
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

  capacityOf(domain: Domain): number {
    return this.capacities.getOrInsertComputed(domain, () => this.countUnits(domain));
  }

  /** The host's score for the best places of `need` members in a domain; 0 without preferences. */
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

  /** A measure of how many domains of the levels `keys` it takes to hold `need` in a scope. */
  costOf(scope: Domain, keys: readonly string[], need: number = this.need): number {
    const [key, ...narrower] = keys;
    if (key === undefined) return 0;
    const weight = narrower.reduce((product) => product * levelWeight, 1);
    let cost = 0;
    let left = need;
    for (const { item, capacity } of this.orderSubdomains(scope, key, narrower, need)) {
      if (left <= 0) break;
      const share = Math.min(left, capacity);
      cost +=
        weight * (item.labels.get(key) === undefined ? share : 1) +
        this.costOf(item, narrower, share);
      left -= share;
    }
    return cost;
  }

  /** The parts of a scope at the last of `keys` in the order of filling, each with its share. */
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

  /** The nodes of a scope in the order of filling. Those that should not be needed come last. */
  nodesOf(scope: Domain, keys: readonly string[]): readonly NodeEntry[] {
    const nodes: NodeEntry[] = [];
    for (const [domain, share] of this.spread(scope, keys)) {
      const sorted =
        share === 0
          ? domain.nodes
          : sortForFilling(this.binsOf(domain), share, () => 0).map(({ item }) => item);
      for (const node of this.bestScoreFirst(sorted)) nodes.push(node);
    }
    // Without a preferred level, closeness is only a default, and the host's preferences win.
    return this.cohort.preferred === undefined ? this.bestScoreFirst(nodes) : nodes;
  }

  private bestScoreFirst(nodes: readonly NodeEntry[]): readonly NodeEntry[] {
    return this.hasScore ? this.sortByScore(this.binsOf({ nodes })).map(({ item }) => item) : nodes;
  }

  private sortByScore(bins: readonly Bin<NodeEntry>[]): (Bin<NodeEntry> & { score: number })[] {
    const { score } = this.packing.filterFor(this.sample);
    return bins
      .map(({ item, capacity }) => ({ item, capacity, score: score?.(item) ?? 0 }))
      .sort((a, b) => b.score - a.score);
  }

  private orderSubdomains(
    scope: Domain,
    key: string,
    narrower: readonly string[],
    need: number,
  ): Bin<Domain>[] {
    const parts = scope.split(key);
    if (need === 0) return parts.map((item) => ({ item, capacity: 0 }));
    const bins = parts.map((item) => ({ item, capacity: this.capacityOf(item) }));
    if (bins.length === 1) return bins;
    const path = [...scope.labels.keys(), key];
    const used = new Set(this.near.map((node) => scope.findPart(path, node)));
    const tiers = Map.groupBy(bins, ({ item }) =>
      item.labels.get(key) === undefined ? "unlabelled" : used.has(item) ? "used" : "new",
    );
    let left = need;
    const ordered: Bin<Domain>[] = [];
    for (const tier of ["used", "new", "unlabelled"] as const) {
      const inTier = tiers.get(tier);
      if (inTier === undefined) continue;
      const sorted = sortForFilling(
        inTier,
        left,
        (part, share) => this.costOf(part, narrower, share),
        (part, share) => this.scoreOf(part, share),
      );
      for (const bin of sorted) {
        left -= bin.capacity;
        ordered.push(bin);
      }
    }
    return ordered;
  }

  private countUnits(domain: Domain): number {
    const { segment } = this.cohort;
    if (segment === undefined) return this.countMembers(domain);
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

/** How many members of one size the asks of a cohort amount to, rounded up. */
function unitsIn({ asks, bounds }: Cohort, size: Sum): number {
  if (bounds.length === 1) return asks.length;
  const total = totalOf(asks);
  return Math.max(
    ...size.types.map((type) => -Math.floor(-amountIn(total, type) / amountIn(size, type))),
  );
}

/**
 * Largest first, but the remainder of `need` goes to the cheapest, best, then tightest that holds
 * it.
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
  let best: { at: number; cost: number; score: number; capacity: number } | undefined;
  for (let at = filled; left > 0; at++) {
    const bin = bins[at];
    if (bin === undefined || bin.capacity < left) break;
    const cost = costOf(bin.item, left);
    const score = scoreOf(bin.item, left);
    if (
      best === undefined ||
      (cost - best.cost || best.score - score || bin.capacity - best.capacity) < 0
    )
      best = { at, cost, score, capacity: bin.capacity };
  }
  if (best !== undefined) bins.splice(filled, 0, ...bins.splice(best.at, 1));
  return bins;
}
