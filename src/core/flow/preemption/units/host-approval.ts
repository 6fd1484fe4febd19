import type { Demand } from "../../../index/asks/demand.js";
import { totalOf } from "../../../index/asks/demand.js";
import type { MemberEntry, NodeEntry } from "../../../index/entries.js";
import { askedMember } from "../../../index/nodes/sites.js";
import { nodeRow } from "../../../ledger/rows.js";
import { addTo } from "../../../model/resources/amounts.js";
import type { Placement } from "../../planner/packing.js";
import type { VictimSet } from "./victim-set.js";

/**
 * Whether the host's `preemptionPredicate` accepts the chosen victims on a node as enough for an
 * ask. If it does not, the search offers more victims or other ones.
 */
export function hostApproves(victims: VictimSet, ask: MemberEntry, node: NodeEntry): boolean {
  const { host, names } = victims.view;
  if (host.preemptionPredicate === undefined) return true;
  const local = victims
    .chosen()
    .flatMap(({ members }) => members)
    .filter((member) => member.node === node && member.status === "allocated");
  if (local.length === 0) return true;
  const allocated = [...node.allocated];
  addTo(allocated, totalOf(local));
  const last = host.preemptionPredicate(
    askedMember(ask),
    nodeRow(names, { ...node, allocated }),
    local.map(askedMember),
    local.length - 1,
  );
  const isApproved = last !== null && last < local.length;
  if (!isApproved) victims.recordRefusal();
  return isApproved;
}

/**
 * Whether the host's `preemptionPredicate` accepts the victims on every node that loses one,
 * including the other nodes of an evicted gang.
 */
export function hostApprovesAll(
  victims: VictimSet,
  { first }: Demand,
  placements: readonly Placement[],
): boolean {
  if (victims.view.host.preemptionPredicate === undefined) return true;
  const askOn = new Map(placements.map(({ ask, node }) => [node, ask]));
  const nodes = victims
    .chosen()
    .flatMap(({ members }) => members.flatMap(({ node }) => node ?? []));
  return [...new Set(nodes)].every((node) => hostApproves(victims, askOn.get(node) ?? first, node));
}
