import type { Check, Checker, Eviction } from "./checker.js";
import {
  capOf,
  gracePeriodMs,
  hasMinimum,
  type Job,
  minute,
  type Pod,
  second,
  without,
} from "./cluster.js";
import { findFullQuota, withRest } from "./fit.js";
import { isFreeInSum } from "./held-capacity.js";
import {
  brokenGroups,
  groupsOf,
  isGrowing,
  isSatisfied,
  keepsUnits,
  startsWhole,
  within,
} from "./trees.js";

/** A degraded gang waits for releases that can repair it, until they are overdue. */
const overdueAfterMs = 12 * minute;

/** Promise 2: a gang starts whole, is evicted whole, and does not stay degraded. */
export function wholeGangs(checker: Checker): Check {
  const { cluster, held } = checker;
  const degradedAt = new Map<Job, number>();
  const replacing = new Set<string>();
  let groupsDegradedAt = new Map<string, number>();
  /** When a gang that was whole was last edited. */
  const editedAt = new Map<Job, number>();

  /** B-05: a raised minimum degrades a gang only once it asks for a member, or loses one. */
  const awaitsAsks = (job: Job) =>
    editedAt.get(job) === job.changedAt && cluster.pending.every((pod) => pod.job !== job);

  const waitsToGrow = (job: Job) =>
    isGrowing(job) && cluster.runs(job) && !hasMinimum(job, cluster.running);

  function noteEdit(job: Job): void {
    const { running, now } = cluster;
    const isWhole =
      hasMinimum(job, running) && !(job.isTree && brokenGroups(job, running).length > 0);
    if (isWhole || awaitsAsks(job)) editedAt.set(job, now);
  }

  function checkTreeStart(pods: Pod[]): void {
    const [{ job }] = pods;
    const [before, after] = [cluster.running, [...cluster.running, ...pods]];
    for (const group of groupsOf(job)) {
      if (isSatisfied(job, group, after)) groupsDegradedAt.delete(`${job.id} ${group.name}`);
      if (within(job, group, pods).length === 0 || !startsWhole(job, group, before)) continue;
      const name = `${job.id} ${group.name ?? ""}`;
      checker.verify("2-group", !isSatisfied(job, group, after) && `${name} starts in part`);
    }
  }

  function checkTreeEviction(job: Job, { victims, rules }: Eviction): void {
    const { running } = cluster;
    const own = victims.filter((pod) => pod.job === job);
    const before = brokenGroups(job, running);
    const broken = brokenGroups(job, without(running, victims)).find((g) => !before.includes(g));
    checker.verify("2-evict", broken && `${job.id} ${broken.name ?? ""} is left below its minimum`);
    if (rules.get(own[0]) !== "degraded-gang")
      return checker.verify("2-unit", !keepsUnits(own, running) && `a unit of ${job.id} is split`);
    const intact = own.find((pod) => !before.some((g) => within(job, g, [pod]).length > 0));
    checker.verify("2-intact", intact && `${intact.key} is released, and its group is intact`);
  }

  function checkGroups(until: number): void {
    const trees = [...cluster.jobs.values()].filter(
      (job) => job.isTree && !awaitsAsks(job) && !isGrowing(job),
    );
    const names = trees.flatMap((job) =>
      brokenGroups(job, cluster.running).map(({ name }) => `${job.id} ${name}`),
    );
    groupsDegradedAt = new Map(
      names.map((name) => [name, groupsDegradedAt.get(name) ?? cluster.now]),
    );
    for (const [name, since] of groupsDegradedAt) {
      const job = cluster.jobs.get(name.split(" ")[0]);
      checker.verify(
        "2-degraded",
        isLate(job, since, until) && `${name} stays degraded for too long`,
      );
    }
  }

  function isLate(job: Job, since: number, until: number): boolean {
    const graces = cluster.placed.map((pod) => (pod.stopping ? pod.job.graceMs : 0));
    const releasesMs = Math.max(overdueAfterMs, ...graces.map((ms) => ms + 2 * minute));
    const dueAt =
      since + Math.min(gracePeriodMs, capOf(job)) + (cluster.hasReleases ? releasesMs : 0);
    return until > Math.max(dueAt, cluster.now) + 20 * second;
  }

  return {
    request({ kind, terminationType, applicationID }) {
      if (kind === "updateGang" && cluster.jobs.has(applicationID))
        noteEdit(cluster.jobs.get(applicationID));
      if (terminationType === "PLACEHOLDER_REPLACED") replacing.add(applicationID);
    },
    start(pods) {
      const [{ job, group }] = pods;
      const isWhole = hasMinimum(job, [...cluster.running, ...pods]);
      if (isWhole) degradedAt.delete(job);
      if (waitsToGrow(job)) checker.verify("2-growth", !isWhole && `${job.id} grows in part`);
      if (job.isTree) return checkTreeStart(pods);
      if (!group || replacing.has(job.id)) return;
      const hasMembers = cluster.placed.some((pod) => pod.job === job);
      if (
        job.isIndivisible ? cluster.runs(job) && held.expects(job) : hasMembers || held.expects(job)
      )
        return checker.excuse("2-start");
      checker.verify("2-start", !isWhole && `${job.id} starts below its minimum`);
      if (!job.gang?.minResources || job.hasStarted) return;
      const asks = withRest({ job, asks: pods });
      const isShort = findFullQuota({ job, asks }, cluster.placed) || !isFreeInSum(cluster, asks);
      checker.verify("2-total", isShort && `the minResources of ${job.id} do not fit`);
    },
    evict(eviction) {
      const { victims, rules } = eviction;
      for (const pod of victims.filter(({ job }) => waitsToGrow(job)))
        checker.verify(
          "2-growing",
          rules.get(pod) === "degraded-gang" && `${pod.key} is released for a raised minimum`,
        );
      const left = without(cluster.running, victims);
      for (const job of new Set(victims.map((pod) => pod.job))) {
        if (job.isTree) checkTreeEviction(job, eviction);
        if (!job.isIndivisible || !hasMinimum(job, cluster.running)) continue;
        const isBroken = left.some((pod) => pod.job === job) && !hasMinimum(job, left);
        checker.verify("2-evict", isBroken && `${job.id} is left below its minimum`);
      }
    },
    rest(until) {
      replacing.clear();
      checkGroups(until);
      const { running } = cluster;
      for (const job of cluster.jobs.values()) {
        if (
          !job.isIndivisible ||
          hasMinimum(job, running) ||
          !cluster.runs(job) ||
          isGrowing(job) ||
          awaitsAsks(job)
        ) {
          degradedAt.delete(job);
          continue;
        }
        if (!degradedAt.has(job)) degradedAt.set(job, cluster.now);
        checker.verify(
          "2-degraded",
          isLate(job, degradedAt.get(job), until) &&
            `${job.id} stays degraded beyond its grace period`,
        );
      }
    },
  };
}
