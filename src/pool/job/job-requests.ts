// This file translates a pool's job into requests for the scheduler. Its functions only build the
// requests; the caller sends them.
//
// The ask and the allocation of an attempt share a key, `<rank>.<round>.<attempt in the round>`.
// The *round* increases when the whole job restarts, and the last number when only the member does.
// For example, rank 2 starts as `2.1.1`. Its second attempt is `2.1.2` if it restarts alone, and
// `2.2.1` if the whole job restarts.

import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type {
  AddApplication,
  AllocationAsk,
  PlacedAllocation,
  ReleaseAllocation,
  ReleaseAsk,
  RemoveApplication,
} from "../../core/contract/input.js";
import type { Allocation, TerminationType } from "../../core/model/application/allocation.js";
import type { PreemptionPolicy } from "../../core/model/application/ask.js";
import type { TopologyRequest } from "../../core/model/application/gang.js";
import {
  partsTag,
  serviceTag,
  terminationGraceTag,
} from "../../core/model/application/tag-names.js";
import { defaultTerminationGraceMs } from "../../core/model/application/termination-grace.js";
import { partTypesOf } from "../machines/device-parts.js";
import { selectorTag } from "../machines/selector.js";
import type { JobSpec } from "./job-spec.js";
import { taskGroupOf, taskGroupsOf, totalOf } from "./task-groups.js";

const preemptible: PreemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
/** The member may be preempted, but not just to move it to another machine. */
const immovable: PreemptionPolicy = { ...preemptible, movable: false };
const neverPreempted: PreemptionPolicy = {
  allowPreemptSelf: false,
  allowPreemptOther: true,
  neverPreempt: true,
};

/** The keys of all members' first attempts in a round, by rank. */
export function firstKeys({ members }: JobSpec, round: number): string[] {
  const keys: string[] = [];
  for (let index = 0; index < members; index++) keys.push(`${index}.${round}.1`);
  return keys;
}

/** The key of the same member's next attempt. No two attempts share a key. */
export function nextKey(key: string): string {
  const dot = key.lastIndexOf(".") + 1;
  return `${key.slice(0, dot)}${Number(key.slice(dot)) + 1}`;
}

/** The rank of the member in a key, from 0. */
export function indexOf(key: string): number {
  return Number.parseInt(key, 10);
}

/** The round in a key, from 1. */
export function roundOf(key: string): number {
  return Number(key.split(".")[1]);
}

/** The number of the attempt in a key, from 1. Both `2.1.2` and `2.2.1` are second attempts. */
export function attemptOf(key: string): number {
  const dot = key.lastIndexOf(".");
  return Number(key.slice(key.indexOf(".") + 1, dot)) + Number(key.slice(dot + 1)) - 1;
}

/**
 * The request that adds a job's application. For a gang, it declares how many members of each task
 * group must start together.
 *
 * @param remaining  the keys of the members that have not succeeded yet. Default: all members
 */
export function addApplication(spec: JobSpec, remaining?: readonly string[]): AddApplication {
  const { id, queue, user, groups, sortKey = spec.submittedAt } = spec;
  const request: AddApplication = {
    kind: "addApplication",
    applicationID: id,
    queueName: queue,
    ugi: groups.length === 0 ? { user } : { user, groups },
    sortKey,
    // A job that is added again keeps its age. `sortKey` is the time of its first submission,
    // adjusted so that it increases from job to job even if the clock is set back.
    submittedAt: Math.floor(sortKey),
    ...optional("runTimeLimitMs", spec.runTimeLimitMs),
    ...optional("tags", withPartsTag(spec, spec.service && { [serviceTag]: "true" })),
  };
  if (!spec.gang) return request;
  const all = taskGroupsOf(spec);
  const isWhole = remaining === undefined || remaining.length === spec.members;
  // Members that have succeeded do not run again, so `left` counts only the remaining ones of each
  // group.
  const names = isWhole ? undefined : remaining.map((key) => taskGroupOf(spec, indexOf(key)).name);
  const left = all.map((group) => ({
    ...group,
    members: names?.filter((name) => name === group.name).length ?? group.members,
  }));
  const topologyOf = ({ topology }: Pick<JobSpec, "topology">): object | undefined =>
    optional("topology", topology && (isWhole ? topology : withoutSegments(topology)));
  return {
    ...request,
    // The gang's total size. Despite the field's name, it reserves nothing here, and only lets the
    // scheduler reject a gang above the maximum of its queue.
    placeholderAsk: totalOf({ ...spec, taskGroups: left }),
    gang: {
      taskGroups: left.map((group) => ({
        name: group.name,
        minMember: group.members,
        ...topologyOf(group),
      })),
      // A job that restarts whole is also preempted whole.
      disruption: spec.restart === "all" ? "gang" : "member",
      ...topologyOf(spec),
    },
  };
}

