// The search for victims is greedy, so only a choice that it cannot miss is demanded: one unit that
// is enough for a single ask, and that is the cheapest on its nodes.

import type { Check, Checker, Eviction } from "./checker.js";
import {
  type Demand,
  hasMinimum,
  isSlow,
  type Job,
  keysOf,
  minute,
  type Pod,
  plainTypesOf,
  sumOf,
  typesOf,
  unsavedSince,
  usageOf,
  without,
} from "./cluster.js";
import {
  branchOf,
  findReclaim,
  guarantorsOf,
  isSurplus,
  mayBeProtected,
  openNodes,
  outranks,
  unitOf,
  withoutSurplus,
} from "./entitlement.js";
import { fits } from "./fit.js";

/** Promises 5 and 12: the cheapest legal victims are chosen, and none that causes a long wait. */
export function victimOrder(checker: Checker): Check {
  const { cluster, held } = checker;

  const lostWorkOf = (pods: Pod[]) =>
    pods.reduce(
      (sum, pod) =>
        sum + cluster.shareOf([pod]) * Math.max(10 * minute, cluster.now - unsavedSince(pod)),
      0,
    );
  /** The preemptor's part of all that preemptors wait for. The rest may justify a larger victim. */
  let ownPart = 1;
  const losesLess = (a: Pod[], b: Pod[]) => lostWorkOf(a) < 0.999 * ownPart * lostWorkOf(b);
  const shareOf = (pods: Pod[]) => pods.reduce((sum, pod) => sum + cluster.shareOf([pod]), 0);

  /** Its cost is its priority and its lost work, and nothing else. */
  const isPlain = (pod: Pod) =>
    !pod.isDriver &&
    !pod.job.isTree &&
    hasMinimum(pod.job, cluster.placed) &&
    !isSurplus(pod, cluster.placed);
  const mayEvictInTurn = ({ policy, queues: [leaf] }: Job) =>
    policy.allowPreemptOther && "preemption.withinqueue" in leaf.properties;

  /** In one leaf, a unit that is no larger is as legal, and leaves the queue as much. */
  function precedesInLeaf(unit: Pod[], other: Pod[]): boolean {
    const [a, b] = [unit[0].job, other[0].job];
    if (a.queues[0] !== b.queues[0] || (mayEvictInTurn(a) && !mayEvictInTurn(b))) return false;
    if (typesOf(unit).some((type) => sumOf(unit, type) > sumOf(other, type))) return false;
    return a.priority < b.priority || (a.priority === b.priority && losesLess(unit, other));
  }

  /** A queue without a guarantee goes first if it has less to lose, whatever fences hide. */
  function precedesQueue(unit: Pod[], { job: victim }: Pod, preemptor: Demand): boolean {
    const [{ job }] = unit;
    const [own, other] = [branchOf(job, preemptor.job), branchOf(victim, job).at(-1)];
    const isWeighted = [...cluster.queues.values()].some(({ properties }) =>
      Object.keys(properties).some((name) => name.startsWith("fairshare")),
    );
    if (!other || isWeighted || mayEvictInTurn(job) || own.some((queue) => queue.guaranteed))
      return false;
    return (
      guarantorsOf(preemptor, cluster.placed).some((queue) => !job.queues.includes(queue)) &&
      cluster.placed
        .filter((pod) => pod.job.queues.includes(other))
        .every((pod) => isPlain(pod) && !outranks(job, pod.job) && losesLess(unit, [pod]))
    );
  }

  function checkCheapest({ preemptor, victims, rules }: Eviction): void {
    const { placed } = cluster;
    if (preemptor.asks.length > 1 || preemptor.job.isTree || preemptor.job.gang?.minResources)
      return;
    if (!victims.every(isPlain) || unitOf(victims[0], placed).length < victims.length) return;
    const others = cluster.pending.filter(
      ({ key, job }) => job.policy.allowPreemptOther && key !== preemptor.asks[0].key,
    );
    ownPart = shareOf(preemptor.asks) / shareOf([...preemptor.asks, ...others]);
    const legal = placed.filter((pod) => !mayBeProtected(cluster, pod, preemptor.job));
    for (const unit of without(legal, victims).map((pod) => unitOf(pod, placed))) {
      const [{ job }] = unit;
      if (
        job === preemptor.job ||
        isSlow(job) ||
        !unit.every((pod) => isPlain(pod) && legal.includes(pod))
      )
        continue;
      // Against a fair share, a job may first run for as long as it has waited.
      const hasItsTurn = unit.some(
        ({ startedAt }) => cluster.now - startedAt < startedAt - job.submittedAt,
      );
      // And a gang, unlike a task, is legal only if its queue is ahead without its surplus members.
      const mayBeSpared =
        job.isIndivisible &&
        !victims[0].job.isIndivisible &&
        placed.some((pod) => pod.job.queues[0] === job.queues[0] && isSurplus(pod, placed));
      if ((hasItsTurn || mayBeSpared) && rules.get(victims[0]) === "fair-share") continue;
      // Promise 3: nor is a gang legal if its queue is within its guarantee without them.
      const isGuaranteed = branchOf(job, preemptor.job).some((queue) =>
        typesOf(unit).some(
          (type) => usageOf(queue, withoutSurplus(placed), type) <= queue.guaranteed?.[type],
        ),
      );
      if (mayBeSpared && isGuaranteed) continue;
      // With several types, what is lacking, and so what is legal, differs from node to node.
      if (plainTypesOf([...preemptor.asks, ...unit, ...victims]).join() !== "gpu") continue;
      const isFirstOnNodes = without(legal, unit)
        .filter(({ node }) => unit.some((pod) => pod.node === node))
        .every((pod) => isPlain(pod) && precedesInLeaf(unit, unitOf(pod, placed)));
      if (!isFirstOnNodes || !fits(preemptor, openNodes(cluster, preemptor), without(placed, unit)))
        continue;
      const isInLeaf = job.queues[0] === victims[0].job.queues[0];
      const isCheaper = isInLeaf
        ? precedesInLeaf(unit, victims)
        : precedesQueue(unit, victims[0], preemptor);
      checker.verify(
        isInLeaf ? "5-cheapest" : "12-victim",
        isCheaper && `${keysOf(victims)} is evicted, although ${keysOf(unit)} costs less`,
      );
    }
  }

  /** Tasks of one job that would fill a younger unit of the victim's leaf evict that unit. */
  function checkPrice({ preemptor, victims: [victim, more] }: Eviction): void {
    const { placed, pending } = cluster;
    const { job } = preemptor;
    const isSimple = ({ queues }: Job) =>
      queues.every(({ properties }) => Object.keys(properties).length === 0);
    if (more || job.gang || !isPlain(victim) || !isSimple(job) || !isSimple(victim.job)) return;
    if (victim.job.queues.some(({ guaranteed }) => guaranteed)) return;
    const tasks = { ...preemptor, asks: pending.filter((pod) => pod.job === job) };
    if (guarantorsOf(tasks, placed).length === 0) return;
    if (shareOf([victim]) < shareOf(preemptor.asks)) return;
    for (const unit of placed.map((pod) => unitOf(pod, placed))) {
      const isAlike = (pod: Pod) =>
        pod.job.queues[0] === victim.job.queues[0] &&
        pod.job.priority === victim.job.priority &&
        pod.startedAt < cluster.now &&
        isPlain(pod) &&
        !isSlow(pod.job) &&
        !mayBeProtected(cluster, pod, job);
      if (!unit.every(isAlike) || shareOf(unit) <= shareOf([victim])) continue;
      if (typesOf([...tasks.asks, ...unit, victim]).join() !== "gpu") continue;
      if (!fits(tasks, openNodes(cluster, preemptor), without(placed, unit))) continue;
      checker.verify(
        "5-price",
        lostWorkOf(unit) / Math.min(shareOf(unit), shareOf(tasks.asks)) <
          (0.5 * lostWorkOf([victim])) / shareOf([victim]) &&
          `${victim.key} is evicted, although ${keysOf(unit)} costs less for all of ${job.id}`,
      );
    }
  }

  function checkWait({ preemptor, victims }: Eviction): void {
    const slow = victims.find(({ job }) => isSlow(job));
    const isSettled = cluster.placed.every(({ startedAt }) => startedAt < cluster.now);
    for (const queue of slow && isSettled ? guarantorsOf(preemptor, cluster.placed) : []) {
      const prompt = findReclaim(cluster, preemptor, queue, cluster.now, (job) => !isSlow(job));
      checker.verify(
        "5-wait",
        prompt && `${slow.key} is slow to stop, and ${keysOf(prompt)} would do`,
      );
    }
  }

  return {
    assess(eviction) {
      const { preemptor, victims, rules } = eviction;
      if (!preemptor || preemptor.job.requiredNode || victims.length === 0) return;
      if (cluster.hasReleases || held.pods().length > 0 || cluster.evictionLimits.perQueueAndMinute)
        return checker.excuse("5-wait", "5-price", "5-cheapest", "12-victim");
      checkWait(eviction);
      checkPrice(eviction);
      const isOwnAndEqual = ({ job }: Pod) =>
        job.queues[0] === preemptor.job.queues[0] && job.priority === preemptor.job.priority;
      if (victims.every((pod) => rules.get(pod) !== "consolidation" && !isOwnAndEqual(pod)))
        checkCheapest(eviction);
    },
  };
}
