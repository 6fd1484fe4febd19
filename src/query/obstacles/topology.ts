// This file explains why a gang with a topology request is pending, and where new nodes would help.
//
// `DomainSearch` counts how many members fit in each domain, and reports the best one if none holds
// them all. For example, a gang of 8 requires one rack, and the racks have space for 5, 6 and 3.
// The pending reason is that at best the second rack fits 6 of 8, and that rack is the one to grow.

import { anyNode, hasHostFilter, nodeFilterOf } from "../../core/flow/member/node-filter.js";
import { allowedDomains, type Cohort, cohortOf } from "../../core/flow/planner/cohort.js";
import { Packing } from "../../core/flow/planner/packing.js";
import type { Demand } from "../../core/index/asks/demand.js";
import type { Domain, NodeEntry, PartitionEntry } from "../../core/index/entries.js";
import { keysDownTo } from "../../core/index/nodes/domain.js";
import { type KeyedSum, slotsIn, slotsOn } from "../../core/index/nodes/node-pool.js";
import { Transaction } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";

type NoDomain = Extract<Obstacle, { kind: "no-domain" }>;

type ClosestDomain = Omit<NoDomain, "kind" | "domain"> & { readonly domain: Domain };

/**
 * Returns the reason `unknown-level` if a demand requires a level that no node has as an attribute,
 * and otherwise undefined.
 */
export function findUnknownLevel(demand: Demand): Obstacle | undefined {
  if (!demand.app.gangState?.topologyKey) return undefined;
  const { nodes } = demand.app.partition.nodeIndex.everywhere;
  const level = requiredLevels(cohortOf(demand)).find((key) =>
    nodes.every(({ attributes }) => attributes[key] === undefined),
  );
  return level === undefined ? undefined : { kind: "unknown-level", level };
}

/**
 * Returns the reason `no-domain` if counting proves that no required domain holds a demand, and
 * otherwise undefined.
 *
 * @param isIdle  count as if the nodes were empty, and no running member had fixed a domain
 */
export function describeDomains(view: View, demand: Demand, isIdle: boolean): NoDomain | undefined {
  if (!demand.app.gangState?.topologyKey) return undefined;
  const closest = new DomainSearch(view, demand.app.partition, isIdle).find(
    cohortOf(demand, !isIdle),
  );
  if (closest === undefined) return undefined;
  const labels = [...closest.domain.labels].flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value] as const],
  );
  return { kind: "no-domain", ...closest, domain: Object.freeze(Object.fromEntries(labels)) };
}

/**
 * Returns the attributes that put new nodes in the domain where a demand lacks least, or undefined
 * if it requires no level. The value for a domain that does not exist yet is "new".
 *
 * @param near  a node whose domain to use instead
 */
export function domainToGrow(
  view: View,
  demand: Demand,
  near?: NodeEntry,
): Readonly<Record<string, string>> | undefined {
  const { partition, gangState } = demand.app;
  if (!gangState?.topologyKey) return undefined;
  const cohort = cohortOf(demand);
  const levels = requiredLevels(cohort);
  if (levels.length === 0) return undefined;
  // The attributes are copied from one of these nodes. The search finds no domain if counting
  // proves no shortage. Any node then serves, those of running members first.
  const nodes = near
    ? [near]
    : (new DomainSearch(view, partition, false).find(cohort)?.domain.nodes ?? [
        ...cohort.anchors,
        ...partition.nodeIndex.everywhere.nodes,
      ]);
  const exampleNode =
    nodes.find(({ attributes }) => levels.every((key) => attributes[key] !== undefined)) ??
    nodes[0];
  const labels = levels
    .flatMap((level) => keysDownTo(partition.topologyLevels, level))
    .flatMap((key) => {
      const value = exampleNode?.attributes[key] ?? (levels.includes(key) ? "new" : undefined);
      return value === undefined ? [] : [[key, value] as const];
    });
  return Object.freeze(Object.fromEntries(labels));
}