function withPartsTag(spec: JobSpec, tags: AllocationAsk["tags"]): AllocationAsk["tags"] {
  const hasParts = taskGroupsOf(spec).some(({ each }) => partTypesOf(each).length > 0);
  return hasParts ? { ...tags, [partsTag]: "true" } : tags;
}

/**
 * The topology request for the rest of a gang. The rest need not divide into segments, so their
 * level becomes a preference, unless the request has its own.
 */
function withoutSegments({ segment, ...levels }: TopologyRequest): TopologyRequest {
  return { ...optional("preferred", segment?.required), ...levels };
}

/**
 * The request for one attempt of a member.
 *
 * @param extra  tags for the pool's node filter, such as the machines to avoid
 * @param gracePeriodMs  how long the member may take to stop. It is sent only if it exceeds what
 *   the scheduler assumes by default
 */
export function ask(
  spec: JobSpec,
  key: string,
  extra?: AllocationAsk["tags"],
  gracePeriodMs: Millis = 0,
): AllocationAsk {
  let tags = spec.selector ? { ...extra, [selectorTag]: JSON.stringify(spec.selector) } : extra;
  if (gracePeriodMs > defaultTerminationGraceMs) tags = { ...tags, ...graceTag(gracePeriodMs) };
  const group = taskGroupOf(spec, indexOf(key));
  // The scheduler needs the rank within the task group for a topology. A gang's retry also needs
  // it, to find the place that is held for this member.
  const needsRank = spec.topology ?? group.topology ?? (spec.gang && spec.retries > 0);
  return {
    kind: "ask",
    applicationID: spec.id,
    allocationKey: key,
    resourceAsk: group.each,
    priority: spec.priority,
    preemptionPolicy: preemptionPolicyOf(spec),
    ...(spec.gang && { taskGroupName: group.name }),
    ...(needsRank && { rank: indexOf(key) - group.firstRank }),
    ...optional("tags", withPartsTag(spec, tags)),
    ...optional("flavors", group.flavors ?? spec.flavors),
  };
}

function preemptionPolicyOf(spec: JobSpec): PreemptionPolicy {
  if (!spec.evictable) return neverPreempted;
  // These members are no gang, but restart together. The scheduler would move one of them alone,
  // and the rest would restart without a place.
  const restartsOthers = !spec.gang && spec.restart === "all" && spec.members > 1;
  return spec.movable && !restartsOthers ? preemptible : immovable;
}

/**
 * The tag that tells the scheduler, in seconds, how long to wait for a preempted member to stop. An
 * unlimited grace period is sent as two hours.
 */
function graceTag(ms: Millis): AllocationAsk["tags"] {
  return { [terminationGraceTag]: String(Number.isFinite(ms) ? Math.ceil(ms / 1000) : 7200) };
}

/** The request that reports a member which is already running on a node. */
export function existingAllocation(
  spec: JobSpec,
  { key, nodeID, placedAt }: Allocation,
): PlacedAllocation {
  const { resourceAsk, ...member } = ask(spec, key);
  const tags = optional("allocationTags", withPartsTag(spec, undefined));
  return {
    ...member,
    kind: "allocation",
    nodeID,
    placedAt,
    resourcePerAlloc: resourceAsk,
    ...tags,
  };
}

/**
 * The request that releases an allocation, or confirms a release that the scheduler has asked for.
 *
 * @param terminationType  by default, the pool (the "resource manager") has ended the member itself
 * @param succeeded  the member has finished its work, so its gang needs one member fewer
 */
export function release(
  { id: applicationID }: Pick<JobSpec, "id">,
  allocationKey: string,
  terminationType: TerminationType = "STOPPED_BY_RM",
  succeeded = false,
): ReleaseAllocation {
  return { kind: "releaseAllocation", applicationID, allocationKey, terminationType, succeeded };
}

/** Releases an allocation, and has its capacity held for the member's next attempt. */
export function releaseForRetry(spec: JobSpec, key: string): ReleaseAllocation {
  return { ...release(spec, key), replacementExpected: true };
}

/** Withdraws one pending ask, or all of them. */
export function withdraw({ id }: JobSpec, key?: string): ReleaseAsk {
  return {
    kind: "releaseAsk",
    applicationID: id,
    terminationType: "STOPPED_BY_RM",
    ...optional("allocationKey", key),
  };
}

/** Removes a job's application with all its asks and allocations. */
export function remove({ id }: JobSpec): RemoveApplication {
  return { kind: "removeApplication", applicationID: id };
}
