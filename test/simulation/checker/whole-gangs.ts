import type { Check, Checker } from "./checker.js";
import { gracePeriodMs, hasMinimum, type Job, minute, second, without } from "./cluster.js";
import { findFullQuota, withRest } from "./fit.js";
import { isFreeInSum } from "./held-capacity.js";

/** A degraded gang waits for releases that can repair it, until they are overdue. */
const overdueAfterMs = 12 * minute;

/** Promise 2: a gang starts whole, is evicted whole, and does not stay degraded. */
export function wholeGangs(checker: Checker): Check {
  const { cluster, held } = checker;
  const degradedAt = new Map<Job, number>();
  const replacing = new Set<string>();
  return {
    request({ terminationType, applicationID }) {
      if (terminationType === "PLACEHOLDER_REPLACED") replacing.add(applicationID);
    },
    start(pods) {
      const [{ job, group }] = pods;
      const isWhole = hasMinimum(job, [...cluster.running, ...pods]);
      if (isWhole) degradedAt.delete(job);
      if (!group || replacing.has(job.id)) return;
      const hasMembers = cluster.placed.some((pod) => pod.job === job);
      if (
        job.isIndivisible ? cluster.runs(job) && held.expects(job) : hasMembers || held.expects(job)
      )
        return;
      checker.verify("2-start", !isWhole && `${job.id} starts below its minimum`);
      if (!job.gang?.minResources || job.hasStarted) return;
      const asks = withRest({ job, asks: pods });
      const isShort = findFullQuota({ job, asks }, cluster.placed) || !isFreeInSum(cluster, asks);
      checker.verify("2-total", isShort && `the minResources of ${job.id} do not fit`);
    },
    evict({ victims }) {
      const left = without(cluster.running, victims);
      for (const job of new Set(victims.map((pod) => pod.job))) {
        if (!job.isIndivisible || !hasMinimum(job, cluster.running)) continue;
        const isBroken = left.some((pod) => pod.job === job) && !hasMinimum(job, left);
        checker.verify("2-evict", isBroken && `${job.id} is left below its minimum`);
      }
    },
    rest(until) {
      replacing.clear();
      const { running } = cluster;
      for (const job of cluster.jobs.values()) {
        if (!job.isIndivisible || hasMinimum(job, running) || !cluster.runs(job)) {
          degradedAt.delete(job);
          continue;
        }
        if (!degradedAt.has(job)) degradedAt.set(job, cluster.now);
        const dueAt =
          degradedAt.get(job) + gracePeriodMs + (cluster.hasReleases ? overdueAfterMs : 0);
        const isLate = until > Math.max(dueAt, cluster.now) + 20 * second;
        checker.verify("2-degraded", isLate && `${job.id} stays degraded beyond its grace period`);
      }
    },
  };
}
