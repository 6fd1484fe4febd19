import type { Demand } from "../../index/asks/demand.js";
import { needsNodesAtOnce } from "../../index/asks/eligibility.js";
import type { MemberEntry, NodeEntry, PartitionEntry } from "../../index/entries.js";
import { couldHold } from "../../index/nodes/capacity.js";
import { type EmptyCluster, holdsWhenEmpty, NodePool } from "../../index/nodes/node-pool.js";
import { findInfeasibleQuota } from "../../ledger/shortages.js";
import { Transaction, tentatively } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { anyOf, hasHostFilter, nodeFilterOf } from "../member/node-filter.js";
import { Packing } from "./packing.js";
import { conditionsKeyOf, isPlan, planPlacement } from "./plan.js";
import { maxRememberedDemands } from "./tuning.js";

/** Whether it is proven that a demand could not start even on the empty cluster. Source: L-16. */
export function isInfeasible(view: View, demand: Demand): boolean {
  return (
    findInfeasibleQuota(demand) !== undefined ||
    (needsNodesAtOnce(demand) && !fitsEmptyCluster(view, demand))
  );
}

/** False only with a proof. The host's conditions are left out. Source: B-11. */
export function fitsEmptyCluster(view: View, demand: Demand): boolean {
  const { verdicts } = emptyClusterOf(demand.app.partition);
  const known = verdicts.get(demand.key);
  if (known !== undefined) return known;
  const fits =
    demand.bounds.every((bound) => holdsWhenEmpty(demand.app.partition.nodes.values(), bound)) &&
    (isCountable(demand) || mayBePlanned(view, demand));
  if (verdicts.size >= maxRememberedDemands) verdicts.clear();
  verdicts.set(demand.key, fits);
  return fits;
}

/** The nodes that could take a member of a demand if they were empty. */
export function eligibleNodes(view: View, demand: Demand): ReadonlySet<NodeEntry> {
  if (!hasHostFilter(view)) return findEligibleNodes(view, demand);
  view.eligibleNodes ??= new Map();
  const subject = demand.isGang ? demand : demand.first;
  const nodes = view.eligibleNodes.get(subject) ?? findEligibleNodes(view, demand);
  view.eligibleNodes.set(subject, nodes);
  return nodes;
}

/**
 * Forgets the eligible nodes that a start may have changed. For example, a job with affinity to its
 * own members can use any rack until the first of them runs.
 */
export function forgetEligibleNodes(
  { eligibleNodes: known, eligibleUntil }: View,
  placed: readonly MemberEntry[],
): void {
  if (known === undefined || eligibleUntil === undefined) return;
  for (const [outdated, isChangedBy] of eligibleUntil) {
    // A start beside such a member can fill its node, which `acceptingNodes` then takes as empty.
    const matters = (member: MemberEntry): boolean =>
      isChangedBy(member) || [...(member.node?.members ?? [])].some(isChangedBy);
    if (!placed.some(matters)) continue;
    eligibleUntil.delete(outdated);
    for (const [key, nodes] of known) if (nodes === outdated) known.delete(key);
  }
}

function findEligibleNodes(view: View, demand: Demand): ReadonlySet<NodeEntry> {
  const { partition } = demand.app;
  const conditions = conditionsKeyOf(view, demand);
  // The host may change its mind between calls.
  const eligible = (conditions !== "" && view.eligibleNodes) || emptyClusterOf(partition).eligible;
  const sizes = demand.bounds.length === 1 ? demand.first.size.key : demand.key;
  const key = conditions === "" ? sizes : conditions && `${partition.name} ${sizes} ${conditions}`;
  const known = key === undefined ? undefined : eligible.get(key);
  if (known !== undefined) return known;
  const nodes = new Set<NodeEntry>();
  const shapes = new Packing(view, new Transaction(partition)).shapesOf(demand.asks);
  for (const { first } of shapes) for (const node of acceptingNodes(view, first)) nodes.add(node);
  const affine = shapes.flatMap(({ first, hasAffinity }) =>
    hasAffinity ? [nodeFilterOf(view, first)] : [],
  );
  if (affine.length > 0)
    view.eligibleUntil = (view.eligibleUntil ?? new Map()).set(nodes, anyOf(affine));
  if (conditions === "" && eligible.size >= 64) eligible.clear();
  if (key !== undefined) eligible.set(key, nodes);
  return nodes;
}

/** A node that the host refuses only for what runs there, as with a host port, counts too. */
function acceptingNodes(view: View, ask: MemberEntry): NodeEntry[] {
  const { partition } = ask.app;
  const { refuseReservation, ignoresMembers } = nodeFilterOf(view, ask);
  const [accepted, refused]: [NodeEntry[], NodeEntry[]] = [[], []];
  for (const node of partition.nodes.values()) {
    if (node.schedulable && couldHold(node, ask.size))
      (refuseReservation(node) === undefined ? accepted : refused).push(node);
  }
  if (ignoresMembers || refused.every(({ members }) => members.size === 0)) return accepted;
  return tentatively(partition, (transaction) => {
    for (const node of refused)
      for (const member of [...node.members]) transaction.deallocate(member, node);
    const filter = nodeFilterOf(view, ask);
    return [...accepted, ...refused.filter((node) => filter.refuseReservation(node) === undefined)];
  });
}

function emptyClusterOf(partition: PartitionEntry): EmptyCluster<NodeEntry> {
  partition.emptyCluster ??= { nodes: null, verdicts: new Map(), eligible: new Map() };
  return partition.emptyCluster;
}

function isCountable({ bounds, app, asks, remainder }: Demand): boolean {
  return (
    remainder === undefined &&
    bounds.length === 1 &&
    !app.gangState?.topologyKey &&
    asks.every(({ shape }) => shape.requiredNode === null)
  );
}

function mayBePlanned(view: View, demand: Demand): boolean {
  const { partition } = demand.app;
  const empty = emptyClusterOf(partition);
  if (empty.nodes === null) {
    empty.nodes = new NodePool(() => 0);
    const claims = new Set<MemberEntry>();
    for (const node of partition.nodes.values())
      empty.nodes.insert({ ...node, allocated: [], claims, isUnsorted: false });
  }
  const plan = planPlacement(view, new Transaction(partition, empty.nodes), demand, {
    isHypothetical: true,
  });
  return isPlan(plan) || (plan.at === "order" && plan.isExhausted === true);
}

/** Whether other demands could use every node that a demand could. */
export function hasNoNodeOfItsOwn(view: View, demand: Demand, others: readonly Demand[]): boolean {
  if (others.length === 0) return false;
  const nodes = eligibleNodes(view, demand);
  const taken = others.map((other) => eligibleNodes(view, other));
  const { size } = demand.app.partition.nodes;
  if (taken.some((other) => other === nodes || other.size === size)) return true;
  for (const node of nodes) if (!taken.some((other) => other.has(node))) return false;
  return true;
}
