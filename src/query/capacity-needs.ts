// This file tells a shim which nodes to request from an autoscaler, and which to keep.
//
// - An application needs new nodes for each demand that only the size of the cluster keeps from
//   starting.
// - An application needs to keep the nodes of its held places.
//
// For example, a gang of four must run in one zone. It has lost a member, and has another pending.
// Its `demands` have the pending ask with the zone of the running members, and its `places` have
// the place of the lost member.

import type { HostCallbacks } from "../core/contract/host.js";
import { nodeFilterOf } from "../core/flow/member/node-filter.js";
import { allowedDomains, type Cohort, cohortOf } from "../core/flow/planner/cohort.js";
import type { Demand } from "../core/index/asks/demand.js";
import type { ApplicationEntry, MemberEntry } from "../core/index/entries.js";
import { couldHold } from "../core/index/nodes/capacity.js";
import { keysDownTo } from "../core/index/nodes/domain.js";
import { slotsOn } from "../core/index/nodes/node-pool.js";
import { headroomAt } from "../core/index/queues/headroom.js";
import { heldPlacesOf, placesFor } from "../core/ledger/held-places.js";
import type { View } from "../core/ledger/view.js";
import type { Node } from "../core/model/node/node.js";
import { recoveryPath } from "../core/model/queue/tree.js";
import { sumOf } from "../core/model/resources/amounts.js";
import { excessOf, type Resources } from "../core/model/resources/resources.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";
import { type IsWithdrawn, outstandingDemands } from "./outstanding.js";

/** The most demands of one application for which nodes are requested at a time. */
const maxDemands = 100;

/** What a shim wants to know about one application of the first partition. */
export interface CapacityQuestion {
  readonly applicationID: string;
  /** Whether to list the demands that need new nodes. */
  readonly wantsNodes: boolean;
  /** The keys of its placeholders without a pod. They are listed in `places`, like held places. */
  readonly virtualKeys: readonly string[];
  /** The keys of the members to describe in `placed`. */
  readonly placedKeys: readonly string[];
}

/** The capacity that one application needs to get or to keep. */
export interface CapacityNeeds {
  /** Empty unless the question has `wantsNodes`. */
  readonly demands: readonly NodeDemand[];
  /** Whether it has any held place, even one that `places` omits. */
  readonly holdsPlaces: boolean;
  /**
   * Its held places and virtual placeholders that have a node, and are within its quotas.
   * `isTakenByDemand` is true if one of `demands` may use the place, so that the shim can avoid
   * requesting the same capacity twice.
   */
  readonly places: readonly (SizedMember & { readonly isTakenByDemand: boolean })[];
  /** Unknown keys in `placedKeys` are skipped. */
  readonly placed: readonly SizedMember[];
}

/** An ask, an allocation or a held place, with the capacity that it takes. */
export interface SizedMember {
  readonly applicationID: string;
  readonly key: string;
  /** Empty if it has no task group. */
  readonly taskGroupName: string;
  readonly resources: Resources;
  /** The flavor whose quota it takes; undefined if it has none. */
  readonly flavor: string | undefined;
  /** The attributes of its node; empty if it has none. */
  readonly nodeAttributes: Node["attributes"];
}

/** Pending asks that would start together if the cluster had more nodes. */
export interface NodeDemand {
  /** The full path of the application's queue. */
  readonly queue: string;
  /** The flavor whose quota has admitted the asks. */
  readonly flavor: string | undefined;
  /** In a group tree, the group that the asks satisfy; otherwise empty. */
  readonly subgang: string;
  /** All the asks, divided by their topology requests. */
  readonly group: DomainGroup;
  readonly first: SizedMember;
  /** The part of the gang's `minResources` that has no asks yet; undefined if there is none. */
  readonly remainder: Resources | undefined;
  /** The attributes of each node that has windows and refuses the first ask. */
  readonly closedNodes: readonly Node["attributes"][];
  /** The ID of the node of each held place that the asks may use. */
  readonly heldNodeIDs: readonly string[];
}

/** Asks with a common topology request: those of a gang, of a task group, or of a segment. */
export interface DomainGroup {
  /**
   * An ask is the same object here, in `parts` and in its demand's `first`, so it can be compared
   * by identity.
   */
  readonly asks: readonly SizedMember[];
  /** The topology levels on which their nodes must agree, outermost first. */
  readonly levels: readonly string[];
  /**
   * The attributes of a node in the domain that running members have fixed; undefined if no member
   * has fixed one.
   */
  readonly anchor: Node["attributes"] | undefined;
  /** The groups that divide its asks among them; none for an innermost group. */
  readonly parts: readonly DomainGroup[];
}

/**
 * Finds the capacity that each application in `questions` needs, by its ID. An application that the
 * core does not know is omitted. Call it only after a response of `advance` in which `more` is
 * false, because asks that the core has yet to try would be taken to need nodes.
 *
 * @param isWithdrawn  tells for which applications the shim has stopped requesting nodes
 * @param host  the same callbacks as for `advance`
 */
