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
import { type Api, ApiError } from "./api.js";
import { timeOf } from "./event.js";

interface Condition {
  readonly status: "True" | "False";
  readonly reason: string;
  readonly message: string;
}

const maxWritesPerCall = 20;
/** The least time between two writes of the same status. */
const rewriteMs = 30_000;

/**
 * Maintains the scheduling condition of native PodGroups. Once true, it stays true, and its message
 * names the latest minimum that was bound.
 */
export class PodGroupStatusWriter {
  /** By group key. */
  private readonly written = new Map<string, Condition & { uid: string | undefined; at: Millis }>();

  constructor(
    private readonly api: Api,
    private readonly onFault: (fault: ApiError) => void,
  ) {}

  /** Writes some of the conditions that are out of date. Call it about once a second. */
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
    const isTransition = last?.status !== condition.status || last.message === "";
    const conditions = [
      {
        type: scheduledConditionOf(apiVersion, isComposite),
        ...condition,
        ...(isTransition && !group.isScheduled && { lastTransitionTime: timeOf(now) }),
      },
    ];
    const path = `/apis/${apiVersion}/namespaces/${namespace}/${plural}/${name}/status`;
    const contentType = "application/strategic-merge-patch+json";
    try {
      await this.api.request(
        "PATCH",
        path,
        { metadata: { uid }, status: { conditions } },
        { contentType },
      );
      this.written.set(key, { ...condition, uid, at: now });
    } catch (fault) {
      if (!(fault instanceof ApiError)) throw fault;
      // The empty message makes it due again later.
      this.written.set(key, { ...condition, message: "", uid, at: now });
      if (fault.status !== 404 && fault.status !== 409) this.onFault(fault);
    }
  }
}

function minimumOf({ gang }: PodGroupFacts): number {
  return gang?.taskGroups[0]?.minMember ?? 1;
}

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
    // The parents may form a cycle.
    if (child === undefined || depth >= maxGroupDepth) return undefined;
    // A child's condition outlives its pods, so it cannot show that a later minimum is bound.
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
