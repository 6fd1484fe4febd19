// Works out which members a started gang lacks, from the objects in the book. The shim holds a lost
// member's place, but it does not see every loss: after a failover of the scheduler, for example,
// the pod is simply gone.
//
// A member is *covered* if capacity is set aside for it: it has a node, or its place is held. A
// *gap* is a member of the gang's minimum that is not covered. Each gap is given as the facts of a
// pod that is probably like it, so that its size and constraints are known: the pending pod itself
// if there is one, or else a peer. For example, a gang with a minimum of 4 has two bound pods and a
// pending one. Its two gaps are the pending pod and a copy of a peer.
//
// Above the namespace's limit on members without pods (`absent-members.ts`), no gaps are returned.

import { sumOf } from "../../../core/model/resources/amounts.js";
import { excessOf, isZero } from "../../../core/model/resources/resources.js";
import { type ClusterBook, jobKeyOf } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import { isSchedulable, isStranded } from "../../cache/pod-state.js";
import { guessWorker } from "../../filters/expected-pods.js";
import { type Gang, maxMembers } from "../../objects/declarations/gang.js";
import { isInJobSet, operatorKeys } from "../../objects/declarations/operators.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { findMinimum, type GroupNode, podsWithin } from "../trees/group-node.js";
import { findTree, type GroupTree } from "../trees/group-tree.js";
import { findRoot } from "../trees/tree-root.js";
import { absentLimitOf, admitAbsentMembers, shareOf } from "./absent-members.js";
import { withClaimsOf } from "./claimed-devices.js";
import { findLastGang } from "./find-gang.js";
import { selectAmong } from "./minimum.js";

interface Members {
  /** Placed, terminating, or lost with their place held. */
  readonly covered: readonly PodFacts[];
  /** The pods that wait for a node, and could be scheduled. */
  readonly pending: readonly PodFacts[];
}

/**
 * Lists the gaps of a gang, each as a pod of the Job that will probably fill it. Gaps that no Job
 * will fill are left out.
 */
export function findLackingMembers(book: ClusterBook, app: Application): readonly PodFacts[] {
  const members = membersOf(book, app);
  const gaps = findGaps(book, app, members);
  const excess = admitAbsentMembers(book, app, gaps[0]?.namespace ?? "", gaps.length);
  return excess ? [] : assignToJobs(book, members, gaps);
}

/**
 * Lists all the gaps of a gang, including those that no Job will fill, as after its `parallelism`
 * was lowered. Each existing placeholder pod holds capacity for one member, and so closes one gap.
 */
export function findGaps(
  book: ClusterBook,
  app: Application,
  members = membersOf(book, app),
): readonly PodFacts[] {
  const gang = findLastGang(book, app);
  if (gang === null) return [];
  if (typeof gang === "string")
    return gapsOfWorkload(book, app, members).slice(app.placeholders.size);
  const tree = findTree(book, app);
  const gaps = tree ? gapsOfTree(book, tree, members) : gapsOfGang(book, app, gang, members);
  return gaps.slice(app.placeholders.size);
}

function membersOf(book: ClusterBook, app: Application): Members {
  const covered = [...(app.expected?.values() ?? [])].flatMap(({ facts, lostAt }) =>
    lostAt === undefined ? [] : facts,
  );
  const pending: PodFacts[] = [];
  for (const pod of app.members) {
    // A pod whose node is gone or unreachable holds no capacity that its gang could use.
    if (isStranded(book, pod)) continue;
    if (pod.facts.nodeName !== null || pod.inCore.as === "allocation") covered.push(pod.facts);
    else if (isSchedulable(book, pod)) pending.push(pod.facts);
  }
  // A pending leader pod will take the capacity of its covered predecessor, so it is no gap.
  const hasLeader = covered.some(({ isLeader }) => isLeader);
  return { covered, pending: pending.filter(({ isLeader }) => !(isLeader && hasLeader)) };
}

function gapsOfGang(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  { covered, pending }: Members,
): readonly PodFacts[] {
  const all = [...covered, ...pending];
  const { pods, shortfalls } = selectAmong(book, app, gang, all, true);
  const count = shortfalls.reduce((sum, { missing }) => sum + missing, 0);
  if (admitAbsentMembers(book, app, all[0]?.namespace ?? "", count)) return [];
  const missing = shortfalls.flatMap(({ group, role, missing }) => {
    const identity = { taskGroupName: group.name, ...(role && { role: role.name }) };
    const siblings = all.filter(
      (pod) => pod.taskGroupName === group.name && (role === undefined || pod.role === role.name),
    );
    // Without a pod of the same task group and role, the group's declared size is the better guess.
    const isSized = siblings.length === 0 && !isZero(group.minResource);
    // The siblings come first in the list, so that `workerAmong` prefers them as the model.
    const like = missing > 0 ? workerAmong(book, [...siblings, ...all], pods, count) : undefined;
    const size = isSized && { resources: { ...group.minResource, pods: 1 } };
    return times(missing, like && { ...like, ...identity, ...size });
  });
  const isPending = new Set(pending);
  return [...pods.filter((pod) => isPending.has(pod)), ...missing];
}

