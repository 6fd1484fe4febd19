// While a group waits, its scheduling condition is False, with the pending reason of one pod. It
// becomes True once the group's minimum is bound, and then stays True. Its message names the latest
// minimum that was bound, such as "its minimum of 3 is bound". If the minimum is raised to 5, the
// message changes only when five pods are bound. A new leader reads it to tell a growing group from
// one that has lost pods.
//
// The members of a CompositePodGroup are other groups, so its minimum counts scheduled children.

import type { Millis } from "../../core/base/time.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import type { Pod } from "../cache/entries.js";
import { maxGroupDepth } from "../objects/declarations/gang.js";
import { groupKey } from "../objects/declarations/pod-group-spec.js";
import {
  boundMessage,
  type PodGroupFacts,
  scheduledConditionOf,
} from "../objects/declarations/read-pod-group.js";
import type { WaitingPod } from "../reconcile/reports/waiting-pods.js";
import { type Api, ApiError, strategicPatch } from "./api.js";
import { timeOf } from "./event.js";

interface Condition {
  readonly status: "True" | "False";
  readonly reason: string;
  readonly message: string;
}

const maxWritesPerCall = 20;
/** The least time before a False condition gets another message, or a failed write is repeated. */
const rewriteMs = 30_000;

/** Writes the scheduling condition of Kubernetes' own PodGroups and CompositePodGroups. */
export class PodGroupStatusWriter {
  /**
   * By group key: the condition that was last sent, and when. An empty message means that the write
   * has failed. The UID tells the group from a later one of the same name.
   */
  private readonly written = new Map<string, Condition & { uid: string | undefined; at: Millis }>();

  constructor(
    private readonly api: Api,
    private readonly onFault: (fault: ApiError) => void,
  ) {}

  /**
   * Writes some of the conditions that are out of date. Call it about once a second.
   *
   * @param waiting  the pending pods, each with its reason as a sentence
   */
  async update(book: ClusterBook, waiting: readonly WaitingPod[], now: Millis): Promise<void> {
    const reasons = new Map(waiting.map(({ uid, sentence }) => [uid, sentence]));
    for (const [key, { uid }] of this.written) {
      if (book.podGroups.get(key)?.uid !== uid) this.written.delete(key);
    }
    const writes: Promise<void>[] = [];
    for (const [key, group] of book.podGroups) {
      if (group.format !== undefined && group.format !== "composite") continue;
      if (group.reachedMinimum === minimumOf(group)) continue;
      const condition = conditionOf(book, group, reasons);
      if (group.isScheduled && condition?.status !== "True") continue;
      if (condition === undefined || !this.isDue(key, condition, now)) continue;
      writes.push(this.write(key, group, condition, now));
      if (writes.length >= maxWritesPerCall) break;
    }
    await Promise.all(writes);
  }

  private isDue(key: string, { status, message }: Condition, now: Millis): boolean {
    const last = this.written.get(key);
    if (last?.status !== status) return last?.status !== "True";
    // For True, a new message means a new minimum, which is written at once.
    const hasOtherMinimum = status === "True" && last.message !== "";
    return last.message !== message && (hasOtherMinimum || now - last.at >= rewriteMs);
  }

  private async write(
    key: string,
    group: PodGroupFacts,
    condition: Condition,
    now: Millis,
  ): Promise<void> {
    const { apiVersion, namespace, name, uid } = group;
    const last = this.written.get(key);
    const isComposite = group.format === "composite";
    const plural = isComposite ? "compositepodgroups" : "podgroups";
    // A failed write may not have set `lastTransitionTime`, so its retry counts as a transition
    // too.
    const isTransition = last?.status !== condition.status || last.message === "";
    const conditions = [
      {
        type: scheduledConditionOf(apiVersion, isComposite),
        ...condition,
        ...(isTransition && !group.isScheduled && { lastTransitionTime: timeOf(now) }),
      },
    ];
    const path = `/apis/${apiVersion}/namespaces/${namespace}/${plural}/${name}/status`;
    const patch = { metadata: { uid }, status: { conditions } };
    try {
      await this.api.request("PATCH", path, patch, strategicPatch);
      this.written.set(key, { ...condition, uid, at: now });
    } catch (fault) {
      if (!(fault instanceof ApiError)) throw fault;
      this.written.set(key, { ...condition, message: "", uid, at: now });
      // These statuses mean that the group was deleted or created again, which the watch will show.
      if (fault.status !== 404 && fault.status !== 409) this.onFault(fault);
    }
  }
}

/** How many pods or child groups a group needs. One that declares no gang needs 1. */
function minimumOf({ gang }: PodGroupFacts): number {
  return gang?.taskGroups[0]?.minMember ?? 1;
}

/**
 * Derives the condition of a group from its pods or child groups. Undefined if it is below its
 * minimum and none of them has a pending reason.
 *
 * @param reasons  the pending reasons by pod UID
 * @param depth  how many levels the group is below the one whose condition is written
 */
function conditionOf(
  book: ClusterBook,
  group: PodGroupFacts,
  reasons: ReadonlyMap<string, string>,
  depth = 0,
): Condition | undefined {
  const { namespace, name, format } = group;
  const minimum = minimumOf(group);
  const scheduled: Condition = {
    status: "True",
    reason: "Scheduled",
    message: boundMessage(minimum),
  };
  const ofPod = ({ facts }: Pod): Condition | undefined => {
    if (facts.nodeName !== null && !facts.isLeaving) return scheduled;
    const message = reasons.get(facts.uid);
    return message === undefined
      ? undefined
      : { status: "False", reason: "Unschedulable", message };
  };
  const ofChild = (key: string): Condition | undefined => {
    const child = book.podGroups.get(key);
    // The depth is limited because the groups may name each other as parents in a cycle.
    if (child === undefined || depth >= maxGroupDepth) return undefined;
    // A child's condition stays True after its pods are gone. It is trusted only until the parent
    // is True for the first time. When the parent's minimum is raised later, the child's present
    // pods are counted instead.
    return child.isScheduled && !group.isScheduled
      ? scheduled
      : conditionOf(book, child, reasons, depth + 1);
  };
  const key = groupKey(namespace, name, format);
  const members =
    format === "composite"
      ? [...book.childGroups.get(key)].map(ofChild)
      : [...book.podsByGroup.get(key)].map(ofPod);
  const count = members.filter((member) => member?.status === "True").length;
  if (count >= minimum) return scheduled;
  return members.find((member) => member?.status === "False");
}
