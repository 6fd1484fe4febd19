import type { Check, Checker } from "./checker.js";
import { durationOf, type Job, type Pod, second, without } from "./cluster.js";
import { mayBeProtected, openNodes, possibleHolders, retryMs } from "./entitlement.js";
import { fits, hasSlot } from "./fit.js";
import { charge } from "./flavors.js";

const isUpdated = (...jobs: Job[]) => jobs.some(({ updatedAt }) => updatedAt !== undefined);

/** Equal for tasks of which one can start wherever the other can. */
const kindOf = ({ job, size, rack, flavors }: Pod) =>
  JSON.stringify([
    job.queues[0].path,
    job.user,
    job.limitMs,
    job.filters,
    job.policy,
    job.requiredNode,
    charge(size, "any"),
    rack,
    flavors,
  ]);

/** K-31 and K-32: the order of a leaf, and preemption within it, follow an update. */
export function updates(checker: Checker): Check {
  const { cluster, held } = checker;

  function precedes(a: Job, b: Job): boolean {
    if (a.priority !== b.priority) return a.priority > b.priority;
    return a.sortKey < b.sortKey && !a.queues[0].properties["application.sort.policy"];
  }

  return {
    start([pod]) {
      const { job } = pod;
      if (pod.group || job.requiredNode) return;
      // A worker may pass a reservation that holds back an equal task.
      const isExcused =
        cluster.hasReleases || job.workersAsked || held.pods().some((each) => each.job === job);
      for (const ask of cluster.pending) {
        if (ask.group || ask.job === job || !isUpdated(job, ask.job)) continue;
        if (kindOf(ask) !== kindOf(pod) || !hasSlot(cluster, ask.job)) continue;
        if (isExcused) checker.excuse("8-order");
        else
          checker.verify(
            "8-order",
            precedes(ask.job, job) && `${pod.key} starts before ${ask.key}`,
          );
      }
    },
    rest(until) {
      const at = until - retryMs;
      if (at < cluster.now || !isUpdated(...cluster.jobs.values())) return;
      const { placed } = cluster;
      for (const demand of cluster.demands()) {
        const { job, asks } = demand;
        const isDue =
          !asks[0].group &&
          !job.requiredNode &&
          job.policy.allowPreemptOther &&
          job.queues[0].properties["preemption.withinqueue"] &&
          job.changedAt + durationOf(job, "preemption.delay", 30 * second) <= at &&
          hasSlot(cluster, job) &&
          possibleHolders(cluster, demand).every((other) => other.job.queues[0] === job.queues[0]);
        const nodes = openNodes(cluster, demand, until);
        if (!isDue || fits(demand, nodes, placed)) continue;
        const victim = placed.find(
          (pod) =>
            !pod.group &&
            pod.job.queues[0] === job.queues[0] &&
            pod.job.priority < job.priority &&
            !mayBeProtected(cluster, pod, job, at) &&
            fits(demand, nodes, without(placed, [pod])),
        );
        if (checker.mayDelayEvictions(at)) checker.excuse("6-priority");
        else
          checker.verify(
            "6-priority",
            victim && `${asks[0].key} waits, and outranks ${victim.key}`,
          );
      }
    },
  };
}
