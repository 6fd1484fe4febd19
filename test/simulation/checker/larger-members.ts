import type { Check, Checker } from "./checker.js";
import { type Demand, gracePeriodMs, keysOf, type Pod, sumOf } from "./cluster.js";
import { possibleHolders } from "./entitlement.js";
import { fits, mayFit } from "./fit.js";
import { windowsAgainst } from "./open-times.js";

/** Promise 7: a job that waits for a held place does not block the ask that has outgrown it. */
export function largerMembers(checker: Checker): Check {
  const { cluster } = checker;
  let lost: { pod: Pod; until: number }[] = [];

  function check(demand: Demand): void {
    const { job, asks } = demand;
    const places = lost.filter(({ pod }) => pod.job === job).map(({ pod }) => pod);
    const isLarger = places.length > 0 && sumOf(asks, "gpu") > sumOf(places, "gpu");
    // The workers of drivers have checks of their own.
    if (!isLarger || places.length < asks.length || job.workersAsked) return;
    // A place on a closed node holds only quota.
    const nodes = cluster.nodes.filter(
      (node) =>
        places.some((pod) => pod.node === node) &&
        windowsAgainst(job, node, cluster.now).length === 0,
    );
    const mayStartSooner = (other: Demand) =>
      other.job !== job && mayFit(other, cluster.nodes, places);
    if (cluster.hasReleases || possibleHolders(cluster, demand).some(mayStartSooner))
      return checker.excuse("7-larger");
    checker.verify(
      "7-larger",
      fits(demand, nodes, cluster.placed) && `${keysOf(asks)} waits beside its held place`,
    );
  }

  return {
    request({ allocationKey, terminationType, replacementExpected }) {
      const pod =
        (replacementExpected || terminationType === "TIMEOUT") && cluster.find(allocationKey);
      if (pod?.node) lost.push({ pod, until: cluster.now + gracePeriodMs });
    },
    start(pods) {
      const [{ job }] = pods;
      const own = lost.filter(({ pod }) => pod.job === job).slice(0, pods.length);
      if (
        sumOf(pods, "gpu") >
          sumOf(
            own.map(({ pod }) => pod),
            "gpu",
          ) &&
        own.length > 0
      )
        checker.count("checked 7-larger");
      lost = lost.filter((each) => !own.includes(each));
    },
    rest() {
      lost = lost.filter(({ until }) => until > cluster.now);
      if (lost.length > 0) cluster.demands().forEach(check);
    },
  };
}
