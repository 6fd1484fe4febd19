import { refusePorts } from "../../constraints/host-ports.js";
import { amountOf, type Resources, typesIn } from "../../core/model/resources/resources.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import type { Pod } from "../cache/entries.js";
import { isBinding } from "../cache/pod-state.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { refuseAttachments } from "./attach-limits.js";

/**
 * Whether a pod that was placed a while ago still fits its node. Other schedulers do not see a
 * placement, and may have used the resources, host ports or volumes meanwhile.
 */
export function stillFits(book: ClusterBook, pod: Pod, nodeName: string): boolean {
  const { facts } = pod;
  const allocatable = book.nodes.get(nodeName)?.facts?.allocatable;
  if (allocatable === undefined || isClaimTaken(book, pod)) return false;
  const neighbours = neighboursOf(book, pod, nodeName);
  // Pods of one size share one object, which is slower to read than to count.
  const counts = new Map<Resources, number>([[facts.resources, 1]]);
  for (const { resources } of neighbours) counts.set(resources, (counts.get(resources) ?? 0) + 1);
  const isEnough = (type: string): boolean => {
    let used = 0;
    for (const [resources, count] of counts) used += count * amountOf(resources, type);
    return used <= amountOf(allocatable, type);
  };
  return (
    typesIn(facts.resources).every(isEnough) &&
    refusePorts(facts.hostPorts ?? [], neighbours) === undefined &&
    refuseAttachments(book, facts, nodeName, neighbours, "without victims") === undefined
  );
}

/** Whether a placed pod needs attachment slots that preempted pods have not given up yet. */
export function awaitsDetachment(book: ClusterBook, pod: Pod, nodeName: string): boolean {
  if (book.storage.attachments.ofVictims.size === 0) return false;
  const neighbours = neighboursOf(book, pod, nodeName);
  const fits = (counted: "all" | "without victims"): boolean =>
    refuseAttachments(book, pod.facts, nodeName, neighbours, counted) === undefined;
  return !fits("all") && fits("without victims");
}

/** The pods that are bound to a node, are being bound to it, or will be together with this one. */
function neighboursOf(book: ClusterBook, pod: Pod, nodeName: string): readonly PodFacts[] {
  const gang = pod.application?.isGang ? pod.application : undefined;
  const neighbours: PodFacts[] = [];
  for (const { facts } of book.nodes.get(nodeName)?.pods ?? []) neighbours.push(facts);
  for (const other of book.placed.get(nodeName)) {
    if (other === pod || !isBindingTo(other, nodeName)) continue;
    // Only a delayed binding is checked again, and so can give way to this one.
    if (other.application === gang || !book.bindings.get(other)?.isDelayed)
      neighbours.push(other.facts);
  }
  return neighbours;
}

/** Drops the pods that have been bound, or have lost their place, from `book.placed`. */
export function prunePlaced({ placed }: ClusterBook, nodeName: string): void {
  for (const pod of placed.get(nodeName))
    if (!isBindingTo(pod, nodeName)) placed.delete(nodeName, pod);
}

function isBindingTo(pod: Pod, nodeName: string): boolean {
  return isBinding(pod) && pod.inCore.as === "allocation" && pod.inCore.nodeName === nodeName;
}

function isClaimTaken({ storage, podsByClaim }: ClusterBook, { facts }: Pod): boolean {
  const volumes = storage.resolve(facts);
  return (
    typeof volumes !== "string" &&
    volumes.exclusive.some((claim) =>
      [...podsByClaim.get(claim)].some((user) => user.facts.nodeName !== null),
    )
  );
}