/**
 * Lists the gaps of a tree.
 *
 * For example, a tree needs 2 of its 3 groups of 4 pods. Group A has 4 bound pods, B has 2 bound
 * pods and a pending one, and C has none. The gaps are B's pending pod and a copy of a pod of B.
 */
function gapsOfTree(
  book: ClusterBook,
  { root, successes }: GroupTree,
  members: Members,
): readonly PodFacts[] {
  const covered = new Set([...successes, ...members.covered]);
  const pending = new Set(members.pending);
  const isCovered = (pod: PodFacts): boolean => covered.has(pod);
  if (typeof findMinimum(root, isCovered) !== "string") return [];
  const exists = (pod: PodFacts): boolean => covered.has(pod) || pending.has(pod);
  const [first] = [...members.covered, ...members.pending];
  // `anyPod` is the model for the members of a group that has no pods. It gets a made-up UID, so
  // that it belongs to no group. It would otherwise be tied to the rack or zone of `first`'s group.
  const anyPod = first && { ...first, uid: `${first.uid}/other` };
  // Each of many subgroups may declare a huge minimum, so the namespace's limit is checked while
  // listing, with `listed` as the running total. Pending pods exist, so they do not use up the
  // limit.
  const limit = absentLimitOf(book, first?.namespace ?? "") + pending.size;
  let listed = 0;
  // Lists the gaps that keep `pods` from having `count` covered members: the pending pods first,
  // and then copies of a peer. `known` is how many of these gaps are in `listed` already.
  const fill = (pods: readonly PodFacts[], count: number, known = 0): readonly PodFacts[] => {
    const lacking = count - pods.filter(isCovered).length;
    listed += Math.max(0, lacking - known);
    if (listed > limit) return [];
    const like = pods.find((pod) => exists(pod) && !pod.isLeader) ?? pods.find(exists) ?? anyPod;
    return [...pods.filter((pod) => pending.has(pod)), ...times(lacking, like)].slice(
      0,
      Math.max(0, lacking),
    );
  };
  const gapsIn = (group: GroupNode): readonly PodFacts[] => {
    const { pods, minMember, children, minGroups, minTotalMembers } = group;
    // If the group needs only some of its children, those without any pod are left out.
    const needed = children.filter(
      (child) => minGroups >= children.length || podsWithin(child).some(exists),
    );
    const gaps = [...fill(pods, minMember), ...needed.flatMap(gapsIn)];
    // For example, two children need 2 pods each, but the subtree needs 6 in all. The gaps found so
    // far count towards the 6, so only those beyond their number are added.
    return [...gaps, ...fill(podsWithin(group), minTotalMembers, gaps.length).slice(gaps.length)];
  };
  const gaps = gapsIn(root);
  return listed > limit ? [] : gaps;
}

/**
 * The gaps of a gang without a usable PodGroup. Its size is then that of the LeaderWorkerSet's
 * group, or the sum of its Jobs.
 */
function gapsOfWorkload(
  book: ClusterBook,
  app: Application,
  { covered, pending }: Members,
): readonly PodFacts[] {
  const done = [...book.succeeded.get(app.id)].map(({ facts }) => facts);
  const all = [...covered, ...pending];
  // The size of a Job that is gone is the number of its covered and succeeded pods. A pending pod
  // is not counted, because it may replace one of those.
  const counts = Map.groupBy([...covered, ...done], jobKeyOf);
  const jobs = [...new Set([...all, ...done].map(jobKeyOf))];
  const known = jobs.flatMap((key) => book.jobs.get(key)?.size ?? []);
  const largest = jobs.reduce(
    (most, key) => Math.max(most, book.jobs.get(key)?.size ?? counts.get(key)?.length ?? 0),
    0,
  );
  // A JobSet's label says how many Jobs it has, including those without pods. Each Job of unknown
  // size is taken to be as large as the largest.
  const jobCount = Math.max(jobs.length, Number(all[0]?.labels[operatorKeys.jobSetJobs]) || 0);
  const ofJobs = known.reduce((sum, size) => sum + size, (jobCount - known.length) * largest);
  const size = Math.min(all[0]?.groupSize ?? ofJobs, maxMembers);
  const count = Math.max(0, size - covered.length - done.length);
  if (admitAbsentMembers(book, app, all[0]?.namespace ?? "", count)) return [];
  return [...pending, ...times(count, workerAmong(book, all, all, count))].slice(0, count);
}

