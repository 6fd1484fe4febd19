// The names of all `ganger/…` tags that the core reads. A host sets the last two on a member, and
// the others on an application.

/**
 * With the value "true": the submitter is not trusted, so its quota tags cannot affect another
 * namespace.
 */
export const confinedTag = "ganger/confined";

/**
 * The tag with the leaf that has accepted a forced application before, as under another leader. The
 * rules and ACLs may have changed since.
 */
export const acceptedLeafTag = "ganger/acceptedLeaf";

/** The tag with the queue that the namespace owned when its application was first accepted. */
export const ownQueueTag = "ganger/ownQueue";

/** Marks an application that was waiting before this state existed, since its oldest ask. */
export const recoveredTag = "ganger/recovered";

/** Marks a gang that has had its wait, such as a preempted one, and so may reserve at once. */
export const requeuedTag = "ganger/requeued";

/** With this tag, a remainder waits for nodes that the host accepts, even if too few exist. */
export const strictRemainderTag = "ganger/strictRemainder";

/** With the value "true": the application runs until it is replaced or scaled down. */
export const serviceTag = "ganger/service";

/**
 * The applications of a leaf with the same value are parts of one workload, such as a launcher and
 * its workers. A guarantee that covers one of them covers all.
 */
export const workloadTag = "ganger/workload";

/**
 * With the value "true": the amounts of this request may have parts of a device (`partUnit`). The
 * job pool sets it on an application and on each of its members.
 */
export const partsTag = "ganger/parts";

/** Whether a request has `partsTag`. Any other must give its amounts in whole base units. */
export function allowsParts(tags: Readonly<Record<string, string>> | undefined): boolean {
  return tags?.[partsTag] === "true";
}

/** With the value "true", the older form of `sharesApplicationSlot`. */
export const sharedSlotTag = "ganger/sharedApplicationSlot";

/** The older form of `terminationGracePeriodMs`, in seconds. */
export const terminationGraceTag = "ganger/terminationGracePeriodSeconds";

/** The older form of `stopsAt`, in epoch seconds. Such a member still counts for its gang. */
export const deletionTimeTag = "ganger/deletionTime";
