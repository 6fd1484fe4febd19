import { ascending, inOrder } from "../../../core/base/order.js";
import type { GangSpec } from "../../../core/model/application/gang.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import type { PlaceholderSlot } from "../../cache/submission.js";
import type { Gang, NestedGroup, Role, TopologyRequest } from "../../objects/declarations/gang.js";
import { jobIndexKey, sizeOfJob } from "../../objects/declarations/kueue.js";
import type { Report } from "../../objects/parsing/read-amounts.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { coreGroupOf } from "./core-group.js";
import type { Minimum } from "./minimum.js";
import { resolveTopology } from "./topology.js";

/**
 * The `gang` field of a submission to the core.
 *
 * @param deferred  if given, the only missing members that count towards the minimum
 */
export function declareGang(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  minimum: Minimum,
  deferred: readonly PlaceholderSlot[] | undefined,
  { refuse, warn }: { readonly refuse: Report; readonly warn: Report },
): GangSpec {
  const withTopology = (request: TopologyRequest | undefined) => {
    const topology = resolveTopology(book, request, refuse, warn);
    return topology && { topology };
  };
  const { disruption = "member", gracePeriodMs } = gang;
  const taskGroups = countGroups(app, gang, minimum, deferred).map((group) => ({
    name: group.name,
    minMember: group.minMember,
    ...(group.parent && { parent: group.parent.name }),
    ...withTopology(group.topology && withSliceSize(group.topology, podsIn(app, gang, group))),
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
function countGroups(
  app: Application,
  gang: Gang,
  { pods, shortfalls }: Minimum,
  deferred: readonly PlaceholderSlot[] | undefined,
): readonly Role[] {
  const groups = new Map<string, Role>();
  const add = (group: NestedGroup, count: number): void => {
    const { topology = group.topology, minMember = 0 } = groups.get(group.name) ?? {};
    groups.set(group.name, { ...group, topology, minMember: minMember + count });
    if (group.parent !== undefined) add(group.parent, 0);
  };
  for (const pod of pods) add(coreGroupOf(gang, pod), 1);
  for (const { group, role, missing, isLeader } of shortfalls) {
    const unseen = { taskGroupName: group.name, isLeader, ...(role && { role: role.name }) };
    const peers = pods.filter(
      (pod) => pod.taskGroupName === group.name && (!role || pod.role === role.name),
    );
    const peer = isLeader ? undefined : peers.at(-1);
    add(coreGroupOf(gang, peer ? { ...peer, isLeader } : unseen), deferred ? 0 : missing);
  }
  for (const { taskGroupName } of deferred ?? [])
    add(groups.get(taskGroupName) ?? { name: taskGroupName }, 1);
  for (const { facts } of app.members) add(coreGroupOf(gang, facts), 0);
  // If successes have used up the minimum, the remaining pods must still keep to the topology.
  const all = [...groups.values()];
  if (
    all.every(({ minMember }) => minMember === 0) &&
    [gang, ...all].some((each) => each.topology)
  ) {
    const live = [...app.members].filter(({ facts }) => !facts.isLeaving && !facts.isGated);
    const member = live.find(({ facts }) => facts.nodeName !== null) ?? live[0];
    if (member !== undefined) add(coreGroupOf(gang, member.facts), 1);
  }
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

function podsIn({ members }: Application, gang: Gang, { name }: NestedGroup): readonly PodFacts[] {
  return [...members]
    .map(({ facts }) => facts)
    .filter((pod) => {
      const group = coreGroupOf(gang, pod);
      return group.name === name || group.parent?.name === name;
    });
}

/** Fills in the default slice size of a JobSet: the most pods that one of its Jobs has. */
export function withSliceSize(
  topology: TopologyRequest,
  pods: readonly PodFacts[],
): TopologyRequest {
  if (topology.segment?.size !== sizeOfJob) return topology;
  const present = pods.filter(({ isLeaving, hasEnded }) => !isLeaving && !hasEnded);
  const jobs = Map.groupBy(present, ({ labels }) => labels[jobIndexKey]);
  const size = Math.max(1, ...[...jobs.values()].map(({ length }) => length));
  return { ...topology, segment: { ...topology.segment, size } };
}
