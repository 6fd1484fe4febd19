import { refuseNode } from "../../../constraints/index.js";
import type { Millis } from "../../../core/base/time.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { DevicePlan } from "../../filters/devices/device-plan.js";
import { heldOnNode } from "../../filters/devices/held-devices.js";
import { findQueueRefusal } from "../../filters/devices/queue-rules.js";

/** Writes that take less than this are not reported, which would cost two more for each pod. */
const briefWriteMs = 5000;

/** Whether a placed pod only waits for claim writes that were requested a moment ago. */
export function isWritingClaims(book: ClusterBook, pod: Pod): boolean {
  const plan = book.devices.plans.get(pod);
  if (!plan?.isSent || book.now >= plan.binding.placedAt + briefWriteMs) return false;
  return plan.claims.length > 0 && plan.delay === undefined && pod.facts.claims === undefined;
}

/** What keeps a pod from its devices, whichever nodes there are. */
export function findDeviceDelay(book: ClusterBook, pod: Pod): string | undefined {
  const [needs, plan] = [book.devices.needs.get(pod), book.devices.plans.get(pod)];
  if (needs === undefined) return undefined;
  if (plan === undefined) return needs.problem ?? findQueueRefusal(book, pod, needs);
  if (plan.claims.length === 0 || pod.facts.claims !== undefined) return plan.delay;
  return plan.delay ?? "waiting for its devices, or those of its gang, to be allocated and ready";
}

/** The most telling reason why nodes lack the devices for a pod. */
interface Shortage {
  readonly reason: string;
  readonly nodes: number;
  /** Whether some other node has the devices. */
  readonly isPartial: boolean;
}

interface Finding {
  readonly shortage: Shortage | undefined;
  readonly at: Millis;
}

/** Pending reasons are listed every second, so a large cluster is searched a part at a time. */
const maxNodesPerListing = 10_000;
/** How long a finding is reused for each node that it took to make. */
const reuseMsPerNode = 10;
/** Up to this size, a cluster is searched each time. */
const smallCluster = 100;

const findings = new WeakMap<ClusterBook, ReadonlyMap<string, Finding>>();

/** Returns a function that finds the shortage of a pod, for one listing of pending reasons. */
function shortageFinder(book: ClusterBook, now: Millis): (pod: Pod) => Shortage | undefined {
  const [earlier, current] = [findings.get(book), new Map<string, Finding>()];
  findings.set(book, current);
  const { size } = book.nodes;
  const isExact = book.isOffline || size <= smallCluster;
  let searched = 0;
  return (pod) => {
    const needs = book.devices.needs.get(pod);
    if (needs === undefined) return undefined;
    const key = needs.key + JSON.stringify(pod.facts.constraints);
    let finding = current.get(key) ?? earlier?.get(key);
    const isDue = isExact || !finding || now >= finding.at + size * reuseMsPerNode;
    if (!current.has(key) && isDue && (isExact || searched < maxNodesPerListing)) {
      searched += size;
      finding = { shortage: findShortage(book, pod), at: now };
    }
    if (finding !== undefined) current.set(key, finding);
    return finding?.shortage;
  };
}

/**
 * Returns a function that adds to a pod's pending reason which of its claims lacks devices. The
 * core rules out most nodes by counting, and so knows only the name of a resource.
 */
export function shortageWriter(
  book: ClusterBook,
  now: Millis,
): (pod: Pod, sentence: string) => string {
  const find = shortageFinder(book, now);
  return (pod, sentence) => {
    const shortage = find(pod);
    if (shortage === undefined || sentence.includes(shortage.reason)) return sentence;
    const { reason, nodes, isPartial } = shortage;
    if (!isPartial) return `${sentence}; ${reason}`;
    // A single pod would fit on that other node, so it waits for something else.
    if (!pod.application?.isGang || isNoMatch(reason)) return sentence;
    return `${sentence}; on ${nodes} ${nodes === 1 ? "node" : "nodes"}, ${reason}`;
  };
}

function findShortage(book: ClusterBook, pod: Pod): Shortage | undefined {
  const plan = new DevicePlan(book);
  const counts = new Map<string, number>();
  let isPartial = false;
  for (const { facts } of book.nodes.values()) {
    if (
      !facts ||
      refuseNode(pod.facts.constraints ?? {}, {
        id: facts.name,
        labels: facts.labels,
        taints: facts.taints,
      })
    )
      continue;
    const attempt = plan.tryPods([pod], facts, () => false, heldOnNode(book, facts.name));
    if (typeof attempt === "string") counts.set(attempt, (counts.get(attempt) ?? 0) + 1);
    else isPartial = true;
  }
  const weightOf = ([reason, count]: readonly [string, number]): number =>
    isNoMatch(reason) ? 0 : count;
  const [first] = [...counts].sort((a, b) => weightOf(b) - weightOf(a));
  return first && { reason: first[0], nodes: first[1], isPartial };
}

/** Most clusters have nodes without any such device, and they explain the least. */
function isNoMatch(reason: string): boolean {
  return reason.split("; ").every((part) => part.endsWith("no device matches"));
}
