// Turns a gang's topology requests into a tree of cohorts, which the planner then places.
//
// A gang and each of its task groups may have a request, and requests nest.
//
// For example, a gang of 8 requires one block, with segments of 4 that each require a rack. Its
// cohort has 8 asks, `required: "block"` and two parts, each with 4 asks and `required: "rack"`. If
// rank 5 later fails, the cohort of the repair has one ask and one part. The nodes of the running
// members are its anchors: they keep the new member in the same block, and in the rack of ranks 4,
// 6 and 7.

import { optional } from "../../base/optional.js";
import { ascending } from "../../base/order.js";
import { boundsOf, type Demand, type SlotBound } from "../../index/asks/demand.js";
import { isLive } from "../../index/asks/member-status.js";
import { rankOrder } from "../../index/asks/rank-order.js";
import type { Domain, MemberEntry, NodeEntry, PartitionEntry } from "../../index/entries.js";
import { keysDownTo } from "../../index/nodes/domain.js";
import { matchHeldPlaces, placesOfMembers } from "../../ledger/held-places.js";
import type { GangTaskGroup, TopologyRequest } from "../../model/application/gang.js";
import { inheritedFrom, type TopologyScope } from "../../model/application/topology-scope.js";

/** Asks with a common topology request. */
export interface Cohort {
  readonly asks: readonly MemberEntry[];
  /** Conditions that any placement must meet, for quick rejection. */
  readonly bounds: readonly SlotBound[];
  /** How many pending asks above the gang's minimum will later have to join its required domain. */
  readonly surplus: number;
  /** The nodes of its members that already run, or are expected. They fix its required domain. */
  readonly anchors: readonly NodeEntry[];
  /** The level at which all its members must share a domain; undefined: none. */
  readonly required: string | undefined;
  /** The level at which its members should span few domains; undefined: none. */
  readonly preferred: string | undefined;
  /** The size and the required level of its segments. Set only if its parts are segments. */
  readonly segment: TopologyRequest["segment"];
  /** The cohorts that divide its asks among them, in the order of placement. May be empty. */
  readonly parts: readonly Cohort[];
}

/**
 * Builds the tree of cohorts for a demand, with one cohort for each topology scope that has asks.
 * Without a topology request, the result is a single cohort that requires nothing.
 *
 * Besides the asks, three kinds of member affect the choice of a domain:
 * - Running members. Their nodes become anchors.
 * - Expected members, such as the retry of a failed pod, for which capacity is held on a node.
 *   Those nodes can become anchors too.
 * - Surplus members: pending asks that will start later, and must then join the same domain.
 *
 * @param withRunning  false to ignore all three kinds, as on an empty cluster
 */
