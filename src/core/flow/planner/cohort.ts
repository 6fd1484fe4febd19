import { groupBy } from "../../base/group-by.js";
import { optional } from "../../base/optional.js";
import { boundsOf, type Demand, type SlotBound } from "../../index/asks/demand.js";
import { rankOrder } from "../../index/asks/gang-state.js";
import { isLive } from "../../index/asks/member-status.js";
import type { Domain, MemberEntry, NodeEntry, PartitionEntry } from "../../index/entries.js";
import { keysDownTo } from "../../index/nodes/domain.js";
import type { GangTaskGroup, TopologyRequest } from "../../model/application/gang.js";

/** Asks with a common topology request: a gang, a task group or a segment. Source: B-40. */
export interface Cohort {
  readonly asks: readonly MemberEntry[];
  readonly bounds: readonly SlotBound[];
  /** The nodes of its members that already run. They fix its required domain. Source: B-42. */
  readonly anchors: readonly NodeEntry[];
  readonly required: string | undefined;
  readonly preferred: string | undefined;
  /** Set if its parts are segments. */
  readonly segment: TopologyRequest["segment"];
  /** Cohorts that divide its asks among them; none for a leaf. */
  readonly parts: readonly Cohort[];
}

/**
 * The cohorts of a demand as a tree. Task groups without a request of their own form one cohort, in
 * the declared order, to which the segments of the gang apply.
 */
export function cohortOf({ app, asks }: Demand, withRunning = true): Cohort {
  const { taskGroups = [], topology = {} } = app.submission.gang ?? {};
  if (!app.gangState?.topologyKey) return cohortWith(asks, {}, []);
  const running =
    withRunning && app.gangState.live > 0 ? [...app.members.values()].filter(isLive) : [];
  const all = [...running, ...asks];
  const byGroup = groupBy(all, ({ shape }) => shape.taskGroupName);
  const membersOf = ({ name }: GangTaskGroup): MemberEntry[] =>
    (byGroup.get(name) ?? []).sort(rankOrder);
  const { required: _, ...inherited } = topology;
  const parts: Cohort[] = [];
  const sets = groupBy(taskGroups, (group) => (group.topology === undefined ? null : group));
  for (const [own, groups] of sets) {
    const members = groups.flatMap(membersOf);
    if (!members.some(isPending)) continue;
    const request =
      members.length === all.length && own === null ? topology : { ...inherited, ...own?.topology };
    const cohort = cohortWith(members, request, segmentsOf(groups, membersOf, request));
    if (request === topology) return cohort;
    parts.push(cohort);
  }
  // An ask outside the task groups is no member of the gang.
  if (parts.length === 0) return cohortWith(asks, {}, []);
  parts.sort(
    (a, b) => Number(isConfined(b)) - Number(isConfined(a)) || b.asks.length - a.asks.length,
  );
  return { ...cohortWith(taskGroups.flatMap(membersOf), topology, parts), segment: undefined };
}

/** The domains that satisfy the required level of a cohort, whatever their capacity. */
export function allowedDomains(
  { topologyLevels }: PartitionEntry,
  { required, anchors }: Cohort,
  scope: Domain,
): Domain[] {
  if (required === undefined) return [scope];
  const keys = keysDownTo(topologyLevels, required);
  const anchor = anchors.find(({ attributes }) => attributes[required] !== undefined);
  if (anchor === undefined) return scope.domainsAt(keys);
  const domain = scope.findPart(keys, anchor);
  return domain === undefined ? [] : [domain];
}

function isPending({ status }: MemberEntry): boolean {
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
  const asks = members.filter(isPending);
  const anchors =
    asks.length === members.length ? [] : [...new Set(members.flatMap(({ node }) => node ?? []))];
  return { asks, bounds: boundsOf(asks), anchors, required, preferred, segment, parts };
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
      const at = members.length < minMember ? (member.shape.rank ?? i) : i;
      segmentOf.set(
        member,
        at < minMember
          ? Math.floor((offset + at) / segment.size)
          : `${name} ${Math.floor((at - minMember) / segment.size)}`,
      );
    });
    offset += minMember;
  }
  const request = { required: segment.required, ...optional("preferred", preferred) };
  return [...groupBy(segmentOf.keys(), (member) => segmentOf.get(member)).values()]
    .filter((members) => members.some(isPending))
    .map((members) => cohortWith(members, request, []))
    .sort((a, b) => Number(b.anchors.length > 0) - Number(a.anchors.length > 0));
}
