import { ascending, inOrder } from "../../../core/base/order.js";
import type { GangSpec } from "../../../core/model/application/gang.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import type { Gang, NestedGroup, Role, TopologyRequest } from "../../objects/declarations/gang.js";
import { jobIndexKey, sizeOfJob } from "../../objects/declarations/kueue.js";
import type { Report } from "../../objects/parsing/read-amounts.js";
import { coreGroupOf, roleNameOf } from "./core-group.js";
import type { Minimum } from "./minimum.js";
import { resolveTopology } from "./topology.js";

/** The `gang` field of a submission to the core. */
export function declareGang(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  minimum: Minimum,
  { refuse, warn }: { readonly refuse: Report; readonly warn: Report },
): GangSpec {
  const withTopology = (request: TopologyRequest | undefined) => {
    const topology = resolveTopology(book, request, refuse, warn);
    return topology && { topology };
  };
  const { disruption = "member", gracePeriodMs } = gang;
  const taskGroups = countGroups(app, gang, minimum).map((group) => ({
    name: group.name,
    minMember: group.minMember,
    ...(group.parent && { parent: group.parent.name }),
    ...withTopology(withSliceSize(app, gang, group)),
  }));
  return {
    taskGroups,
    disruption,
    ...(gracePeriodMs && { gracePeriodMs }),
    // Members that have succeeded can leave any number behind.
    ...(taskGroups.some(({ topology }) => topology?.segment) && { allowPartialSegments: true }),
    ...withTopology(gang.topology),
  };
}

/** The core's task groups with their minimums: parents first, then by name. */
function countGroups(app: Application, gang: Gang, { pods, shortfalls }: Minimum): readonly Role[] {
  const groups = new Map<string, Role>();
  const add = (group: NestedGroup, count: number): void => {
    const { topology = group.topology, minMember = 0 } = groups.get(group.name) ?? {};
    groups.set(group.name, { ...group, topology, minMember: minMember + count });
    if (group.parent !== undefined) add(group.parent, 0);
  };
  for (const pod of pods) add(coreGroupOf(gang, pod), 1);
  for (const { group, role, missing } of shortfalls) {
    const unseen = { taskGroupName: group.name, ...(role && { role: role.name }) };
    const peers = pods.filter(
      (pod) => pod.taskGroupName === group.name && (!role || roleNameOf(pod) === role.name),
    );
    add(coreGroupOf(gang, peers.at(-1) ?? unseen), missing);
  }
  for (const { facts } of app.members) add(coreGroupOf(gang, facts), 0);
  // The first pods of a role may come after the start, and must find its topology request.
  for (const { name: taskGroupName, roles = [] } of gang.taskGroups) {
    for (const { name: role } of roles) add(coreGroupOf(gang, { taskGroupName, role }), 0);
  }
  return [...groups.values()].sort(
    inOrder(
      ascending(depthOf),
      ascending(({ name }) => name),
    ),
  );
}

function depthOf({ parent }: NestedGroup): number {
  return parent === undefined ? 0 : 1 + depthOf(parent);
}

/** Fills in the default slice size of a JobSet. */
function withSliceSize(
  { members }: Application,
  gang: Gang,
  { name, topology }: NestedGroup,
): TopologyRequest | undefined {
  if (topology?.segment?.size !== sizeOfJob) return topology;
  const sizes = new Map<string | undefined, number>();
  for (const { facts } of members) {
    const group = coreGroupOf(gang, facts);
    if (facts.isLeaving || (group.name !== name && group.parent?.name !== name)) continue;
    const job = facts.labels[jobIndexKey];
    sizes.set(job, (sizes.get(job) ?? 0) + 1);
  }
  return { ...topology, segment: { ...topology.segment, size: Math.max(1, ...sizes.values()) } };
}
