import type { Check, Checker } from "./checker.js";
import { type Demand, includes, isSlow, keysOf, type Pod } from "./cluster.js";
import { findReclaim, guarantorsOf, mayCover, openNodes, possibleHolders } from "./entitlement.js";
import { fits, hasSlot, scopesOf, selects } from "./fit.js";
import { flavorsOfMates } from "./flavors.js";

/** K-04, K-05 and K-08: a gang takes one flavor, the best that it can, and each has a reason. */
export function flavorChoice(checker: Checker): Check {
  const { cluster, held } = checker;
  const replacing = new Set<string>();
  const isSettled = () => !cluster.hasReleases && held.pods().length + replacing.size === 0;

  /** Whether a demand fits where no other could have reserved anything. */
  function canStart(demand: Demand): boolean {
    const wanted = possibleHolders(cluster, demand).flatMap(({ asks }) => asks);
    if (scopesOf(demand.job).some(({ has }) => wanted.some(({ job }) => has(job)))) return false;
    const nodes = openNodes(cluster, demand).filter(
      (node) => !wanted.some((ask) => ask.job.gang?.minResources || selects(ask, node)),
    );
    return hasSlot(cluster, demand.job) && fits(demand, nodes, cluster.placed);
  }

  /** A guarantee of a nearer queue goes first, and then the order of the flavors. */
  function isBetter(other: Demand, chosen: Demand): boolean {
    const {
      job: { queues },
      variants,
    } = chosen;
    const isEarlier = variants.indexOf(other) < variants.indexOf(chosen);
    if (!queues.at(-1).guaranteesFlavors) return isEarlier;
    const [own, rival] = [
      guarantorsOf(other, cluster.placed)[0],
      queues.find((queue) => mayCover(queue, chosen.asks, cluster.placed)),
    ].map((queue) => (queue ? queues.indexOf(queue) : Infinity));
    return own < rival || (own === rival && isEarlier);
  }

  function checkChoice(pods: Pod[]): void {
    const [{ job }] = pods;
    const isStarted = (ask: Pod) =>
      pods.some(({ key, flavor }) => key === ask.key && flavor === ask.flavor);
    const chosen = cluster
      .demandsOf(job)
      .find(({ asks }) => includes(asks, pods[0]) && asks.every(isStarted));
    for (const other of chosen?.variants?.filter((each) => each !== chosen && canStart(each)) ?? [])
      checker.verify(
        "6-flavor",
        isBetter(other, chosen) && `${job.id} takes ${chosen.flavor}, and fits ${other.flavor}`,
      );
  }

  return {
    request({ terminationType, applicationID }) {
      if (terminationType === "PLACEHOLDER_REPLACED") replacing.add(applicationID);
    },
    start(pods) {
      const [{ job }] = pods;
      // A placeholder or a held place stays on its node if that is relabelled.
      const mayInherit = job.isRelabelled && (replacing.has(job.id) || held.expects(job));
      if (mayInherit) checker.excuse("2-flavor");
      for (const [i, pod] of mayInherit ? [] : pods.entries()) {
        const taken = flavorsOfMates(pod, [
          ...cluster.running,
          ...pods.slice(0, i),
          ...held.firmPlaces(),
        ]);
        if (taken.length === 0 || taken.some((name) => !pod.flavors.includes(name))) continue;
        const isApart = !taken.includes(pod.flavor);
        checker.verify("2-flavor", isApart && `${pod.key} takes ${pod.flavor} beside ${taken}`);
      }
      if (isSettled() && !job.isTree) checkChoice(pods);
      else checker.excuse("6-flavor");
    },
    assess({ preemptor, victims, rules }) {
      if (!preemptor?.variants || preemptor.job.requiredNode) return;
      if (!isSettled()) return checker.excuse("5-flavor", "5-flavor-order");
      const evicts = `${preemptor.job.id} evicts ${keysOf(victims)} for ${preemptor.flavor}`;
      const reclaims = [...rules.values()].includes("guarantee");
      const mayBeLimited =
        cluster.evictionLimits.perQueueAndMinute ||
        cluster.placed.some(({ startedAt }) => startedAt === cluster.now);
      for (const other of preemptor.variants.filter((each) => each !== preemptor)) {
        checker.verify("5-flavor", canStart(other) && `${evicts}, and fits ${other.flavor}`);
        if (mayBeLimited || other.job.isTree || (reclaims && !isBetter(other, preemptor))) continue;
        for (const queue of guarantorsOf(other, cluster.placed)) {
          const found = findReclaim(cluster, other, queue, cluster.now, (job) => !isSlow(job));
          checker.verify(
            "5-flavor-order",
            found?.length > 0 && `${evicts}, and could reclaim ${other.flavor}`,
          );
        }
      }
    },
    reasons(waiting) {
      for (const { job, asks, variants } of isSettled() ? cluster.demands() : []) {
        const reason = waiting.find(({ allocationKey }) => allocationKey === asks[0].key)?.obstacle;
        if (
          !reason ||
          !(variants?.length > 1) ||
          job.isTree ||
          job.requiredNode ||
          cluster.runs(job)
        )
          continue;
        const expected = variants
          .map(({ flavor }) => flavor)
          .filter((name) => cluster.nodes.some(({ size }) => size[`gpu@${name}`]));
        const listed = reason.flavors?.map(({ flavor }) => flavor) ?? [];
        checker.verify(
          "10-flavors",
          `${listed}` !== `${expected}` && `${asks[0].key}: ${JSON.stringify(reason)}`,
        );
      }
    },
    rest() {
      replacing.clear();
    },
  };
}
