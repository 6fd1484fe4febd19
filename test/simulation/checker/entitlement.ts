// Which job may take capacity from which. Where the promises leave a choice, a function named
// `may...` errs towards yes and the others towards no, so that no check raises a false alarm.

import {
  type Cluster,
  countIn,
  type Demand,
  durationOf,
  hasMinimum,
  includes,
  type Job,
  ownedTypesOf,
  type Pod,
  type Queue,
  sumOf,
  usageOf,
  without,
} from "./cluster.js";
import { fits, lacks, mayFit, withRest } from "./fit.js";
import { findOpening, nodesOpenTo } from "./open-times.js";
import { unitInTree } from "./trees.js";

/** A failed search for victims is repeated at most every 15 seconds. */
export const retryMs = 16_000;

export const isExtended = (type: string) => type !== "vcore";

/** The queues above `job` that do not contain `other`, from the leaf up. */
export const branchOf = (job: Job, other: Job) =>
  job.queues.filter((q) => !other.queues.includes(q));

function priorityAgainst(job: Job, other: Job): number {
  return branchOf(job, other).reduce(
    (priority, { properties }) =>
      (properties["priority.policy"] === "fence" ? 0 : priority) +
      Number(properties["priority.offset"] ?? 0),
    job.priority,
  );
}

export const outranks = (a: Job, b: Job) => priorityAgainst(a, b) > priorityAgainst(b, a);

/** What protects a pod from a preemptor, whatever the guarantees are. */
export function findProtection(cluster: Cluster, pod: Pod, preemptor: Job, at = cluster.now) {
  const { job } = pod;
  const startedAt = (job.isIndivisible ? job.runningSince : undefined) ?? pod.startedAt;
  const policyOf = ({ properties }: Queue) => properties["preemption.policy"];
  if (job.policy.neverPreempt) return "neverPreempt";
  if (job.requiredNode) return "its required node";
  if (policyOf(job.queues[0]) === "disabled") return "its queue's policy";
  if (branchOf(preemptor, job).some((queue) => policyOf(queue) === "fence")) return "a fence";
  if (outranks(job, preemptor)) return "its priority";
  const minimumMs = durationOf(job, "preemption.minruntime", cluster.evictionLimits.minimumRunMs);
  return at < startedAt + minimumMs ? "its minimum run time" : undefined;
}

/** Whether a pod may be safe from a preemptor, also as the end of a chain of three evictions. */
export const mayBeProtected = (cluster: Cluster, pod: Pod, preemptor: Job, at = cluster.now) =>
  pod.chainLength >= 3 || findProtection(cluster, pod, preemptor, at) !== undefined;

/** Whether a pod may have won the fourth reclaim of a chain, and its guarantee may still cover it. */
const mayEndChain = (pod: Pod, preemptor: Job) =>
  pod.chainLength >= 4 && branchOf(pod.job, preemptor).some((queue) => mayCover(queue, [pod], []));

/** Whether a guarantee names a type of the asks, and has enough left of each that it names. */
export function mayCover(queue: Queue, asks: Pod[], pods: Pod[]): boolean {
  const { guaranteed = {} } = queue;
  const named = ownedTypesOf(asks).filter((type) => type in guaranteed);
  const isLeft = (type) => usageOf(queue, pods, type) + sumOf(asks, type) <= guaranteed[type];
  return named.length > 0 && named.every(isLeft);
}

/** The queues whose unused guarantee covers a demand, its extended resources included. */
export function guarantorsOf(demand: Demand, pods: Pod[]): Queue[] {
  const asks = withRest(demand);
  return demand.job.queues.filter(
    (queue) =>
      mayCover(queue, asks, pods) &&
      ownedTypesOf(asks).every((type) => !isExtended(type) || type in queue.guaranteed),
  );
}

export const sharesFairly = ({ queues }: Job) =>
  queues.some((q) => q.properties["fairshare.reclaim"]);

/** Whether any rule could let one job take capacity that is held for another. */
export function mayPreempt(job: Job, victim: Job): boolean {
  if (job.requiredNode) return true;
  if (!job.policy.allowPreemptOther || outranks(victim, job)) return false;
  const [{ properties }] = victim.queues;
  if (properties["preemption.consolidation"]) return true;
  if (job.queues[0] === victim.queues[0]) return "preemption.withinqueue" in properties;
  return sharesFairly(job) || branchOf(job, victim).some(({ guaranteed }) => guaranteed);
}

/** A demand cannot start before this time, even on an empty cluster. */
export const opensAt = (cluster: Cluster, demand: Demand) =>
  findOpening(cluster, demand.job, (nodes) => mayFit(demand, nodes, [])) ?? Infinity;

/** The other waiting demands that could hold a reservation: an infeasible one never does. */
export function possibleHolders(cluster: Cluster, { asks, subgang }: Demand): Demand[] {
  return cluster
    .demands()
    .filter(
      (other) =>
        !includes(asks, other.asks[0]) &&
        (subgang === undefined || other.subgang !== subgang) &&
        (other.job.gang?.minResources || opensAt(cluster, other) < Infinity),
    );
}