/**
 * Returns the first pod that is no leader, as a model for missing members. If there is only a
 * leader, it guesses a worker from that and from the PodGroup's `minResources`.
 *
 * @param present  the pods whose requests are subtracted from `minResources`
 * @param count  how many missing members share the rest
 */
function workerAmong(
  book: ClusterBook,
  pods: readonly PodFacts[],
  present: readonly PodFacts[],
  count: number,
): PodFacts | undefined {
  const like = pods.find(({ isLeader }) => !isLeader) ?? pods[0];
  if (!like?.isLeader || count === 0) return like;
  const stated = findRoot(book, like)?.minResources ?? {};
  const rest = excessOf(stated, sumOf(present.map(({ resources }) => resources)));
  const share = isZero(rest) ? like.resources : shareOf(rest, count);
  const { size: resources } = withClaimsOf(book, like, share, isZero(rest) ? share : stated);
  // A worker's labels and node constraints may differ from the leader's, so they are guessed too.
  const { labels = {}, constraints = null } = guessWorker(book, like, resources, count);
  return { ...like, labels, constraints, resources, isLeader: undefined };
}

/**
 * Replaces gaps by pods of the Jobs that will fill them, and drops the gaps that no Job will fill.
 * For example, a gang lacks 2 members, but its only Job has a size of 4 and 3 covered pods. That
 * Job will create one pod, so one gap remains.
 */
function assignToJobs(
  { jobs }: ClusterBook,
  { covered, pending }: Members,
  gaps: readonly PodFacts[],
): readonly PodFacts[] {
  if (gaps.length === 0) return gaps;
  const sizeOfJob = (pod: PodFacts): number | undefined => {
    // If a Job cannot be read, the Jobs of a JobSet with `exclusive-topology` are taken to be
    // equal.
    const jobCount = pod.isExclusive ? Number(pod.labels[operatorKeys.jobSetJobs]) : 0;
    const share = jobCount > 0 ? Math.ceil((covered.length + gaps.length) / jobCount) : undefined;
    return jobs.get(jobKeyOf(pod))?.size ?? share;
  };
  const coveredByJob = Map.groupBy(covered, jobKeyOf);
  // Each Job of known size will create the pods that it lacks, like one of its present pods.
  const retried = [...Map.groupBy([...pending, ...covered], jobKeyOf)].flatMap(([key, [like]]) => {
    const lacking = ((like && sizeOfJob(like)) ?? 0) - (coveredByJob.get(key)?.length ?? 0);
    return times(Math.min(lacking, gaps.length), like);
  });
  // Outside a JobSet, a gap without a Job of known size stays as it is: its controller may fill it.
  const withoutJob = gaps.filter((pod) => !isInJobSet(pod) && sizeOfJob(pod) === undefined);
  // What a JobSet still lacks beyond `retried` must be in a Job that has no pods at present. All
  // its gaps are listed here, and the final `slice` drops as many as `retried` accounts for.
  const ofOtherJobs = gaps.filter(isInJobSet).map(inUnknownJob);
  return [...retried, ...withoutJob, ...ofOtherJobs].slice(0, gaps.length);
}

/** The controller of a member whose Job has no pods or is gone. No Job can have this name. */
export const unknownJob = "Job/(unknown)";

/**
 * Makes a pod a member of an unknown Job of its JobSet. With `exclusive-topology`, its pod
 * affinities and its Job's key hold only for its own Job, so they are dropped.
 */
function inUnknownJob(pod: PodFacts): PodFacts {
  if (!pod.isExclusive) return { ...pod, controller: unknownJob };
  const { [operatorKeys.jobSetJobKey]: _, ...labels } = pod.labels;
  const affinity = { nodeAffinity: pod.constraints?.affinity?.nodeAffinity };
  return { ...pod, controller: unknownJob, labels, constraints: { ...pod.constraints, affinity } };
}

function times(count: number, pod: PodFacts | undefined): readonly PodFacts[] {
  return pod === undefined ? [] : Array(Math.max(0, count)).fill(pod);
}