export function cohortOf(demand: Demand, withRunning = true): Cohort {
  const { app, asks, leaving } = demand;
  const { gangState } = app;
  if (gangState?.scopes === undefined) return cohortWith(asks, {}, []);
  const running =
    withRunning && gangState.live > 0
      ? [...app.members.values()].filter((member) => isLive(member) && !leaving?.has(member))
      : [];
  const byGroup = Map.groupBy([...running, ...asks], ({ shape }) => shape.taskGroupName);
  for (const members of byGroup.values()) members.sort(rankOrder);
  // Only the scope of each ask, and the scopes around it, get a cohort: a gang may have thousands
  // of scopes, and asks in only one of them.
  const scopesWithAsks = new Set<TopologyScope>();
  for (const { shape } of asks) {
    let scope = gangState.scopes.byGroup.get(shape.taskGroupName ?? "");
    for (; scope !== undefined && !scopesWithAsks.has(scope); scope = scope.parent)
      scopesWithAsks.add(scope);
  }
  const expected = withRunning ? expectedBeside(demand) : undefined;
  const membersOf = ({ name }: GangTaskGroup): MemberEntry[] => byGroup.get(name) ?? [];
  // Returns a list of the one cohort of some task groups, or an empty list if the groups have no
  // ask. Unless `parts` are given, the cohort's parts are the segments of the request.
  const cohortOfGroups = (
    groups: readonly GangTaskGroup[],
    request: TopologyRequest,
    parts?: readonly Cohort[],
  ): Cohort[] => {
    const members: MemberEntry[] = [];
    for (const group of groups) for (const member of membersOf(group)) members.push(member);
    if (!members.some(needsNode)) return [];
    const cohort = cohortWith(members, request, parts ?? segmentsOf(groups, membersOf, request));
    // Count the surplus. For example, a group has 6 pending asks and starts with 4, which leaves 2.
    // In a tree, `available` gives all 6, so the sum starts at -4.
    const { tree } = gangState;
    const surplus = groups.reduce(
      (sum, { name }) => sum + (tree?.find(name)?.available ?? gangState.pendingSurplusOf(name)),
      tree === undefined ? 0 : -cohort.asks.length,
    );
    const anchors = expected
      ? [...cohort.anchors, ...groups.flatMap(({ name }) => expected.get(name) ?? [])]
      : cohort.anchors;
    return [{ ...cohort, anchors, surplus: withRunning ? Math.max(0, surplus) : 0 }];
  };
  const cohortOfScope = (scope: TopologyScope): Cohort[] => {
    const { groups, children, request } = scope;
    if (children.length === 0) return cohortOfGroups(groups, request);
    const parts = [
      // One part is for the scope's own task groups. It inherits the request without the required
      // level, which the enclosing cohort enforces.
      ...cohortOfGroups(groups, inheritedFrom(scope)),
      ...children.filter((child) => scopesWithAsks.has(child)).flatMap(cohortOfScope),
    ].sort(
      // Confined parts go first, because they have fewer options.
      (a, b) => Number(isConfined(b)) - Number(isConfined(a)) || b.asks.length - a.asks.length,
    );
    // The parts have inherited the request's segments, and divide their own asks into them. So the
    // enclosing cohort gets the request without `segment`.
    const { segment: _, ...whole } = request;
    return cohortOfGroups(groupsWithin(scope), whole, parts);
  };
  // The list is empty if no ask belongs to a task group. Such asks have no topology request, and
  // form one plain cohort.
  return cohortOfScope(gangState.scopes.root)[0] ?? cohortWith(asks, {}, []);
}

/**
 * Returns, by task group, the nodes on which capacity is held for members that are expected back.
 *
 * Suppose that a gang requires one rack, and that its groups start separately, each as a subgang.
 * The members of one group have failed, and places are held in their rack for the retries. If a
 * second group now started in another rack, the retries could no longer use their places. So those
 * nodes fix the domain, as running members do. Returns undefined if this does not apply.
 */
function expectedBeside(demand: Demand): ReadonlyMap<string | null, NodeEntry[]> | undefined {
  const { app, asks, subgang } = demand;
  if (subgang === undefined || app.heldPlaces === null) return undefined;
  // It does not apply if capacity is already set aside for this demand itself: held places that
  // match its asks, or a node that an ask has claimed, for example by preempting there.
  if (matchHeldPlaces(demand).size > 0 || asks.some(({ claim }) => claim !== null))
    return undefined;
  const places = placesOfMembers(app);
  const byGroup = Map.groupBy(places, ({ shape }) => shape.taskGroupName);
  return new Map([...byGroup].map(([name, own]) => [name, own.flatMap(({ node }) => node ?? [])]));
}

/** Returns the cohort of a demand, or its only part if the outer cohort requires no domain. */
export function innermostCohort(demand: Demand): Cohort {
  const whole = cohortOf(demand);
  const [only, other] = whole.parts;
  return whole.required === undefined && only !== undefined && other === undefined ? only : whole;
}

function groupsWithin(scope: TopologyScope, into: GangTaskGroup[] = []): GangTaskGroup[] {
  for (const group of scope.groups) into.push(group);
  for (const child of scope.children) groupsWithin(child, into);
  return into;
}

/**
 * Lists the domains within `scope` that satisfy a cohort's required level, whatever their capacity.
 * That is `scope` itself if nothing is required, and at most one domain if the cohort has anchors.
 */
export function allowedDomains(
  { topologyLevels }: PartitionEntry,
  { required, anchors }: Cohort,
  scope: Domain,
): readonly Domain[] {
  if (required === undefined) return [scope];
  // A domain is identified by its labels at all levels down to its own, such as block and rack.
  const keys = keysDownTo(topologyLevels, required);
  const anchor = findAnchor(anchors, keys);
  if (anchor === undefined) return scope.domainsAt(keys);
  const domain = scope.findPart(keys, anchor);
  return domain === undefined ? [] : [domain];
}

/**
 * Whether an assignment of asks to nodes satisfies the required levels of a cohort and its parts.
 */
