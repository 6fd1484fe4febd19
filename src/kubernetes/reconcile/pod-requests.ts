import type { Member, Request } from "../../core/contract/input.js";
import {
  deletionTimeTag,
  terminationGraceTag,
} from "../../core/model/application/termination-grace.js";
import { type ClusterBook, groupKeyOf } from "../cache/cluster-book.js";
import { keyOf, type Pod } from "../cache/entries.js";
import type { PlaceholderSlot } from "../cache/submission.js";
import { isAwaitingVictims, wakeWhenVictimsAreOverdue } from "../filters/nominations.js";
import { hasSucceeded, type PodFacts } from "../objects/pods/read-pod.js";
import { coreGroupOf } from "./gangs/core-group.js";
import { isMovable } from "./moves.js";

/** Asks the core for a node, or updates a pending ask. */
export function ask(book: ClusterBook, pod: Pod): Request {
  const { resources: resourceAsk } = pod.facts;
  wakeWhenVictimsAreOverdue(book, pod);
  return { kind: "ask", ...member(book, pod), resourceAsk, tags: tagsOf(pod.facts) };
}

/** Asks for a placeholder whose pod does not exist yet. */
export function placeholderAsk(book: ClusterBook, owner: PodFacts, slot: PlaceholderSlot): Request {
  const { name: allocationKey, taskGroupName, size: resourceAsk } = slot;
  const { applicationID, mayPreempt } = owner;
  return {
    kind: "ask",
    applicationID,
    allocationKey,
    taskGroupName,
    placeholder: true,
    resourceAsk,
    ...priorityOf(book, owner, mayPreempt, false),
  };
}

/** Reports a bound pod as an allocation of its application. */
export function allocation(book: ClusterBook, pod: Pod, nodeID: string): Request {
  const { resources: resourcePerAlloc } = pod.facts;
  return {
    kind: "allocation",
    ...member(book, pod),
    nodeID,
    resourcePerAlloc,
    allocationTags: tagsOf(pod.facts),
  };
}

/** Releases the ask or allocation of a pod, or confirms a release that the core asked for. */
export function release(pod: Pod): Request {
  return {
    kind: "releaseAllocation",
    applicationID: pod.application?.id ?? "",
    allocationKey: keyOf(pod),
    terminationType: pod.releaseType ?? "STOPPED_BY_RM",
    ...(pod.releaseType === null && hasSucceeded(pod.facts) && { succeeded: true }),
  };
}

const foreignTags = { foreign: "default" };

/** Reports a pod that uses a node's resources but is charged to no queue. */
export function foreign({ facts }: Pod, nodeID: string): Request {
  const { uid: allocationKey, resources: resourcePerAlloc } = facts;
  return {
    kind: "allocation",
    applicationID: "",
    allocationKey,
    nodeID,
    resourcePerAlloc,
    allocationTags: foreignTags,
  };
}

/** Releases a foreign allocation. */
export function releaseForeign({ facts: { uid: allocationKey } }: Pod): Request {
  const terminationType = "STOPPED_BY_RM";
  return { kind: "releaseAllocation", applicationID: "", allocationKey, terminationType };
}

function member(book: ClusterBook, pod: Pod): Member {
  const { facts, application } = pod;
  const { isPlaceholder, rank } = facts;
  const gang = application?.submission?.plan?.gang;
  const taskGroupName =
    gang && !isPlaceholder ? coreGroupOf(gang, facts).name : facts.taskGroupName;
  return {
    allocationKey: keyOf(pod),
    applicationID: application?.id ?? "",
    originator: facts.isOriginator,
    ...priorityOf(book, facts, facts.mayPreempt && !isAwaitingVictims(book, pod), isMovable(facts)),
    ...(taskGroupName !== null && { taskGroupName, placeholder: isPlaceholder }),
    ...(rank !== undefined && { rank }),
  };
}

/** The priority class of a PodGroup takes precedence over those of its pods. */
function priorityOf(
  book: ClusterBook,
  pod: PodFacts,
  allowPreemptOther: boolean,
  movable: boolean,
): Pick<Member, "priority" | "preemptionPolicy"> {
  const { priorityClassName = "", mayPreempt = true } = book.podGroups.get(groupKeyOf(pod)) ?? {};
  const isSpared = book.sparedClasses.has(priorityClassName || (pod.priorityClassName ?? ""));
  return {
    priority: book.priorities.get(priorityClassName) ?? pod.priority,
    preemptionPolicy: {
      allowPreemptSelf: !isSpared,
      allowPreemptOther: allowPreemptOther && mayPreempt,
      ...(!movable && { movable }),
    },
  };
}

const defaultGraceSeconds = 30;

/** The creation time keeps the order of the pods across a restart. */
function tagsOf(facts: PodFacts): Readonly<Record<string, string>> {
  const { createdAt, requiredNode, deletionAt, terminationGracePeriodSeconds } = facts;
  const creationTime = String(Math.floor(createdAt / 1000));
  return {
    creationTime,
    [terminationGraceTag]: String(terminationGracePeriodSeconds ?? defaultGraceSeconds),
    ...(deletionAt && { [deletionTimeTag]: String(Math.ceil(deletionAt / 1000)) }),
    ...(requiredNode !== null && { "yunikorn.apache.org/requiredNode": requiredNode }),
  };
}
