// The core sets aside only a count for a preemptor. The particular devices that it will need, its
// victims' and free ones, are kept from other pods here. Otherwise it would have to evict again.

import type { Partition } from "../../../core/model/partition/partition.js";
import { isZero } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Hold } from "../../cache/devices/holds.js";
import type { Pod } from "../../cache/entries.js";
import { MultiMap } from "../../cache/multi-map.js";

const none: readonly Pod[] = Object.freeze([]);

/** The pods that the previous leader nominated to a node, and that some pods must not displace. */
export function inheritedNomineesOn(
  { nominated, devices }: ClusterBook,
  nodeName: string,
  pods: readonly Pod[],
): readonly Pod[] {
  if (nominated.size === 0) return none;
  return [...nominated.get(nodeName)].filter(
    (nominee) =>
      nominee.inCore.as === "ask" &&
      devices.needs.has(nominee) &&
      pods.every(
        ({ application, facts }) =>
          application !== nominee.application && facts.priority <= nominee.facts.priority,
      ),
  );
}

const nomineesByNode = new WeakMap<Partition, MultiMap<string, Pod>>();

/** The pods that wait for victims on a node after the latest call of the core. */
export function nomineesOn({ partition, devices }: ClusterBook, nodeName: string): Iterable<Pod> {
  if (!partition || isZero(partition.queues.get("root")?.preempting ?? {})) return none;
  const known = nomineesByNode.get(partition);
  if (known !== undefined) return known.get(nodeName);
  const found = new MultiMap<string, Pod>();
  for (const pod of devices.needs.keys()) {
    if (pod.inCore.as !== "ask") continue;
    const app = partition.applications.get(pod.application?.id ?? "");
    const claim = app?.asks.get(pod.facts.uid)?.claim;
    if (claim?.kind === "preemption" && claim.nodeID !== null) found.add(claim.nodeID, pod);
  }
  nomineesByNode.set(partition, found);
  return found.get(nodeName);
}

/** Whether a claim will be free once the pods that are terminating, or about to, are gone. */
export function isFreedByVictims({ devices, pods }: ClusterBook, hold: Hold): boolean {
  const consumers = devices.consumersOf(hold);
  return (
    consumers.length > 0 &&
    consumers.every((uid) => {
      const pod = pods.get(uid);
      return hold.leaving?.has(uid) || (pod && (pod.facts.isLeaving || pod.releaseType !== null));
    })
  );
}