export function keepsDomains(
  partition: PartitionEntry,
  cohort: Cohort,
  nodeOf: ReadonlyMap<MemberEntry, NodeEntry>,
): boolean {
  const { required, anchors, asks, parts } = cohort;
  const keys = required === undefined ? [] : keysDownTo(partition.topologyLevels, required);
  const anchor = findAnchor(anchors, keys);
  const nodes = asks.flatMap((ask) => nodeOf.get(ask) ?? []);
  const reference = (anchor ?? nodes[0])?.attributes;
  return (
    nodes.every(({ attributes }) => keys.every((key) => attributes[key] === reference?.[key])) &&
    parts.every((part) => keepsDomains(partition, part, nodeOf))
  );
}

/**
 * Finds an anchor in the domain that further members must join; undefined if no anchor has the
 * label of the last of `keys`. Members that started before the request was made may be in several
 * domains. The domain with most of their nodes then wins, and in a tie the one with the lowest node
 * id.
 */
function findAnchor(anchors: readonly NodeEntry[], keys: readonly string[]): NodeEntry | undefined {
  const level = keys.at(-1) ?? "";
  const nodes = anchors.filter(({ attributes }) => attributes[level] !== undefined);
  // Usually all anchors are in one domain, and any of them will do.
  const reference = nodes[0]?.attributes;
  if (nodes.every(({ attributes }) => keys.every((key) => attributes[key] === reference?.[key])))
    return nodes[0];
  const byDomain = Map.groupBy(
    [...new Set(nodes)].sort(ascending(({ id }) => id)),
    ({ attributes }) => JSON.stringify(keys.map((key) => attributes[key])),
  );
  return [...byDomain.values()].reduce((a, b) => (b.length > a.length ? b : a))[0];
}

function needsNode({ status }: MemberEntry): boolean {
  return status !== "allocated";
}

function isConfined({ required, segment }: Cohort): boolean {
  return required !== undefined || segment !== undefined;
}

function cohortWith(
  members: readonly MemberEntry[],
  { required, preferred, segment }: TopologyRequest,
  parts: readonly Cohort[],
): Cohort {
  const asks = members.filter(needsNode);
  const nodes = new Set<NodeEntry>();
  if (asks.length < members.length) for (const { node } of members) if (node) nodes.add(node);
  const anchors = [...nodes];
  return { asks, bounds: boundsOf(asks), surplus: 0, anchors, required, preferred, segment, parts };
}

/**
 * Divides the members of some task groups into segments, and returns a cohort for each segment that
 * has an ask; none if the request has no segments.
 *
 * For example, segments of 4 divide 1 leader and 11 workers, of which 7 are the minimum:
 * - The minimums of all groups are numbered in one run. The leader and workers 0 to 2 form segment
 *   0, and workers 3 to 6 form segment 1.
 * - A group's members above its minimum form segments of their own. Workers 7 to 10 form the
 *   segment "workers 0".
 *
 * Segments with running members come first, because they have no choice of domain.
 *
 * @param membersOf  the running and pending members of a group, in rank order
 */
function segmentsOf(
  groups: readonly GangTaskGroup[],
  membersOf: (group: GangTaskGroup) => readonly MemberEntry[],
  { segment, preferred }: TopologyRequest,
): Cohort[] {
  if (segment === undefined) return [];
  const segmentOf = new Map<MemberEntry, number | string>();
  let offset = 0;
  for (const group of groups) {
    const members = membersOf(group);
    const { name, minMember } = group;
    members.forEach((member, i) => {
      // A member's position in its group is normally its index. But if rank 2 of four is missing,
      // rank 3 would slip to position 2, and perhaps into the wrong segment. So while the group has
      // fewer members than its minimum, the rank is the position.
      const position = members.length < minMember ? (member.shape.rank ?? i) : i;
      segmentOf.set(
        member,
        position < minMember
          ? Math.floor((offset + position) / segment.size)
          : `${name} ${Math.floor((position - minMember) / segment.size)}`,
      );
    });
    offset += minMember;
  }
  const request = { required: segment.required, ...optional("preferred", preferred) };
  return [...Map.groupBy(segmentOf.keys(), (member) => segmentOf.get(member)).values()]
    .filter((members) => members.some(needsNode))
    .map((members) => cohortWith(members, request, []))
    .sort((a, b) => Number(b.anchors.length > 0) - Number(a.anchors.length > 0));
}
