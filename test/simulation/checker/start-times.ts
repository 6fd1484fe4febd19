import type { Check, Checker } from "./checker.js";
import { type Demand, type Job, minute, type Pod } from "./cluster.js";
import { fits, mayFit, scopesOf } from "./fit.js";
import { nodesOpenTo, windowEdges, windowsAgainst } from "./open-times.js";

/** B-26: the least wait before a holder is suspended, and how long it then has no reservation. */
const [suspendableAfterMs, suspensionMs] = [4 * 60 * minute, 12 * 60 * minute];

/** K-06 and K-13: a job that waits alone reserves the earliest start, in any flavor or opening. */
export function startTimes(checker: Checker): Check {
  const { cluster, held } = checker;
  const mayBeSuspendedUntil = new Map<Job, number>();
  const endOf = ({ startedAt, job }: Pod) => startedAt + job.limitMs;

  /** K-14: a window may end a pod earlier. */
  function evictedAt(pod: Pod): number {
    const evicts = (at: number) =>
      at < endOf(pod) &&
      !pod.job.policy.neverPreempt &&
      windowsAgainst(pod.job, pod.node, at).some(({ evict }) => evict);
    return Math.min(...windowEdges(cluster).filter(evicts));
  }

  /** @param isLowerBound  an eviction takes the whole job, and not only the pod */
  function findStart(variants: Demand[], isLowerBound: boolean): number | undefined {
    const { placed, now } = cluster;
    const test = isLowerBound ? mayFit : fits;
    const unitOf = (pod: Pod) =>
      isLowerBound ? placed.filter(({ job }) => job === pod.job) : [pod];
    const ends = placed.map((pod) => Math.min(endOf(pod), ...unitOf(pod).map(evictedAt)));
    return [now, ...ends, ...windowEdges(cluster)]
      .sort((a, b) => a - b)
      .find((at) => {
        const left = placed.filter((_, i) => ends[i] > at);
        return variants.some((each) => test(each, nodesOpenTo(cluster, each.job, at), left));
      });
  }

  return {
    start([{ job: passer }]) {
      const isOwner = passer.queues.some(({ guaranteed }) => guaranteed);
      for (const { job } of cluster.pending) {
        const hasWaited = cluster.now - job.submittedAt > suspendableAfterMs;
        if (hasWaited && (isOwner || passer.priority > job.priority))
          mayBeSuspendedUntil.set(job, cluster.now + suspensionMs);
      }
    },
    forecast(query) {
      if (cluster.flavors.length + windowEdges(cluster).length === 0) return;
      if (!cluster.placed.every((pod) => endOf(pod) > cluster.now && !pod.isPlaceholder)) return;
      const demands = cluster.demands();
      if (demands.length !== (demands[0]?.variants?.length ?? 1)) return;
      const [{ job, asks }] = demands;
      const isPlain = !job.isTree && !job.requiredNode && !job.hasStarted && !scopesOf(job).length;
      if (!isPlain || cluster.hasReleases || held.pods().length > 0)
        return checker.excuse("8-earliest");
      const latest = findStart(demands, false);
      const reason = query().find(({ allocationKey }) => allocationKey === asks[0].key)?.obstacle;
      if (latest === undefined || !reason) return;
      if (!reason.reservation && cluster.now < mayBeSuspendedUntil.get(job))
        return checker.excuse("8-earliest");
      const startAt = reason.reservation?.startAt;
      const isRight = startAt >= findStart(demands, true) && startAt <= latest;
      checker.verify(
        "8-earliest",
        !isRight && `${job.id} can start at ${latest}: ${JSON.stringify(reason)}`,
      );
    },
  };
}
