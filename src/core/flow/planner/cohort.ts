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

/** Asks with a common topology request: a gang, a task group or a segment. Source: B-40. */
export interface Cohort {
  readonly asks: readonly MemberEntry[];
  readonly bounds: readonly SlotBound[];
  /** How many pending asks above the minimum will have to join its required domain. */
  readonly surplus: number;
  /** The nodes of its members that already run. They fix its required domain. Source: B-42. */
  readonly anchors: readonly NodeEntry[];
  readonly required: string | undefined;
  readonly preferred: string | undefined;
  /** Set if its parts are segments. */
  readonly segment: TopologyRequest["segment"];
  /** Cohorts that divide its asks among them; none for a leaf. */
  readonly parts: readonly Cohort[];
}

/** The cohorts of a demand as a tree, with one for each topology scope that has asks. */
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
  // A tree may have thousands of scopes, and a demand in only one of them.
  const scopesWithAsks = new Set<TopologyScope>();
  for (const { shape } of asks) {
    let scope = gangState.scopes.byGroup.get(shape.taskGroupName ?? "");
    for (; scope !== undefined && !scopesWithAsks.has(scope); scope = scope.parent)
      scopesWithAsks.add(scope);
  }
  const expected = withRunning ? expectedBeside(demand) : undefined;
  const membersOf = ({ name }: GangTaskGroup): MemberEntry[] => byGroup.get(name) ?? [];
  const cohortOfGroups = (
    groups: readonly GangTaskGroup[],
    request: TopologyRequest,
    parts?: readonly Cohort[],
  ): Cohort[] => {
    const members: MemberEntry[] = [];
    for (const group of groups) for (const member of membersOf(group)) members.push(member);
    if (!members.some(needsNode)) return [];
    const cohort = cohortWith(members, request, parts ?? segmentsOf(groups, membersOf, request));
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
      ...cohortOfGroups(groups, inheritedFrom(scope)),
      ...children.filter((child) => scopesWithAsks.has(child)).flatMap(cohortOfScope),
    ].sort(
      (a, b) => Number(isConfined(b)) - Number(isConfined(a)) || b.asks.length - a.asks.length,
    );
    const { segment: _, ...whole } = request;
    return cohortOfGroups(groupsWithin(scope), whole, parts);
  };
  // An ask outside the task groups is no member of the gang.
  return cohortOfScope(gangState.scopes.root)[0] ?? cohortWith(asks, {}, []);
}

/**
 * By task group, the nodes that are held for other groups of a subgang's tree. They fix its domains
 * as running members do, or the expected members could not take their places.
 */
function expectedBeside(demand: Demand): ReadonlyMap<string | null, NodeEntry[]> | undefined {
  const { app, asks, subgang } = demand;
  if (subgang === undefined || app.heldPlaces === null) return undefined;
  if (matchHeldPlaces(demand).size > 0 || asks.some(({ claim }) => claim !== null))
    return undefined;
  const places = placesOfMembers(app);
  const byGroup = Map.groupBy(places, ({ shape }) => shape.taskGroupName);
  return new Map([...byGroup].map(([name, own]) => [name, own.flatMap(({ node }) => node ?? [])]));
}

/** The cohort of a demand, less a level that has one part and requires nothing. */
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

/** The domains that satisfy the required level of a cohort, whatever their capacity. */
export function allowedDomains(
  { topologyLevels }: PartitionEntry,
  { required, anchors }: Cohort,
  scope: Domain,
): readonly Domain[] {
  if (required === undefined) return [scope];
  const keys = keysDownTo(topologyLevels, required);
  const anchor = findAnchor(anchors, keys);
  if (anchor === undefined) return scope.domainsAt(keys);
  const domain = scope.findPart(keys, anchor);
  return domain === undefined ? [] : [domain];
}

/** Whether some nodes for the asks of a cohort agree with all the domains that it requires. */
export function keepsDomains(
  partition: PartitionEntry,
  cohort: Cohort,
  nodeOf: ReadonlyMap<MemberEntry, NodeEntry>,
): boolean {
  const { required, anchors, asks, parts } = cohort;
  const keys = required === undefined ? [] : keysDownTo(partition.topologyLevels, required);
  const anchor = findAnchor(anchors, keys);
  const nodes = asks.flatMap((ask) => nodeOf.get(ask) ?? []);
  const model = (anchor ?? nodes[0])?.attributes;
  return (
    nodes.every(({ attributes }) => keys.every((key) => attributes[key] === model?.[key])) &&
    parts.every((part) => keepsDomains(partition, part, nodeOf))
  );
}

/**
 * The node that fixes the required domain. Members that started before the request may be in
 * several domains. Then the one with most of their nodes counts, whatever their order of arrival.
 */
function findAnchor(anchors: readonly NodeEntry[], keys: readonly string[]): NodeEntry | undefined {
  const level = keys.at(-1) ?? "";
  const nodes = anchors.filter(({ attributes }) => attributes[level] !== undefined);
  const model = nodes[0]?.attributes;
  if (nodes.every(({ attributes }) => keys.every((key) => attributes[key] === model?.[key])))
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

/** Surplus members form segments of their own. Where members are missing, ranks show the gaps. */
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
