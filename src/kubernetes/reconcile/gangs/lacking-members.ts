import { sumOf } from "../../../core/model/resources/amounts.js";
import { excessOf, isZero } from "../../../core/model/resources/resources.js";
import { type ClusterBook, jobKeyOf } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import { isSchedulable, isStranded } from "../../cache/pod-state.js";
import { guessWorker } from "../../filters/expected-pods.js";
import { type Gang, maxMembers } from "../../objects/declarations/gang.js";
import { operatorKeys } from "../../objects/declarations/operators.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { findMinimum, type GroupNode, podsWithin } from "../trees/group-node.js";
import { findTree, type GroupTree } from "../trees/group-tree.js";
import { findRoot } from "../trees/tree-root.js";
import { absentLimitOf, admitAbsentMembers, shareOf } from "./absent-members.js";
import { withClaimsOf } from "./claimed-devices.js";
import { findLastGang } from "./find-gang.js";
import { selectAmong } from "./minimum.js";

/** The members of a gang, by whether capacity is set aside for them. */
interface Members {
  /** Placed, terminating, or lost with their place held. */
  readonly covered: readonly PodFacts[];
  readonly pending: readonly PodFacts[];
}

/**
 * The members that the minimum of a gang lacks, and for which neither a pod's capacity nor a held
 * place is set aside. Each is given as a pod that is probably like it.
 */
export function findLackingMembers(book: ClusterBook, app: Application): readonly PodFacts[] {
  const members = membersOf(book, app);
  const gaps = findGaps(book, app, members);
  const excess = admitAbsentMembers(book, app, gaps[0]?.namespace ?? "", gaps.length);
  return excess ? [] : assignToJobs(book, members, gaps);
}

/**
 * The members that a gang's minimum lacks, including those that no Job will create, as after its
 * `parallelism` was lowered.
 */
export function findGaps(
  book: ClusterBook,
  app: Application,
  members = membersOf(book, app),
): readonly PodFacts[] {
  const gang = findLastGang(book, app);
  if (gang === null) return [];
  // A string says why the declaration cannot be used, for example because the PodGroup is missing.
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
    if (isStranded(book, pod)) continue;
    if (pod.facts.nodeName !== null || pod.inCore.as === "allocation") covered.push(pod.facts);
    else if (isSchedulable(book, pod)) pending.push(pod.facts);
  }
  // A new leader takes the place of its predecessor.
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
    const isSized = siblings.length === 0 && !isZero(group.minResource);
    const like = missing > 0 ? workerAmong(book, [...siblings, ...all], pods, count) : undefined;
    const size = isSized && { resources: { ...group.minResource, pods: 1 } };
    return times(missing, like && { ...like, ...identity, ...size });
  });
  const isPending = new Set(pending);
  return [...pods.filter((pod) => isPending.has(pod)), ...missing];
}

/** In the groups that the tree needs, or that have begun. None above the namespace's limit. */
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
  // Under another UID it is in no group, and so in no group's topology domain.
  const anyPod = first && { ...first, uid: `${first.uid}/other` };
  // Each of many subgroups may declare the largest minimum.
  const limit = absentLimitOf(book, first?.namespace ?? "") + pending.size;
  let listed = 0;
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
    const needed = children.filter(
      (child) => minGroups >= children.length || podsWithin(child).some(exists),
    );
    const gaps = [...fill(pods, minMember), ...needed.flatMap(gapsIn)];
    return [...gaps, ...fill(podsWithin(group), minTotalMembers, gaps.length).slice(gaps.length)];
  };
  const gaps = gapsIn(root);
  return listed > limit ? [] : gaps;
}

/** Without the PodGroup, the size is that of the LeaderWorkerSet's group, or of the Jobs. */
function gapsOfWorkload(
  book: ClusterBook,
  app: Application,
  { covered, pending }: Members,
): readonly PodFacts[] {
  const done = [...book.succeeded.get(app.id)].map(({ facts }) => facts);
  const all = [...covered, ...pending];
  // Pending pods show a Job, but may be the successors of those that are counted.
  const counts = Map.groupBy([...covered, ...done], jobKeyOf);
  const jobs = [...new Set([...all, ...done].map(jobKeyOf))];
  const known = jobs.flatMap((key) => book.jobs.get(key)?.size ?? []);
  // A Job that is gone, or has no pods, is taken to be as large as the largest.
  const largest = jobs.reduce(
    (most, key) => Math.max(most, book.jobs.get(key)?.size ?? counts.get(key)?.length ?? 0),
    0,
  );
  const jobCount = Math.max(jobs.length, Number(all[0]?.labels[operatorKeys.jobSetJobs]) || 0);
  const ofJobs = known.reduce((sum, size) => sum + size, (jobCount - known.length) * largest);
  const size = Math.min(all[0]?.groupSize ?? ofJobs, maxMembers);
  const count = Math.max(0, size - covered.length - done.length);
  if (admitAbsentMembers(book, app, all[0]?.namespace ?? "", count)) return [];
  return [...pending, ...times(count, workerAmong(book, all, all, count))].slice(0, count);
}

/**
 * The first worker among some pods. With only a leader, a guess from it and from `minResources`.
 *
 * @param count  of the members that are missing beside those that are `present`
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
  const { labels = {}, constraints = null } = guessWorker(book, like, resources, count);
  return { ...like, labels, constraints, resources, isLeader: undefined };
}

/** A Job says which pods it lacks. What its JobSet lacks beyond that is in an unknown Job. */
function assignToJobs(
  { jobs }: ClusterBook,
  { covered, pending }: Members,
  gaps: readonly PodFacts[],
): readonly PodFacts[] {
  if (gaps.length === 0) return gaps;
  const sizeOfJob = (pod: PodFacts): number | undefined => {
    const jobCount = pod.isExclusive ? Number(pod.labels[operatorKeys.jobSetJobs]) : 0;
    const share = jobCount > 0 ? Math.ceil((covered.length + gaps.length) / jobCount) : undefined;
    return jobs.get(jobKeyOf(pod))?.size ?? share;
  };
  const coveredByJob = Map.groupBy(covered, jobKeyOf);
  const retried = [...Map.groupBy([...pending, ...covered], jobKeyOf)].flatMap(([key, [like]]) => {
    const lacking = ((like && sizeOfJob(like)) ?? 0) - (coveredByJob.get(key)?.length ?? 0);
    return times(Math.min(lacking, gaps.length), like);
  });
  const isInJobSet = ({ labels }: PodFacts): boolean => operatorKeys.jobSet in labels;
  const withoutJob = gaps.filter((pod) => !isInJobSet(pod) && sizeOfJob(pod) === undefined);
  const ofOtherJobs = gaps.filter(isInJobSet).map(inUnknownJob);
  return [...retried, ...withoutJob, ...ofOtherJobs].slice(0, gaps.length);
}

/** The controller of a member whose Job has no pods or is gone. No Job can have this name. */
export const unknownJob = "Job/(unknown)";

/** The pod affinities of an exclusive JobSet hold only for one Job. */
function inUnknownJob(pod: PodFacts): PodFacts {
  if (!pod.isExclusive) return { ...pod, controller: unknownJob };
  const { [operatorKeys.jobSetJobKey]: _, ...labels } = pod.labels;
  const affinity = { nodeAffinity: pod.constraints?.affinity?.nodeAffinity };
  return { ...pod, controller: unknownJob, labels, constraints: { ...pod.constraints, affinity } };
}

function times(count: number, pod: PodFacts | undefined): readonly PodFacts[] {
  return pod === undefined ? [] : Array(Math.max(0, count)).fill(pod);
}
