import type { Check, Checker } from "./checker.js";
import { type Cluster, type Demand, type Job, keysOf, minute } from "./cluster.js";
import { branchOf, outranks, possibleHolders } from "./entitlement.js";
import { fits, hasSlot, scopesOf, selects } from "./fit.js";

/** A job has at most five members, so a finite chain of preemptions stays well below this. */
const maxEvictions = 12;
/** A reservation takes effect within a few run times of the jobs that it waits for. */
const maxOvertakers = 20;
const gangPatienceMs = 10 * minute;

/** Promise 4: without submissions, completions and node changes, evictions stop. */
export function stability(checker: Checker): Check {
  const evictions = new Map<Job, number>();
  return {
    request({ kind, terminationType }) {
      const isReaction = kind === "ask" || (terminationType && terminationType !== "STOPPED_BY_RM");
      if (!isReaction) evictions.clear();
    },
    evict({ victims }) {
      for (const job of new Set(victims.map((pod) => pod.job))) {
        const count = (evictions.get(job) ?? 0) + 1;
        evictions.set(job, count);
        checker.verify("4-loop", count > maxEvictions && `${job.id} is evicted again and again`);
      }
    },
  };
}

/** Promise 8: later jobs do not overtake a feasible one for ever, and in the end all have run. */
export function noStarvation(checker: Checker): Check {
  const { cluster } = checker;
  const overtakers = new Map<Job, number>();
  const feasible = () =>
    cluster
      .demands()
      .filter((demand) => !cluster.runs(demand.job) && fits(demand, cluster.nodes, []));
  const mayPrecede = (other: Job, job: Job) =>
    other.submittedAt <= job.changedAt ||
    outranks(other, job) ||
    // The order `due` puts jobs with a short limit first, for up to a day.
    (other.hasLimit &&
      other.queues[0] === job.queues[0] &&
      job.queues[0].properties["application.sort.policy"] === "due") ||
    branchOf(other, job).some(({ guaranteed }) => guaranteed);
  return {
    request({ kind }) {
      if (kind !== "removeApplication" || !checker.isBatch) return;
      for (const { job } of feasible()) {
        const isExcused = cluster.placed.some((pod) => mayPrecede(pod.job, job));
        const count = isExcused ? 0 : (overtakers.get(job) ?? 0) + 1;
        overtakers.set(job, count);
        if (isExcused) continue;
        checker.verify(
          "8-overtaken",
          count > maxOvertakers && `${count} later jobs ran before ${job.id}`,
        );
      }
    },
    finish() {
      const left = feasible().find(({ job }) => hasSlot(cluster, job));
      checker.verify("8-never", left && `${left.job.id} is feasible and never starts`);
    },
  };
}

const fitsNow = (cluster: Cluster, demand: Demand, nodes = cluster.nodes) =>
  fits(demand, nodes, cluster.placed) && hasSlot(cluster, demand.job);

/** Promise 9: a job that fits has started, unless it could delay a reservation or nomination. */
export function noIdling(checker: Checker): Check {
  const { cluster, held } = checker;
  let hasSeenEnds = false;

  function isIdling(demand: Demand): boolean {
    if (!fitsNow(cluster, demand)) return false;
    const others = possibleHolders(cluster, demand);
    // Jobs that all fit cannot be waiting for each other.
    if (others.every((other) => fitsNow(cluster, other))) return true;
    const holders = others
      .map(({ job }) => job)
      .filter(
        (job) =>
          hasSeenEnds ||
          job.hasStarted ||
          job.requiredNode ||
          cluster.now >= job.submittedAt + gangPatienceMs,
      );
    if (scopesOf(demand.job).some(({ has }) => holders.some(has))) return false;
    const unwanted = cluster.nodes.filter(
      (node) =>
        !holders.some(
          (job) =>
            job.gang?.minResources || [...job.racks].some((rack) => selects({ job, rack }, node)),
        ),
    );
    return fitsNow(cluster, demand, unwanted);
  }

  return {
    rest() {
      // With known ends, a blocked job reserves without waiting for `gangPatienceMs`.
      hasSeenEnds ||= cluster.placed.some(({ job, stopping }) => job.hasLimit || stopping);
      if (cluster.hasReleases || held.pods().length > 0) return;
      for (const demand of cluster.demands())
        checker.verify("9-idle", isIdling(demand) && `${keysOf(demand.asks)} fits and waits`);
    },
  };
}

const shortages = [
  "no-node",
  "never",
  "account-full",
  "applications-full",
  "start-gate",
  "no-domain",
  "gang-does-not-pack",
  "refused",
];

/** Promise 10: every waiting ask has a pending reason, and the reason is true. */
export function trueReasons(checker: Checker): Check {
  const { cluster, held } = checker;

  function isFalse(demand: Demand, { kind, applicationID }): boolean {
    const own = cluster.placed.filter(({ job }) => job === demand.job);
    if (kind === "never") return fits(demand, cluster.nodes, own);
    if (kind.startsWith("kept-for"))
      return cluster.pending.every(({ job }) => job.id !== applicationID);
    return kind === "gang-incomplete" || (shortages.includes(kind) && fitsNow(cluster, demand));
  }

  return {
    reasons(waiting) {
      const reasons = new Map(
        waiting.map(({ allocationKey, obstacle }) => [allocationKey, obstacle]),
      );
      const replacing = cluster.placed.filter((pod) => pod.isPlaceholder && pod.stopping);
      for (const { key, job } of cluster.pending)
        if (replacing.every((pod) => pod.job !== job))
          checker.verify("10-missing", !reasons.get(key) && `${key} has no pending reason`);
      if (!checker.isBatch || cluster.hasReleases || held.pods().length > 0) return;
      for (const demand of cluster.demands()) {
        const [{ key }] = demand.asks;
        const reason = reasons.get(key);
        checker.verify(
          "10-false",
          reason && isFalse(demand, reason) && `${key}: ${JSON.stringify(reason)}`,
        );
      }
    },
  };
}
