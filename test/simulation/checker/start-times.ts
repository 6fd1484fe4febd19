import type { Check, Checker } from "./checker.js";
import type { Demand, Pod } from "./cluster.js";
import { fits, mayFit, scopesOf } from "./fit.js";
import { nodesOpenTo, windowEdges } from "./open-times.js";

/** K-06 and K-13: a job that waits alone reserves the earliest start, in any flavor or opening. */
export function startTimes(checker: Checker): Check {
  const { cluster, held } = checker;
  const endOf = ({ startedAt, job }: Pod) => startedAt + job.limitMs;

  function findStart(variants: Demand[], test: typeof fits): number | undefined {
    const { placed, now } = cluster;
    return [now, ...placed.map(endOf), ...windowEdges(cluster)]
      .sort((a, b) => a - b)
      .find((at) => {
        const left = placed.filter((pod) => endOf(pod) > at);
        return variants.some((each) => test(each, nodesOpenTo(cluster, each.job, at), left));
      });
  }

  return {
    forecast(query) {
      if (cluster.flavors.length + windowEdges(cluster).length === 0) return;
      if (cluster.hasReleases || held.pods().length > 0) return;
      if (!cluster.placed.every((pod) => endOf(pod) > cluster.now && !pod.isPlaceholder)) return;
      const demands = cluster.demands();
      if (demands.length !== (demands[0]?.variants?.length ?? 1)) return;
      const [{ job, asks }] = demands;
      if (job.isTree || job.requiredNode || job.hasStarted || scopesOf(job).length > 0) return;
      const latest = findStart(demands, fits);
      const reason = query().find(({ allocationKey }) => allocationKey === asks[0].key)?.obstacle;
      if (latest === undefined || !reason) return;
      const startAt = reason.reservation?.startAt;
      const isRight = startAt >= findStart(demands, mayFit) && startAt <= latest;
      checker.verify(
        "8-earliest",
        !isRight && `${job.id} can start at ${latest}: ${JSON.stringify(reason)}`,
      );
    },
  };
}
