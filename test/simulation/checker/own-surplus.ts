// A running gang that lacks members of its minimum takes their room from its own surplus members.
import type { Check, Checker, Eviction } from "./checker.js";
import {
  type Cluster,
  countIn,
  durationOf,
  hasMinimum,
  keysOf,
  type Pod,
  second,
  without,
} from "./cluster.js";
import { missingOf } from "./deadlocks.js";
import { findProtection, openNodes, retryMs, searchVictims } from "./entitlement.js";
import { fits } from "./fit.js";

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
  const isSpare = ([{ job, group }, more]: Pod[], left: Pod[]) =>
    !more && countIn(left, job, group) > job.minimum[group];

  return {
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
          const fitsBeside = (pods: Pod[]) => fits(demand, openNodes(cluster, demand, until), pods);
          const found = until > at + retryMs && searchVictims(placed, own, isSpare, fitsBeside);
          checker.verify("7-surplus", found?.length > 0 && `${job.id} waits for ${keysOf(found)}`);
        }
      }
    },
  };
}