/** The waiting demands whose reservation need not yield to a demand within `guarantor`. */
export function rivalsOf(
  cluster: Cluster,
  demand: Demand,
  guarantor: Queue,
  at = cluster.now,
): Demand[] {
  const { running, nodes } = cluster;
  const [leaf] = demand.job.queues;
  return possibleHolders(cluster, demand).filter((other) => {
    const { job, asks } = other;
    if ((job.queues[0] !== leaf && outranks(job, demand.job)) || job.requiredNode) return true;
    if (cluster.runs(job) && !hasMinimum(job, running)) return true;
    if (job.queues[0] !== leaf)
      return (
        job.queues.includes(guarantor) ||
        branchOf(job, demand.job).some((queue) => mayCover(queue, asks, running))
      );
    // Within a leaf, a reservation yields only after the preemption delay.
    if (at < demand.job.changedAt + durationOf(demand.job, "preemption.delay", 30_000)) return true;
    const ofOtherLeaves = running.filter((pod) => pod.job.queues[0] !== leaf);
    const isGuaranteed = job.queues.some((queue) => mayCover(queue, asks, running));
    return isGuaranteed || mayFit(other, nodes, ofOtherLeaves);
  });
}

export const isSurplus = (pod: Pod, pods: Pod[]) =>
  pod.job.isTree
    ? hasMinimum(pod.job, without(pods, unitInTree(pod, pods)))
    : countIn(pods, pod.job, pod.group) > pod.job.minimum[pod.group];

/** Any group of a tree may be the one that counts as surplus, so none is kept. */
export const withoutSurplus = (pods: Pod[]) =>
  pods.filter((pod, i) => !pod.job.isTree && !isSurplus(pod, pods.slice(0, i + 1)));

/** The pods that have to be evicted together with one. */
export function unitOf(pod: Pod, pods: Pod[]): Pod[] {
  if (pod.job.isTree) return unitInTree(pod, pods);
  const isAlone = !pod.job.isIndivisible || isSurplus(pod, pods);
  return isAlone ? [pod] : pods.filter(({ job }) => job === pod.job);
}

/**
 * Evicts units of `candidates` in every order that `isLegal` allows, until the remaining pods
 * satisfy `isDone`. Returns the victims, or undefined if no order does.
 */
export function searchVictims(
  pods: Pod[],
  candidates: Pod[],
  isLegal: (unit: Pod[], left: Pod[]) => boolean,
  isDone: (left: Pod[]) => boolean,
): Pod[] | undefined {
  const seen = new Set<string>();
  const search = (left: Pod[]) => {
    const open = candidates.filter((pod) => left.includes(pod));
    const key = open
      .map(({ job, group, isDriver, node }) => job.id + group + isDriver + node.id)
      .sort()
      .join();
    if (seen.has(key)) return undefined;
    seen.add(key);
    if (isDone(left)) return without(pods, left);
    for (const pod of open) {
      const unit = unitOf(pod, left);
      const isAllowed = unit.every((each) => open.includes(each)) && isLegal(unit, left);
      const found = isAllowed && search(without(left, unit));
      if (found) return found;
    }
    return undefined;
  };
  return isDone(without(pods, candidates)) ? search(pods) : undefined;
}

/** Victims that are legal under any reading of promise 3, and whose eviction starts the demand. */
export function findReclaim(
  cluster: Cluster,
  demand: Demand,
  guarantor: Queue,
  at: number,
  accepts = (_: Job) => true,
) {
  const { nodes, placed, now } = cluster;
  const open = openNodes(cluster, demand, at > now ? at + retryMs : now);
  const usesNoneOf = (guaranteed: Queue["guaranteed"], job: Job) => {
    const own = [...placed, ...cluster.pending].filter((pod) => pod.job === job);
    const named = Object.keys(guaranteed).map((type) => type.split("@")[0]);
    return named.every((type) => sumOf(own, type) === 0 && !job.gang?.minResources?.[type]);
  };
  const isBorrowed = (unit: Pod[], type: string, pods: Pod[]) =>
    sumOf(unit, type) > 0 &&
    branchOf(unit[0].job, demand.job).every((queue) => {
      const { guaranteed } = queue;
      if (!guaranteed) return true;
      if (!(type in guaranteed) && usesNoneOf(guaranteed, unit[0].job)) return true;
      if (!(type in guarantor.guaranteed)) return false;
      const excess = (each) => usageOf(queue, pods, each) - (guaranteed[each] ?? 0);
      const keeps = (each) =>
        each === type || !isExtended(each) || excess(each) >= sumOf(unit, each);
      return (
        (isExtended(type) || type in guaranteed) &&
        excess(type) > 0 &&
        ownedTypesOf(unit).every(keeps)
      );
    });
  const types = ownedTypesOf(demand.asks).filter(
    (type) => type in guarantor.guaranteed || !isExtended(type),
  );
  const isLegal = (unit: Pod[], left: Pod[]) => {
    const isMinimum = unit[0].group && !unit.every((pod) => isSurplus(pod, left));
    const counted = isMinimum ? withoutSurplus(left) : left;
    return types.some(
      (type) => isBorrowed(unit, type, counted) && lacks(demand, type, nodes, left),
    );
  };
  const candidates = placed.filter(
    (pod) =>
      accepts(pod.job) &&
      !pod.job.queues.includes(guarantor) &&
      !findProtection(cluster, pod, demand.job, at) &&
      !mayEndChain(pod, demand.job) &&
      types.some((type) => isBorrowed(unitOf(pod, placed), type, placed)),
  );
  return searchVictims(placed, candidates, isLegal, (left) => fits(demand, open, left));
}

/** The nodes that no window closes until some time, nor a waiting ask that requires them. */
export const openNodes = (cluster: Cluster, { job }: Demand, until = cluster.now) =>
  nodesOpenTo(cluster, job, cluster.now, until).filter(
    ({ id }) =>
      id === job.requiredNode || cluster.pending.every((ask) => ask.job.requiredNode !== id),
  );
