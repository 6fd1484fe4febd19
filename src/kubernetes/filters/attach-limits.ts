// A node can attach only so many volumes of each CSI driver, as its CSINode states. This file keeps
// pods off the nodes where they would exceed that limit, or where a required driver is missing.
//
// A disk counts once on its node, whether pods use it there or only a VolumeAttachment is left. For
// example, if the limit is 3, two pods share one disk and an old attachment has another, a new pod
// may bring one more.
//
// The volumes of a victim stay attached for a while after the pod is gone. If the node filter
// counted them, the preempting pod would look for further victims. So the filter leaves them out,
// and that pod's binding waits for them instead.

import type { ConditionsHost } from "../../constraints/index.js";
import type { AskedMember, Site } from "../../core/contract/host.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import { MultiMap } from "../cache/multi-map.js";
import { quote } from "../objects/parsing/quote.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { Attachment, Disk } from "../objects/read-attachments.js";

/** Creates the node filter for attachment limits and required drivers. */
export function attachLimitHost(book: ClusterBook): ConditionsHost {
  const podsByMembers = new WeakMap<readonly AskedMember[], readonly PodFacts[]>();
  // A held place counts like the pod that was lost.
  const findFacts = (member: AskedMember): PodFacts | undefined =>
    findMember(book, member)?.facts ??
    book.applications.get(member.applicationID)?.expected?.get(member.key)?.facts;
  const podsOn = ({ id, members }: Site): readonly PodFacts[] => {
    const own = podsByMembers.getOrInsertComputed(members, () =>
      members.flatMap((member) => findFacts(member) ?? []).filter(({ claims }) => claims),
    );
    return [...own, ...(book.nodes.get(id)?.foreignPods ?? [])];
  };
  return {
    conditionsOf: (ask) => {
      const { limits, limitedDrivers } = book.storage.attachments;
      const { requiredDrivers } = book.storage;
      const pod = limits.size + requiredDrivers.size === 0 ? undefined : findFacts(ask);
      const disks = pod?.claims && book.storage.disksOf(pod);
      const matters = ({ driver }: Disk): boolean =>
        limitedDrivers.has(driver) || requiredDrivers.has(driver);
      if (!pod || !disks?.some(matters)) return null;
      return {
        key: JSON.stringify(disks),
        refuse: (site) => {
          const nodeLimits = limits.get(site.id);
          const absent = disks.find(
            ({ driver }) => requiredDrivers.has(driver) && !nodeLimits?.has(driver),
          );
          if (absent) return `the CSI driver ${quote(absent.driver)} is not installed on the node`;
          // A driver without a limit on this node is absent from its limits, or has Infinity.
          if (!disks.some(({ driver }) => Number.isFinite(nodeLimits?.get(driver))))
            return undefined;
          const others = podsOn(site).filter(({ uid }) => uid !== pod.uid);
          return refuseAttachments(book, pod, site.id, others, "without victims");
        },
      };
    },
  };
}

/**
 * Says why a node cannot attach the volumes of a pod; undefined if it can.
 *
 * @param neighbours  the other pods that count as being on the node
 */
export function refuseAttachments(
  book: ClusterBook,
  pod: PodFacts,
  nodeName: string,
  neighbours: readonly PodFacts[],
  counted: "all" | "without victims",
): string | undefined {
  const { storage } = book;
  const limits = storage.attachments.limits.get(nodeName);
  if (limits === undefined || pod.claims === undefined) return undefined;
  const used = disksIn(book, neighbours);
  const needed = storage.disksOf(pod).filter((disk) => !has(used, disk));
  // Add the disks that are attached although no neighbour uses them.
  let ofBoundPods: DiskSet | undefined;
  for (const attachment of storage.attachments.byNode.get(nodeName)) {
    const disk = findAttachedDisk(book, attachment);
    if (disk === undefined || has(used, disk)) continue;
    if (counted === "without victims") {
      if (storage.attachments.ofVictims.has(attachment.name)) continue;
      // A bound pod that is no neighbour is being tried as a victim, which takes it off its site.
      ofBoundPods ??= disksIn(book, boundPodsOn(book, nodeName));
      if (has(ofBoundPods, disk)) continue;
    }
    used.add(disk.driver, disk.handle);
  }
  // Only a driver of which the pod needs a further disk can refuse it.
  for (const { driver, handle } of needed) used.add(driver, handle);
  const full = needed.find(
    ({ driver }) => used.get(driver).size > (limits.get(driver) ?? Number.POSITIVE_INFINITY),
  );
  return full && `the node cannot attach more volumes of driver ${quote(full.driver)}`;
}

/** Marks the attachments of a preempted pod, so that the node filter no longer counts them. */
export function expectDetachments(book: ClusterBook, victim: PodFacts): void {
  if (victim.nodeName === null || victim.claims === undefined) return;
  const { byNode, ofVictims } = book.storage.attachments;
  const disks = disksIn(book, [victim]);
  for (const attachment of byNode.get(victim.nodeName)) {
    const disk = findAttachedDisk(book, attachment);
    if (disk !== undefined && has(disks, disk)) ofVictims.add(attachment.name);
  }
}

/** Counts all attachments of a node again, because they were not removed in time. */
export function stopExpectingDetachments({ storage }: ClusterBook, nodeName: string): void {
  const { byNode, ofVictims } = storage.attachments;
  for (const { name } of byNode.get(nodeName)) ofVictims.delete(name);
}

/** The handles of disks, by driver. */
type DiskSet = MultiMap<string, string>;

function has(disks: DiskSet, { driver, handle }: Disk): boolean {
  return disks.get(driver).has(handle);
}

function disksIn({ storage }: ClusterBook, pods: readonly PodFacts[]): DiskSet {
  const disks: DiskSet = new MultiMap();
  for (const pod of pods) {
    if (pod.claims === undefined) continue;
    for (const { driver, handle } of storage.disksOf(pod)) disks.add(driver, handle);
  }
  return disks;
}

function boundPodsOn({ nodes }: ClusterBook, nodeName: string): readonly PodFacts[] {
  return [...(nodes.get(nodeName)?.pods ?? [])].map(({ facts }) => facts);
}

/**
 * Finds the disk of an attachment; undefined if its volume is unknown or has no disk. A disk that a
 * pod names inline has no PersistentVolume, so the attachment's name serves as its handle.
 */
function findAttachedDisk(
  { storage }: ClusterBook,
  { name, driver, volumeName }: Attachment,
): Disk | undefined {
  return volumeName === null ? { driver, handle: name } : storage.volumes.get(volumeName)?.disk;
}