export function capacityNeeds(
  state: SchedulerState,
  questions: readonly CapacityQuestion[],
  isWithdrawn: IsWithdrawn,
  host: HostCallbacks,
): ReadonlyMap<string, CapacityNeeds> {
  return lookInto(state, host, (view) => {
    const needs = new Map<string, CapacityNeeds>();
    const [partition] = view.partitions;
    if (partition === undefined) return needs;
    // Applications share quotas, so the demands of all are evaluated together, whichever are asked
    // about.
    const demandsByApp = Map.groupBy(
      outstandingDemands(view, partition, isWithdrawn),
      ({ app }) => app,
    );
    for (const { applicationID, wantsNodes, virtualKeys, placedKeys } of questions) {
      const app = partition.applications.get(applicationID);
      if (app === undefined) continue;
      const demands = wantsNodes ? selectDemands(demandsByApp.get(app) ?? []) : [];
      const takenPlaces = new Set(demands.flatMap(placesFor));
      needs.set(applicationID, {
        demands: demands.map((demand) => describeDemand(view, demand)),
        holdsPlaces: app.heldPlaces !== null,
        places: [...heldPlacesOf(app), ...findMembers(app, virtualKeys)]
          .filter((place) => place.node && isWithinQuota(place))
          .map((place) => ({ ...describeMember(place), isTakenByDemand: takenPlaces.has(place) })),
        placed: findMembers(app, placedKeys).map(describeMember),
      });
    }
    return needs;
  });
}

/**
 * For each node of the first partition: how many members with these resources fit in its free
 * capacity, and whether it could hold one if it had only its foreign allocations.
 */
export function slotsByNode(
  state: SchedulerState,
  resources: Resources,
  host: HostCallbacks,
): readonly { readonly id: string; readonly slots: number; readonly isLargeEnough: boolean }[] {
  return lookInto(state, host, ({ names, partitions }) => {
    const size = names.sizeOf(resources);
    return [...(partitions[0]?.nodes.values() ?? [])].map((node) => ({
      id: node.id,
      slots: slotsOn(node, size),
      isLargeEnough: couldHold(node, size),
    }));
  });
}

/**
 * Selects those demands of one application for which the shim should request nodes.
 *
 * - A gang without a running member gets nodes only for its first demand, because that start fixes
 *   the domains of the rest. A gang that runs gets nodes for up to `maxDemands` of its groups.
 * - Single asks need a request only if their gang has a topology request, so that the new nodes are
 *   in its domains.
 */
function selectDemands(demands: readonly Demand[]): readonly Demand[] {
  const { live = 0, topologyKey } = demands[0]?.app.gangState ?? {};
  const gangDemands = demands.filter(({ isGang }) => isGang);
  if (gangDemands.length > 0) return gangDemands.slice(0, live > 0 ? maxDemands : 1);
  return topologyKey ? demands.slice(0, maxDemands) : [];
}

function describeDemand(view: View, demand: Demand): NodeDemand {
  const { partition, submission } = demand.app;
  const members = new Map<MemberEntry, SizedMember>();
  const describeAsk = (ask: MemberEntry) =>
    members.getOrInsertComputed(ask, () => describeMember(ask));
  // Any node of the one allowed domain has the attributes that identify it, so the first is taken.
  const describeGroup = (cohort: Cohort): DomainGroup => ({
    asks: cohort.asks.map(describeAsk),
    levels: cohort.required ? keysDownTo(partition.topologyLevels, cohort.required) : [],
    anchor:
      cohort.anchors.length === 0
        ? undefined
        : allowedDomains(partition, cohort, partition.nodeIndex.everywhere)[0]?.nodes[0]
            ?.attributes,
    parts: cohort.parts.map(describeGroup),
  });
  const { refuse } = nodeFilterOf(view, demand.first);
  const asked = demand.asks.map(({ size }) => size.resources);
  return {
    queue: submission.queue,
    flavor: demand.flavor,
    subgang: demand.subgang?.name ?? "",
    group: describeGroup(cohortOf(demand)),
    first: describeAsk(demand.first),
    remainder: demand.remainder && excessOf(submission.gang?.minResources ?? {}, sumOf(asked)),
    closedNodes: [...partition.nodes.values()]
      .filter((node) => node.windows && refuse(node))
      .map(({ attributes }) => attributes),
    heldNodeIDs: placesFor(demand).flatMap(({ node }) => node?.id ?? []),
  };
}

function describeMember({ app, shape, size, node }: MemberEntry): SizedMember {
  return {
    applicationID: app.submission.id,
    key: shape.key,
    taskGroupName: shape.taskGroupName ?? "",
    resources: size.resources,
    flavor: size.flavor,
    nodeAttributes: node?.attributes ?? {},
  };
}

function findMembers({ members }: ApplicationEntry, keys: readonly string[]): MemberEntry[] {
  return keys.flatMap((key) => members.get(key) ?? []);
}

/**
 * Whether the application of a place is within its queue, user and group quotas, in the resources
 * of that place. A pod that was already bound when the core learned of it has passed no quota
 * check, and may still leave a held place.
 */
function isWithinQuota({ app, size }: MemberEntry): boolean {
  // No nodes are kept for work that no placement rule accepts.
  if (app.queue.path === recoveryPath) return false;
  // The maximum of the root is only the size of the cluster, and so is no quota.
  const quotas = app.scopes.filter(({ max, isCluster }) => max !== null && !isCluster);
  return quotas.every((scope) => size.types.every((type) => headroomAt(scope, type) >= 0));
}
