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
import { serviceTag, terminationGraceTag } from "../../core/model/application/tag-names.js";
import { defaultTerminationGraceMs } from "../../core/model/application/termination-grace.js";
import { selectorTag } from "../machines/selector.js";
import type { JobSpec } from "./job-spec.js";
import { combineAmounts, taskGroupOf, taskGroupsOf } from "./task-groups.js";

const preemptible: PreemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
const immovable: PreemptionPolicy = { ...preemptible, movable: false };
const neverPreempted: PreemptionPolicy = {
  allowPreemptSelf: false,
  allowPreemptOther: true,
  neverPreempt: true,
};

/** The allocation keys of a round's first attempts: `<index>.<round>.<attempt in the round>`. */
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

/** The member's index, from 0. */
export function indexOf(key: string): number {
  return Number.parseInt(key, 10);
}

/** How often the whole job had been submitted, from 1. */
export function roundOf(key: string): number {
  return Number(key.split(".")[1]);
}

/** The member's attempt, from 1. */
export function attemptOf(key: string): number {
  const dot = key.lastIndexOf(".");
  return Number(key.slice(key.indexOf(".") + 1, dot)) + Number(key.slice(dot + 1)) - 1;
}

/**
 * Registers a job.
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
    // A requeued job keeps its age. Unlike the clock, the key never goes back.
    submittedAt: Math.floor(sortKey),
    ...optional("runTimeLimitMs", spec.runTimeLimitMs),
    ...(spec.service && { tags: { [serviceTag]: "true" } }),
  };
  if (!spec.gang) return request;
  const all = taskGroupsOf(spec);
  const isWhole = remaining === undefined || remaining.length === spec.members;
  const names = isWhole ? undefined : remaining.map((key) => taskGroupOf(spec, indexOf(key)).name);
  const left = all.map((group) => ({
    ...group,
    members: names?.filter((name) => name === group.name).length ?? group.members,
  }));
  const topologyOf = ({ topology }: Pick<JobSpec, "topology">): object | undefined =>
    optional("topology", topology && (isWhole ? topology : withoutSegments(topology)));
  return {
    ...request,
    // With `gang`, this only lets the scheduler reject a gang above the maximum of its queue.
    placeholderAsk: combineAmounts(left, (total, amount, members) => total + amount * members),
    gang: {
      taskGroups: left.map((group) => ({
        name: group.name,
        minMember: group.members,
        ...topologyOf(group),
      })),
      disruption: spec.restart === "all" ? "gang" : "member",
      ...topologyOf(spec),
    },
  };
}

/** The rest of a gang need not divide into segments, so their level becomes a preference. */
function withoutSegments({ segment, ...levels }: TopologyRequest): TopologyRequest {
  return { ...optional("preferred", segment?.required), ...levels };
}

/** Asks for one attempt of a member. */
export function ask(
  spec: JobSpec,
  key: string,
  extra?: AllocationAsk["tags"],
  gracePeriodMs: Millis = 0,
): AllocationAsk {
  let tags = spec.selector ? { ...extra, [selectorTag]: JSON.stringify(spec.selector) } : extra;
  if (gracePeriodMs > defaultTerminationGraceMs) tags = { ...tags, ...graceTag(gracePeriodMs) };
  const group = taskGroupOf(spec, indexOf(key));
  // By its rank, a retry finds the place that is held for it among those of its gang.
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
    ...(tags && { tags }),
    ...optional("flavors", group.flavors ?? spec.flavors),
  };
}

function preemptionPolicyOf({
  evictable,
  movable,
  gang,
  restart,
  members,
}: JobSpec): PreemptionPolicy {
  if (!evictable) return neverPreempted;
  // The scheduler would move one such member alone, and the others would restart without a place.
  const restartsOthers = !gang && restart === "all" && members > 1;
  return movable && !restartsOthers ? preemptible : immovable;
}

/** Without a limit on the grace period, a preemptor waits two hours for a victim. */
function graceTag(ms: Millis): AllocationAsk["tags"] {
  return { [terminationGraceTag]: String(Number.isFinite(ms) ? Math.ceil(ms / 1000) : 7200) };
}

/** Reports a member that is already running. */
export function existingAllocation(
  spec: JobSpec,
  { key, nodeID, placedAt }: Allocation,
): PlacedAllocation {
  const { resourceAsk, ...member } = ask(spec, key);
  return { ...member, kind: "allocation", nodeID, placedAt, resourcePerAlloc: resourceAsk };
}

/** Releases an allocation, or confirms a release that the scheduler requested. */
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