/** Whether a node has all the attributes of a domain. */
export function isInDomain(
  { attributes }: NodeEntry,
  domain: Readonly<Record<string, string>>,
): boolean {
  return Object.entries(domain).every(([key, value]) => attributes[key] === value);
}

function requiredLevels({ required, parts }: Cohort): string[] {
  return [
    ...new Set([...(required === undefined ? [] : [required]), ...parts.flatMap(requiredLevels)]),
  ];
}

/** Finds the first topology requirement that counting alone proves unsatisfiable. */
class DomainSearch {
  constructor(
    private readonly view: View,
    private readonly partition: PartitionEntry,
    private readonly isIdle: boolean,
  ) {}

  /** Returns the closest domain for the first requirement that fails, or undefined if none does. */
  find(cohort: Cohort): ClosestDomain | undefined {
    const { required, segment, asks, parts } = cohort;
    const domains = allowedDomains(this.partition, cohort, this.partition.nodeIndex.everywhere);
    const countIn = this.counterFor(cohort);
    // Returns the domain in which most members fit, or undefined if one domain holds them all.
    const closest = (
      level: string,
      fitsIn: (domain: Domain) => number,
    ): ClosestDomain | undefined => {
      const [best] = domains
        .map((domain) => ({ domain, fits: fitsIn(domain) }))
        .sort((a, b) => b.fits - a.fits);
      return best && best.fits < asks.length ? { level, ...best, members: asks.length } : undefined;
    };
    const closestForAll = required === undefined ? undefined : closest(required, countIn);
    if (closestForAll !== undefined) return closestForAll;
    // With a `segment`, the parts are the segments. If all are full-sized, only whole ones count:
    // with segments of 4, a rack with 7 slots holds 4 members.
    if (segment !== undefined && parts.every((part) => part.asks.length === segment.size)) {
      const keys = keysDownTo(this.partition.topologyLevels, segment.required);
      const inSegments = closest(segment.required, (domain) =>
        domain
          .domainsAt(keys)
          .reduce((sum, part) => sum + segment.size * Math.floor(countIn(part) / segment.size), 0),
      );
      return inSegments && { ...inSegments, segmentSize: segment.size };
    }
    for (const part of parts) {
      const found = this.find(part);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /**
   * Returns a function that counts how many members of a cohort fit in a domain at most. It checks
   * several necessary conditions, and subtracts the largest shortfall from the number of members.
   */
  private counterFor({ asks, bounds }: Cohort): (domain: Domain) => number {
    const { view, partition, isIdle } = this;
    const shapes =
      isIdle || !hasHostFilter(view)
        ? []
        : new Packing(view, new Transaction(partition)).shapesOf(asks);
    return (domain) => {
      let missing = 0;
      for (const { size, count } of bounds)
        missing = Math.max(missing, count - this.countSlots(size, domain));
      for (const { first, asks: alike, hasAffinity } of shapes) {
        const filter = nodeFilterOf(view, first);
        // With pod affinity, a node that refuses now may accept later, so its refusal proves
        // nothing.
        if (hasAffinity || filter === anyNode) continue;
        const accepted = domain.nodes.filter((node) => filter.refuse(node) === undefined);
        missing = Math.max(
          missing,
          accepted.reduce((left, node) => left - slotsOn(node, first.size), alike.length),
        );
      }
      return asks.length - missing;
    };
  }

  private countSlots(size: KeyedSum, domain: Domain): number {
    if (!this.isIdle) return this.partition.nodeIndex.countSlots(size, domain);
    let slots = 0;
    for (const { schedulable, total, occupied } of domain.nodes) {
      // Even an idle node keeps the pods of other schedulers.
      if (schedulable) slots += slotsIn((type) => (total[type] ?? 0) - (occupied[type] ?? 0), size);
    }
    return slots;
  }
}
