// Evictions for a fair share, for an older job and by consolidation. No promise demands every one
// that is possible, so this demands only the plainest: for a single ask that needs only GPUs.

import type { Check, Checker } from "./checker.js";
import {
  type Demand,
  durationOf,
  hasMinimum,
  type Job,
  keysOf,
  minute,
  type Pod,
  plainTypesOf,
  type Queue,
  second,
  sumOf,
  typesOf,
  unsavedSince,
  usageOf,
  without,
} from "./cluster.js";
import {
  guarantorsOf,
  isSurplus,
  mayBeProtected,
  openNodes,
  possibleHolders,
  retryMs,
  unitOf,
} from "./entitlement.js";
import { findFullQuota, fits, hasSlot } from "./fit.js";
import { nodesOpenTo } from "./open-times.js";

/** A budget holds what it regains in this time. */
const refillMs = 60 * 60 * minute;

/** The part of the cluster by which the budget of a job's leaf refills. */
const rateOf = ({ queues }: Job) =>
  (Number.parseFloat(queues[0].properties["preemption.lostworkbudget"] ?? "1") / 100) *
  0.8 ** (queues.length - 1);

/** Promise 4: they keep to the budget of lost work, and within it, those that are due happen. */
export function optionalEvictions(checker: Checker): Check {
  const { cluster } = checker;
  /** By leaf, at least what its jobs have wasted; and at most what all have. */
  const charged = new Map<Queue, number>();
  let spent = 0;
  const preemptors = new Set<Job>();

  /** All the work of a node, if another node would take it and the demand could then start. */
  function findMove(demand: Demand, at: number): Pod[] | undefined {
    const { placed } = cluster;
    const { job, asks } = demand;
    const isOwner = guarantorsOf(demand, placed).length > 0;
    const isPatient =
      at >= job.changedAt + 10 * minute && possibleHolders(cluster, demand).length === 0;
    const mayMove = (pod: Pod) => {
      const mode = pod.job.queues[0].properties["preemption.consolidation"];
      return (
        mode &&
        (isOwner || (mode === "always" && isPatient)) &&
        pod.job !== job &&
        pod.job.policy.movable !== false &&
        !pod.job.isTree &&
        !pod.isPlaceholder &&
        hasMinimum(pod.job, placed) &&
        (!(pod.group || pod.isDriver) ||
          placed.filter((each) => each.job === pod.job).length === 1) &&
        !mayBeProtected(cluster, pod, job, at) &&
        cluster.shareOf([pod]) <= cluster.shareOf(asks)
      );
    };
    const nodes = openNodes(cluster, demand, at + retryMs);
    const isOverfull = cluster.nodes.some((node) =>
      typesOf(placed).some(
        (type) => sumOf(placed, type, (pod) => pod.node === node) > node.size[type],
      ),
    );
    if (isOverfull || findFullQuota(demand, placed)) return undefined;
    return nodes
      .map((node) => ({ node, pods: placed.filter((pod) => pod.node === node) }))
      .find(({ node, pods }) => {
        const left = without(placed, pods);
        const takes = (other) =>
          other !== node &&
          pods.every((pod) =>
            openNodes(cluster, { job: pod.job, asks: [pod] }, at + retryMs).includes(other),
          ) &&
          fits({ job: pods[0].job, asks: pods }, [other], left);
        return (
          pods.length > 0 && pods.every(mayMove) && fits(demand, [node], left) && nodes.some(takes)
        );
      })?.pods;
  }

  /** A unit of the sibling that borrows most, if that would still borrow as much as the demand. */
  function findUnfair(demand: Demand, at: number): Pod[] | undefined {
    const { placed, pending } = cluster;
    const { job, asks } = demand;
    const [leaf, parent] = job.queues;
    const { properties } = parent;
    if (!properties["fairshare.reclaim"] || properties["fairshare.halflife"] || preemptors.has(job))
      return undefined;
    const siblings = [...cluster.queues.values()].filter(
      ({ path }) => path.replace(/\.[^.]*$/, ".") === `${parent.path}.`,
    );
    if (siblings.some(({ guaranteed }) => guaranteed && Object.keys(guaranteed).join() !== "gpu"))
      return undefined;
    const levelOf = (queue: Queue, pods: Pod[]) =>
      Math.max(0, usageOf(queue, pods, "gpu") - (queue.guaranteed?.gpu ?? 0)) /
      Number(queue.properties["fairshare.weight"] ?? 1);
    const waiting = siblings.filter((queue) =>
      pending.some((ask) => ask.job.queues.includes(queue)),
    );
    if (waiting.some((queue) => levelOf(queue, placed) < levelOf(leaf, placed))) return undefined;
    const wanted = levelOf(leaf, [...placed, ...asks]);
    const highest = Math.max(...siblings.map((queue) => levelOf(queue, placed)));
    const isAhead = (queue: Queue) =>
      siblings.includes(queue) &&
      levelOf(queue, placed) === highest &&
      placed.every(
        (pod) => pod.job.queues[0] !== queue || !(pod.job.isTree || isSurplus(pod, placed)),
      );
    return placed
      .filter((pod) => wanted > 0 && isAhead(pod.job.queues[0]))
      .map((pod) => unitOf(pod, placed))
      .find(
        (unit) =>
          unit.every((pod) => pod.size.gpu && !mayBeProtected(cluster, pod, job, at)) &&
          levelOf(unit[0].job.queues[0], without(placed, unit)) >= wanted &&
          fits(demand, openNodes(cluster, demand, at + retryMs), without(placed, unit)),
      );
  }

  function isDue(demand: Demand, at: number): boolean {
    const { job, asks } = demand;
    return (
      asks.length === 1 &&
      plainTypesOf(asks).join() === "gpu" &&
      !job.isTree &&
      !job.gang?.minResources &&
      job.policy.allowPreemptOther &&
      !job.requiredNode &&
      hasSlot(cluster, job) &&
      job.changedAt + durationOf(job, "preemption.delay", 30 * second) <= at &&
      spent < rateOf(job) * refillMs &&
      !fits(demand, nodesOpenTo(cluster, job), cluster.placed)
    );
  }

  return {
    evict({ preemptor, victims, rules }) {
      if (!preemptor) return;
      const { job } = preemptor;
      const runMs = (pod: Pod) =>
        Math.min(60 * minute, Math.max(10 * minute, cluster.now - unsavedSince(pod)));
      const lost = victims.reduce(
        (sum, pod) => sum + Math.min(1, cluster.shareOf([pod])) * runMs(pod),
        0,
      );
      const equals = victims.filter(
        (pod) => rules.get(pod) === "priority" && pod.job.priority === job.priority,
      );
      const isByAge = equals.some((pod) => !pod.job.isTree && !isSurplus(pod, cluster.running));
      if (isByAge) checker.count("evictions newer");
      const isOptional =
        isByAge || victims.some((pod) => ["fair-share", "consolidation"].includes(rules.get(pod)));
      preemptors.add(job);
      if (isOptional || equals.length > 0) spent += lost;
      if (!isOptional) return;
      const before = charged.get(job.queues[0]) ?? 0;
      const isOverdrawn = before > rateOf(job) * (refillMs + cluster.now) + second;
      checker.verify("4-budget", isOverdrawn && `${job.id} evicts beyond its budget of lost work`);
      charged.set(job.queues[0], before + lost);
    },
    rest(until) {
      const at = until - retryMs;
      if (at < cluster.now) return;
      // Node filters may refuse a new place, or need victims of their own.
      const hasFilters = [...cluster.jobs.values()].some(
        ({ filters = {} }) => filters.avoids || filters.port || filters.together,
      );
      for (const demand of cluster.demands().filter((each) => isDue(each, at))) {
        if (hasFilters || checker.mayDelayEvictions(at)) {
          checker.excuse("4-consolidation", "4-fair-share");
          continue;
        }
        const [moved, unfair] = [findMove(demand, at), findUnfair(demand, at)];
        const waits = `${keysOf(demand.asks)} waits, and could`;
        checker.verify("4-consolidation", moved && `${waits} move ${keysOf(moved)}`);
        checker.verify("4-fair-share", unfair && `${waits} evict ${keysOf(unfair)}`);
      }
    },
  };
}
