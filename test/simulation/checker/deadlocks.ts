// A short gang runs without some members of its minimum, or without workers that its total covers.
import type { Check, Checker, Eviction } from "./checker.js";
import {
  type Cluster,
  capOf,
  countIn,
  type Demand,
  gracePeriodMs,
  hasMinimum,
  type Job,
  minute,
  type Pod,
  sumOf,
  typesOf,
  without,
} from "./cluster.js";
import { mayBeProtected, mayPreempt } from "./entitlement.js";
import { fits } from "./fit.js";
import { variantsOf } from "./flavors.js";
import { nodesOpenTo } from "./open-times.js";
import { isGrowing, minimalSets } from "./trees.js";

const keepsRunning = (job: Job) => !job.isIndivisible && !isGrowing(job);

/** Each set of asks with which a short gang would be whole. None for any other job. */
export function repairsOf(cluster: Cluster, job: Job): Demand[] {
  return keepsRunning(job) || hasMinimum(job, cluster.running) ? missingOf(cluster, job) : [];
}

/** Each set of asks that a running gang lacks of its minimum, or else of its total. */
export function missingOf(cluster: Cluster, job: Job): Demand[] {
  const { running } = cluster;
  const pending = cluster.pending.filter((pod) => pod.job === job);
  const own = running.filter((pod) => pod.job === job);
  const upTo = (i: number) => [...own, ...pending.slice(0, i + 1)];
  const { minResources: total } = job.gang ?? {};
  const isAdmitted = (_: Pod, i: number) =>
    total && typesOf(upTo(i)).every((type) => !(sumOf(upTo(i), type) > total[type]));
  const isMissing = ({ group }: Pod, i: number) =>
    countIn(upTo(i), job, group) <= job.minimum[group];
  const isWhole = hasMinimum(job, own);
  if (own.length === 0) return [];
  const sets =
    job.isTree && !isWhole
      ? minimalSets(job, job.gang, pending, running)
      : [pending.filter(isWhole ? isAdmitted : isMissing)];
  return sets
    .filter((asks) => asks.length > 0 && hasMinimum(job, [...own, ...asks]))
    .flatMap((asks) => variantsOf({ job, asks }, running));
}

/** The exception to promise 3: one short gang takes members of others, but no driver, nor a service's last. */
export function endsDeadlock(
  cluster: Cluster,
  { preemptor, victims }: Eviction,
  pod: Pod,
): boolean {
  const { job, isDriver } = pod;
  if (job.isService && !without(cluster.running, victims).some((each) => each.job === job))
    return false;
  // A worker that is being evicted has yet to ask again.
  const lacksMember =
    !hasMinimum(job, cluster.running) ||
    cluster.placed.some((each) => each.job === job && each.stopping && job.gang?.minResources);
  const isShort = (keepsRunning(job) && lacksMember) || repairsOf(cluster, job).length > 0;
  return isShort && !isDriver && repairsOf(cluster, preemptor.job).length > 0;
}

/** Promise 7: short gangs do not block each other for ever. */
export function deadlocks(checker: Checker): Check {
  const { cluster, held } = checker;

  /** Whether a gang would be whole with the workers of the others, which could not preempt back. */
  function couldTake(demand: Demand, jobs: Job[]): boolean {
    const { job } = demand;
    const isKept = (pod: Pod) =>
      pod.job.isService && pod === cluster.placed.find((each) => each.job === pod.job);
    const offered = cluster.placed.filter(
      (pod) =>
        pod.job !== job &&
        !pod.isDriver &&
        !isKept(pod) &&
        !(pod.job.gang?.minResources && pod.startedAt <= pod.job.runningSince) &&
        !mayBeProtected(cluster, pod, job) &&
        !mayPreempt(pod.job, job),
    );
    const hasUnits = jobs.some(({ gang }) => gang?.taskGroups.some((group) => group.disruption));
    const fitsBeside = (pods: Pod[]) => fits(demand, nodesOpenTo(cluster, job), pods);
    return !hasUnits && !fitsBeside(cluster.placed) && fitsBeside(without(cluster.placed, offered));
  }

  return {
    rest(until) {
      const jobs = [...new Set(cluster.placed.map(({ job }) => job))];
      const repairs = jobs.map((job) => repairsOf(cluster, job));
      if (jobs.length < 2 || repairs.some((demands) => demands.length === 0)) return;
      // After a change, the next search may be five minutes away.
      const dueAt = Math.max(
        cluster.now + 6 * minute,
        ...jobs.map((job) => job.changedAt + Math.min(gracePeriodMs, capOf(job))),
      );
      if (until <= dueAt) return void checker.count("checked 7-deadlock");
      if (cluster.hasReleases || held.pods().length > 0) return checker.excuse("7-deadlock");
      const stuck = repairs.flat().find((demand) => couldTake(demand, jobs));
      checker.verify("7-deadlock", stuck && `${stuck.job.id} waits for gangs that wait too`);
    },
  };
}
