import type { Check, Checker, Eviction } from "./checker.js";
import {
  durationOf,
  hasMinimum,
  includes,
  isSlow,
  keysOf,
  type Node,
  type Pod,
  usageOf,
  without,
} from "./cluster.js";
import {
  branchOf,
  findProtection,
  isSurplus,
  openNodes,
  outranks,
  possibleHolders,
  searchVictims,
} from "./entitlement.js";
import { fits } from "./fit.js";
import { nodesOpenTo } from "./open-times.js";
import { brokenGroups, keepsUnits } from "./trees.js";

/** Promise 5: the preemptor starts, every victim is needed, and none has only just started. */
export function usefulEvictions(checker: Checker): Check {
  const { cluster, held } = checker;
  let open: (Eviction & { at: number; nodes: Node[]; takers: Pod[] })[] = [];
  /** When a release last became overdue. A preemptor may then give up its nominated nodes. */
  let overdueAt = -1;
  /** The evictions whose preemptor asked for another member, and when that one may first preempt. */
  const outgrown = new Map<Eviction, number>();

  /** The stopped victims whose capacity stays nominated until a grown gang can search for the rest. */
  function nominatedForOthers({ job }: Eviction["preemptor"]): Pod[] {
    return [...outgrown].flatMap(([{ preemptor, victims }, searchesAt]) => {
      if (preemptor.job === job || cluster.now > searchesAt) return [];
      const hasGrown = cluster
        .demandsOf(preemptor.job)
        .some(
          ({ asks }) =>
            asks.length > preemptor.asks.length &&
            preemptor.asks.every((ask) => includes(asks, ask)),
        );
      return hasGrown ? without(victims, cluster.placed) : [];
    });
  }

  /** Some victims of one job that could have kept running. */
  function findSpared({ preemptor, victims }: Eviction, candidates: Pod[]): Pod[] | undefined {
    const left = [...without(cluster.placed, victims), ...nominatedForOthers(preemptor)];
    const running = without(cluster.running, victims);
    return [...new Set(candidates.map(({ job }) => job))]
      .flatMap((job) => subsetsOf(candidates.filter((pod) => pod.job === job)).slice(1))
      .filter((kept) => isViable(kept, [...running, ...kept], victims))
      .find((kept) => fits(preemptor, openNodes(cluster, preemptor), [...left, ...kept]));
  }

  /** Surplus members of the same leaf and priority that would have saved a whole gang. */
  function findSurplus({ preemptor, victims }: Eviction): Pod[] | undefined {
    const { placed } = cluster;
    const [{ job }] = victims;
    const isWholeGang = hasMinimum(job, victims) && victims.every((pod) => pod.job === job);
    if (!job.isIndivisible || !isWholeGang || hasMinimum(job, without(placed, victims)))
      return undefined;
    const candidates = placed.filter(
      (pod) =>
        pod.job.queues[0] === job.queues[0] &&
        pod.job.priority === job.priority &&
        isSurplus(pod, placed) &&
        !isSlow(pod.job) &&
        !findProtection(cluster, pod, preemptor.job),
    );
    // If the queue would lose more, its guarantee or fair share could justify the choice.
    const losesLess = (left: Pod[]) =>
      candidates
        .flatMap(({ size }) => Object.keys(size))
        .every(
          (type) =>
            usageOf(job.queues[0], left, type) >=
            usageOf(job.queues[0], without(placed, victims), type),
        );
    const keepsGuarantees = (left: Pod[]) =>
      branchOf(job, preemptor.job).every((queue) =>
        Object.entries(queue.guaranteed ?? {}).every(
          ([type, n]) => usageOf(queue, left, type) >= n,
        ),
      );
    const isLegal = (unit: Pod[], left: Pod[]) =>
      unit.every((pod) => isSurplus(pod, left)) &&
      [losesLess, keepsGuarantees].every((holds) => holds(without(left, unit)));
    return searchVictims(placed, candidates, isLegal, (left) =>
      fits(preemptor, openNodes(cluster, preemptor), [...left, ...nominatedForOthers(preemptor)]),
    );
  }

  /** A required-node ask takes nominated capacity, also if the eviction has only just unblocked it. */
  function isTakenBy(takers: Pod[], preemptor: Eviction["preemptor"]): boolean {
    // The taken node counts even if a further required-node ask has closed it since.
    const taken = nodesOpenTo(cluster, preemptor.job).filter(({ id }) =>
      takers.some(({ job }) => job.requiredNode === id),
    );
    const nodes = [...new Set([...openNodes(cluster, preemptor), ...taken])];
    const fitsBeside = (pods: Pod[]) => fits(preemptor, nodes, pods);
    const sharesQuota = ({ job }: Pod) =>
      job.queues.some(
        (queue) => (queue.max || queue.limits?.length) && preemptor.job.queues.includes(queue),
      );
    // Once the nomination is broken, other work may take the rest of it.
    const earlier = cluster.placed.filter(({ startedAt }) => startedAt < takers[0]?.startedAt);
    return (
      takers.some(sharesQuota) ||
      (takers.length > 0 && fitsBeside(earlier) && !fitsBeside([...earlier, ...takers]))
    );
  }

  function checkNeed(eviction: Eviction): void {
    const { preemptor, victims, rules } = eviction;
    const { job } = preemptor;
    const isMoving = [...rules.values()].includes("consolidation");
    if (held.pods().length > 0 || isMoving || job.gang?.topology?.preferred)
      return checker.excuse("5-spared", "5-surplus");
    // Victims in its own leaf may serve to bring the preemptor within its guarantee.
    const isOwn = (pod: Pod) => pod.job.queues[0] === job.queues[0];
    const isByPriority = victims.every((pod) => isOwn(pod) && outranks(job, pod.job));
    const isRepair = victims.every((pod) => pod.job === job);
    // Free capacity is of no use to a repair if it is reserved.
    if (isRepair && possibleHolders(cluster, preemptor).some((other) => other.job !== job))
      return checker.excuse("5-spared");
    const candidates = victims.filter((pod) => isByPriority || isRepair || !isOwn(pod));
    const spared = findSpared(eviction, candidates);
    checker.verify("5-spared", spared && `${job.id} would fit beside ${keysOf(spared)}`);
    if (spared || candidates.length === 0) return;
    if (checker.mayDelayEvictions(cluster.now)) return checker.excuse("5-surplus");
    const surplus = findSurplus(eviction);
    checker.verify("5-surplus", surplus && `the surplus members ${keysOf(surplus)} would suffice`);
  }

  return {
    request({ kind, applicationID }) {
      for (const eviction of kind === "ask" ? open : []) {
        const { job } = eviction.preemptor;
        if (job.id === applicationID)
          outgrown.set(eviction, cluster.now + durationOf(job, "preemption.delay", 30_000));
      }
    },
    assess(eviction) {
      const fresh = eviction.victims.find(({ startedAt }) => startedAt === cluster.now);
      checker.verify("5-instant", fresh && `${fresh.key} is started and evicted at once`);
      if (eviction.preemptor) checkNeed(eviction);
    },
    evict(eviction) {
      if (eviction.preemptor)
        open.push({
          ...eviction,
          at: cluster.now,
          nodes: nodesOpenTo(cluster, eviction.preemptor.job),
          takers: [],
        });
    },
    start(pods) {
      const [{ job }] = pods;
      for (const { takers } of job.requiredNode ? open : []) takers.push(...pods);
      for (const _ of pods) {
        const served = open.find(({ preemptor }) => preemptor.job === job);
        if (served) checker.count("checked 5-starts");
        open = open.filter((each) => each !== served);
      }
    },
    rest(until) {
      for (const pod of cluster.placed)
        if (pod.overdueAt <= until) overdueAt = Math.max(overdueAt, pod.overdueAt);
      // A preemptor may also count on releases that were requested for other reasons.
      if (cluster.hasReleases) return;
      for (const { preemptor, victims, at, nodes, takers } of open.splice(0)) {
        const { job, asks } = preemptor;
        const isOutranked = [...cluster.jobs.values()].some(
          (other) =>
            Math.max(other.submittedAt, other.updatedAt ?? 0, job.updatedAt ?? 0) > at &&
            (other.requiredNode || outranks(other, job)),
        );
        // A higher priority may preempt the place that is held for the workers, which emits nothing.
        const hasLostPlace =
          job.gang?.minResources &&
          cluster.running.some((pod) => pod.startedAt > at && outranks(pod.job, job));
        const hasChanged =
          cluster.changedAt > at || job.changedAt > at || isOutranked || hasLostPlace;
        const isTooLate = nodes.some((node) => !nodesOpenTo(cluster, job).includes(node));
        if (hasChanged || isTooLate || overdueAt > at || isTakenBy(takers, preemptor)) {
          checker.excuse("5-starts");
          continue;
        }
        const waits = asks.some((ask) => includes(cluster.pending, ask));
        checker.verify("5-starts", waits && `${job.id} evicted ${keysOf(victims)} and still waits`);
      }
    },
  };
}

/** Whether some victims of one job would be of use if they kept running. */
function isViable(kept: Pod[], running: Pod[], victims: Pod[]): boolean {
  const [{ job }] = kept;
  if (job.isTree) return keepsUnits(kept, victims) && brokenGroups(job, running).length === 0;
  return !job.isIndivisible || hasMinimum(job, running);
}

const subsetsOf = ([first, ...rest]: Pod[]): Pod[][] =>
  first ? subsetsOf(rest).flatMap((set) => [set, [first, ...set]]) : [[]];
