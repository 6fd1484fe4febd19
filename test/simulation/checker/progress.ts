import type { Check, Checker } from "./checker.js";
import { type Cluster, type Demand, type Job, keysOf, minute } from "./cluster.js";
import { branchOf, opensAt, outranks, possibleHolders } from "./entitlement.js";
import { findFullSlots, fits, hasSlot, mayFit, scopesOf, selects } from "./fit.js";
import { findOpening, nodesOpenTo, runTimeOf, windowEdges } from "./open-times.js";

/** A job has at most five members, so a finite chain of preemptions stays well below this. */
const maxEvictions = 12;
/** A reservation takes effect within a few run times of the jobs that it waits for. */
const maxOvertakers = 20;
const gangPatienceMs = 10 * minute;

/** Promise 4: without submissions, completions and node changes, evictions stop. */
export function stability(checker: Checker): Check {
  const evictions = new Map<string, number>();
  /** The job whose eviction the last request confirmed, and which may now be submitted anew. */
  let stopped: string | undefined;
  return {
    request({ kind, terminationType, applicationID }) {
      if (
        stopped &&
        applicationID === stopped &&
        ["removeApplication", "addApplication"].includes(kind)
      )
        return;
      stopped = terminationType === "PREEMPTED_BY_SCHEDULER" ? applicationID : undefined;
      const isReaction = kind === "ask" || (terminationType && terminationType !== "STOPPED_BY_RM");
      if (!isReaction) evictions.clear();
    },
    evict({ victims }) {
      for (const job of new Set(victims.map((pod) => pod.job))) {
        const count = (evictions.get(job.id) ?? 0) + 1;
        evictions.set(job.id, count);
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
      .filter(
        (demand) => !cluster.runs(demand.job) && fits(demand, nodesOpenTo(cluster, demand.job), []),
      );
  const mayPrecede = (other: Job, job: Job) =>
    other.submittedAt <= job.changedAt ||
    other.sortKey < job.sortKey ||
    outranks(other, job) ||
    // The order `due` puts jobs with a short limit first, for up to a day.
    (other.limitMs &&
      other.queues[0] === job.queues[0] &&
      job.queues[0].properties["application.sort.policy"] === "due") ||
    branchOf(other, job).some(({ guaranteed }) => guaranteed);
  return {
    request({ kind }) {
      if (kind !== "removeApplication" || !checker.isBatch) return;
      for (const job of new Set(feasible().map((demand) => demand.job))) {
        const isExcused = cluster.placed.some((pod) => mayPrecede(pod.job, job));
        const count = isExcused ? 0 : (overtakers.get(job) ?? 0) + 1;
        overtakers.set(job, count);
        if (isExcused) checker.excuse("8-overtaken");
        else
          checker.verify(
            "8-overtaken",
            count > maxOvertakers && `${count} later jobs ran before ${job.id}`,
          );
      }
    },
    finish() {
      // No place is held any more, so in `batch` only running jobs have a slot.
      const running = [...new Set(cluster.running.map(({ job }) => job))];
      const left = feasible().find(({ job }) =>
        checker.isBatch ? !findFullSlots(job, running) : hasSlot(cluster, job),
      );
      checker.verify("8-never", left && `${left.job.id} is feasible and never starts`);
    },
  };
}

const fitsNow = (cluster: Cluster, demand: Demand, nodes = cluster.nodes) =>
  fits(
    demand,
    nodesOpenTo(cluster, demand.job).filter((node) => nodes.includes(node)),
    cluster.placed,
  ) && hasSlot(cluster, demand.job);

/** Promise 9: a job that fits has started, unless it could delay a reservation or nomination. */
export function noIdling(checker: Checker): Check {
  const { cluster, held } = checker;
  let hasSeenEnds = false;
  let hasSeenOverrun = false;

  function delaysNoHolder(demand: Demand): boolean {
    const others = possibleHolders(cluster, demand);
    // Jobs that all fit cannot be waiting for each other.
    const fitsAny = (other: Demand) => (other.variants ?? [other]).some((v) => fitsNow(cluster, v));
    if (others.every(fitsAny)) return true;
    const holders = others.filter(
      ({ job }) =>
        hasSeenEnds ||
        job.hasStarted ||
        job.requiredNode ||
        cluster.now >= job.submittedAt + gangPatienceMs,
    );
    if (scopesOf(demand.job).some(({ has }) => holders.some(({ job }) => has(job)))) return false;
    // Work that ends before the nodes of a holder open cannot delay it.
    const endAt = cluster.now + ((!hasSeenOverrun && demand.job.limitMs) || Infinity);
    const delayed = holders.filter(
      (other) => other.job.gang?.minResources || opensAt(cluster, other) < endAt,
    );
    const unwanted = cluster.nodes.filter(
      (node) =>
        !delayed.some(
          ({ job, asks }) =>
            job.gang?.minResources ||
            [...job.racks].some((rack) => asks.some((ask) => selects({ ...ask, rack }, node))),
        ),
    );
    return fitsNow(cluster, demand, unwanted);
  }

  return {
    rest(until) {
      hasSeenOverrun ||= cluster.placed.some(
        ({ job, startedAt }) => startedAt + job.limitMs < until,
      );
      // With known ends, a blocked job reserves without waiting for `gangPatienceMs`.
      hasSeenEnds ||= cluster.placed.some(({ job, stopping }) => job.limitMs || stopping);
      hasSeenEnds ||= windowEdges(cluster).length > 0;
      const isUnsettled = cluster.hasReleases || held.pods().length > 0;
      for (const demand of cluster.demands()) {
        const isFitting = !isUnsettled && fitsNow(cluster, demand);
        if (isUnsettled || (isFitting && !delaysNoHolder(demand))) checker.excuse("9-idle");
        else checker.verify("9-idle", isFitting && `${keysOf(demand.asks)} fits and waits`);
      }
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

  /** K-16. The reason of a tree may be that of another choice of groups. */
  function isFalseWindow(demand: Demand, reason): boolean {
    const { job } = demand;
    if (fitsNow(cluster, demand) || cluster.nodes.length === nodesOpenTo(cluster, job).length)
      return true;
    if (job.isTree || job.gang?.minResources) return false;
    const latest = findOpening(cluster, job, (nodes) => fits(demand, nodes, cluster.placed));
    const at = reason.opensAt ?? Infinity;
    if (at > latest || at < opensAt(cluster, demand)) return true;
    if (reason.backfillUntil === undefined) return false;
    const limitMs = reason.backfillUntil - cluster.now;
    return (
      limitMs >= runTimeOf(job) ||
      !mayFit(demand, nodesOpenTo(cluster, { ...job, limitMs }), cluster.placed)
    );
  }

  function isFalse(demand: Demand, whole): boolean {
    const reason = whole.flavors?.find(({ flavor }) => flavor === demand.flavor)?.obstacle ?? whole;
    const { kind, applicationID } = reason;
    if (kind === "window")
      return reason === whole && demand.variants?.length > 1
        ? fitsNow(cluster, demand)
        : isFalseWindow(demand, reason);
    const own = cluster.placed.filter(({ job }) => job === demand.job);
    if (kind === "never") return fits(demand, cluster.nodes, own);
    if (kind.startsWith("kept-for"))
      return cluster.pending.every(({ job }) => job.id !== applicationID);
    const fitsButForWindows =
      fits(demand, cluster.nodes, cluster.placed) && hasSlot(cluster, demand.job);
    return (
      kind === "gang-incomplete" ||
      (shortages.includes(kind) &&
        (demand.job.isTree ? fitsNow(cluster, demand) : fitsButForWindows))
    );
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
      if (!checker.isBatch) return;
      for (const demand of cluster.demands()) {
        const [{ key }] = demand.asks;
        const reason = reasons.get(key);
        if (cluster.hasReleases || held.pods().length > 0) checker.excuse("10-false");
        else
          checker.verify(
            "10-false",
            reason && isFalse(demand, reason) && `${key}: ${JSON.stringify(reason)}`,
          );
      }
    },
  };
}
