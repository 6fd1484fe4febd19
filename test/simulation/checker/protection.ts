import type { Check, Checker, Eviction } from "./checker.js";
import {
  countIn,
  type Demand,
  hasMinimum,
  keysOf,
  minute,
  ownedTypesOf,
  type Pod,
  sumOf,
  typesOf,
  usageOf,
  without,
} from "./cluster.js";
import { endsDeadlock, repairsOf } from "./deadlocks.js";
import {
  branchOf,
  findProtection,
  isExtended,
  isSurplus,
  mayCover,
  searchVictims,
  sharesFairly,
  withoutSurplus,
} from "./entitlement.js";
import { conflicts, findFullQuota, freeOn, lacks, withRest } from "./fit.js";
import { isFlavorType } from "./flavors.js";
import { takesOwnSurplus } from "./own-surplus.js";
import { minimalSets, withWholeUnits } from "./trees.js";

/** Promise 3: a queue loses work to another only while it borrows what the preemptor lacks. */
export function protection(checker: Checker): Check {
  const { cluster, held } = checker;

  /** Whether the configuration enables the rule that an eviction names. */
  function isEnabled({ preemptor, victims, rules }: Eviction, pod: Pod): boolean {
    const { job } = preemptor;
    const { properties } = pod.job.queues[0];
    const left = without(cluster.running, victims);
    // A driver may ask for nothing that a guarantee names, unlike its workers.
    const isCoveredBy = (queues) =>
      [preemptor.asks, withRest(preemptor)].some((asks) =>
        queues.some((queue) => mayCover(queue, asks, left)),
      );
    const waitedMs = cluster.now - job.submittedAt;
    if (rules.get(pod) === "consolidation") {
      const mode = properties["preemption.consolidation"];
      const isEntitled = isCoveredBy(job.queues) || (mode === "always" && waitedMs >= 10 * minute);
      const isLarger = cluster.shareOf([pod]) > cluster.shareOf(withRest(preemptor));
      return mode && isEntitled && !isLarger && pod.job.policy.movable !== false;
    }
    if (pod.job.queues[0] === job.queues[0]) {
      const mode = properties["preemption.withinqueue"];
      // A worker within `minResources` joins the minimum, unless the gang is a tree or a unit.
      const isAdmitted = !job.isIndivisible && !job.isTree && repairsOf(cluster, job).length > 0;
      const wantsSurplus =
        Object.keys(job.minimum).length > 0 && hasMinimum(job, cluster.running) && !isAdmitted;
      // A group of a tree can have surplus while another group waits for a replacement.
      const isExtra = countIn(cluster.running, pod.job, pod.group) > pod.job.minimum[pod.group];
      const ranksLower =
        pod.job.priority === job.priority && (isExtra || isSurplus(pod, cluster.running));
      if (pod.job.priority < job.priority || (ranksLower && !wantsSurplus))
        return mode !== undefined;
      return mode === "newer" && waitedMs >= 60 * minute && pod.job.submittedAt >= job.submittedAt;
    }
    return rules.get(pod) === "fair-share"
      ? sharesFairly(job)
      : isCoveredBy(branchOf(job, pod.job));
  }

  /** The requested types that are not plentiful. All count if a filter is the obstacle. */
  function possiblyLacking(preemptor: Demand, victims: Pod[]): string[] {
    const { job } = preemptor;
    const { placed, nodes } = cluster;
    if (victims.some((pod) => conflicts(job, pod.job)))
      return ownedTypesOf([...preemptor.asks, ...victims]);
    const asks = [...withRest(preemptor), ...held.charges()];
    // Every flavor counts towards a quota of `gpu`.
    const isShared = findFullQuota({ job, asks }, placed, ["gpu"]) && sumOf(preemptor.asks, "gpu");
    const flavors = isShared ? ownedTypesOf(victims).filter(isFlavorType) : [];
    return [...ownedTypesOf(withRest(preemptor)), ...flavors].filter(
      (type) =>
        type === "share" ||
        findFullQuota(
          { job, asks },
          placed,
          typesOf(preemptor.asks).filter((t) => t.split("@")[0] === type.split("@")[0]),
        ) ||
        nodes.some((node) => freeOn(node, placed, type) < sumOf(asks, type)),
    );
  }

  function checkBorrowing(preemptor: Demand, victims: Pod[]): void {
    const { running, nodes } = cluster;
    const types = possiblyLacking(preemptor, victims);
    // A queue answers for the members that its own shim is slow to stop.
    const stopping = cluster.placed.filter((pod) => pod.stopping === "STOPPED_BY_RM");
    const borrows = (queue, pods, type) =>
      usageOf(queue, [...pods, ...held.charges(), ...stopping], type) >
      (queue.guaranteed?.[type] ?? 0);
    const isLegal = (unit: Pod[], left: Pod[]) => {
      const [{ job }] = unit;
      const isWholeTree =
        job.isTree && hasMinimum(job, unit) && !hasMinimum(job, without(left, unit));
      const minimums = isWholeTree
        ? minimalSets(job, job.gang, unit, []).map((set) => withWholeUnits(set, unit))
        : [job.isTree || unit.length === 1 ? unit : withoutSurplus(unit)];
      return minimums.some((minimum) => {
        const counted = [...without(left, unit), ...minimum];
        return branchOf(job, preemptor.job).every(
          (queue) => !queue.guaranteed || types.some((type) => borrows(queue, counted, type)),
        );
      });
    };
    const areGone = (left: Pod[]) => victims.every((pod) => !left.includes(pod));
    checker.verify(
      "3-borrowing",
      !searchVictims(running, victims, isLegal, areGone) &&
        `${keysOf(victims)} cannot all be evicted while their queues borrow ${types}`,
    );
    for (const type of types.filter((t) => isExtended(t) && lacks(preemptor, t, nodes, running))) {
      const owner = victims
        .flatMap(({ job, size }) => (size[type] ? branchOf(job, preemptor.job) : []))
        .find((queue) => !borrows(queue, running, type));
      checker.verify("3-scarce", owner && `${owner.path} loses ${type} within its guarantee`);
    }
  }

  return {
    assess(eviction) {
      const { preemptor, victims, rules } = eviction;
      for (const [{ job, key }, rule] of rules)
        if (job.policy.neverPreempt && rule !== "degraded-gang")
          checker.fail("3-protected", `${key} is protected by neverPreempt`);
      if (!preemptor || preemptor.job.requiredNode) return;
      const { job } = preemptor;
      for (const pod of victims) {
        const reason = findProtection(cluster, pod, job);
        checker.verify("3-protected", reason && `${pod.key} is protected by ${reason}`);
        const repairs = { deadlock: endsDeadlock, "own-surplus": takesOwnSurplus }[rules.get(pod)];
        const isAllowed = repairs
          ? repairs(cluster, eviction, pod)
          : job.policy.allowPreemptOther && isEnabled(eviction, pod);
        checker.verify("3-rule", !isAllowed && `no rule lets ${job.id} evict ${pod.key}`);
      }
      const reclaimed = victims.filter(
        (pod) =>
          !["consolidation", "deadlock"].includes(rules.get(pod)) &&
          pod.job.queues[0] !== job.queues[0],
      );
      if (reclaimed.length > 0) checkBorrowing(preemptor, reclaimed);
    },
  };
}
