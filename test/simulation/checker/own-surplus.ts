// A running gang that lacks members of its minimum takes their room from its own surplus members.
import type { Check, Checker, Eviction } from "./checker.js";
import {
  type Cluster,
  countIn,
  durationOf,
  hasMinimum,
  type Job,
  keysOf,
  type Pod,
  second,
  without,
} from "./cluster.js";
import { missingOf } from "./deadlocks.js";
import { findProtection, openNodes, retryMs, searchVictims } from "./entitlement.js";
import { fits, withRest } from "./fit.js";
import { windowsAgainst } from "./open-times.js";

/** Whether a gang lacks members, and has its minimum with them and without its victims. */
export function takesOwnSurplus(cluster: Cluster, eviction: Eviction, pod: Pod): boolean {
  const { job, asks } = eviction.preemptor;
  const after = [...without(cluster.running, eviction.victims), ...asks];
  return (
    pod.job === job && !pod.isDriver && !hasMinimum(job, cluster.running) && hasMinimum(job, after)
  );
}

/** Promise 7: a gang's own surplus members do not keep it below its minimum. */
export function ownSurplus(checker: Checker): Check {
  const { cluster } = checker;
  /** The gangs whose driver was preempted and has not started again. They are not under repair. */
  const preempted = new Set<Job>();
  // During a repair, the workers within `minResources` stay in the minimum without their driver.
  // Evicting one for the driver would only exchange one missing member for another.
  const keepsWorkers = (job: Job) => job.workersAdmitted > 0 && !preempted.has(job);
  const neededOf = (job: Job, group: string) =>
    group === "g1" && keepsWorkers(job) ? job.workersAdmitted : job.minimum[group];
  const isSpare = ([{ job, group }, more]: Pod[], left: Pod[]) =>
    !more && countIn(left, job, group) > neededOf(job, group);

  return {
    evict({ rules }) {
      for (const [{ job, isDriver, node }, rule] of rules) {
        // A window takes a node from a gang, unless it books that node for other queues.
        const isBooked = windowsAgainst(job, node, cluster.now).some((w) => w.evict && w.queues);
        if (isDriver && (rule !== "window" || isBooked)) preempted.add(job);
      }
    },
    start(pods) {
      for (const { job, isDriver } of pods) if (isDriver) preempted.delete(job);
    },
    rest(until) {
      const { placed, running } = cluster;
      for (const job of new Set(running.map((pod) => pod.job))) {
        if (job.isTree || job.requiredNode || hasMinimum(job, running)) continue;
        // It may first wait for its preemption delay, to evict other jobs instead.
        const delayMs = durationOf(job, "preemption.delay", 30 * second);
        const at = Math.max(cluster.now, job.changedAt + delayMs) + retryMs;
        const own = placed.filter(
          (pod) =>
            pod.job === job &&
            !pod.isDriver &&
            isSpare([pod], running) &&
            !findProtection(cluster, pod, job),
        );
        for (const demand of own.length > 0 ? missingOf(cluster, job) : []) {
          if (checker.mayDelayEvictions(cluster.now) && until > at + retryMs) {
            checker.excuse("7-surplus");
            continue;
          }
          // Workers that stay already occupy the rest of `minResources`.
          const asks = keepsWorkers(job) ? demand.asks : withRest(demand);
          const fitsBeside = (pods: Pod[]) =>
            fits(demand, openNodes(cluster, demand, until), pods, asks);
          const found = until > at + retryMs && searchVictims(placed, own, isSpare, fitsBeside);
          checker.verify("7-surplus", found?.length > 0 && `${job.id} waits for ${keysOf(found)}`);
        }
      }
    },
  };
}
