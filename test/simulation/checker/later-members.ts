import type { Check, Checker } from "./checker.js";
import { type Demand, hasMinimum, type Job, keysOf, minute, type Pod } from "./cluster.js";
import { branchOf, openNodes, outranks, possibleHolders } from "./entitlement.js";
import { fits, mayFit } from "./fit.js";
import { nodesOpenTo } from "./open-times.js";

/** Promises 2 and 9 for the workers that a driver asks for once it runs. */
export function laterMembers(checker: Checker): Check {
  const { cluster, held } = checker;
  const preempted = new Set<Job>();
  const driverOf = (job: Job) => cluster.running.find((pod) => pod.job === job && pod.isDriver);
  const workers = () => cluster.demands().filter(({ job }) => driverOf(job));
  const fitsNow = (demand: Demand) => fits(demand, openNodes(cluster, demand), cluster.placed);
  const isUnsettled = (job: Job) =>
    cluster.hasReleases || held.pods().some((pod) => pod.job !== job);
  const mayPrecede = (other: Job, job: Job) =>
    other.requiredNode ||
    outranks(other, job) ||
    (cluster.runs(other) && !hasMinimum(other, cluster.running)) ||
    branchOf(other, job).some(({ guaranteed }) => guaranteed);

  /** No other job starts where a worker of the minimum could. */
  function checkOrder(demand: Demand, pods: Pod[]): void {
    const { job, asks } = demand;
    const rivals = [...pods, ...possibleHolders(cluster, demand)].filter((r) => r.job !== job);
    if (preempted.has(job) || isUnsettled(job) || rivals.some((r) => mayPrecede(r.job, job)))
      return checker.excuse("2-admitted");
    const isTaken =
      fitsNow(demand) && !mayFit(demand, nodesOpenTo(cluster, job), [...cluster.placed, ...pods]);
    checker.verify("2-admitted", isTaken && `${keysOf(pods)} starts in place of ${keysOf(asks)}`);
  }

  return {
    evict({ victims }) {
      for (const { job } of victims) preempted.add(job);
    },
    start(pods) {
      for (const demand of workers())
        if (!hasMinimum(demand.job, cluster.running) && demand.job !== pods[0].job)
          checkOrder(demand, pods);
    },
    rest() {
      for (const demand of workers()) {
        const driver = driverOf(demand.job);
        // A holder that fits beside the driver keeps its nodes.
        const mayHold = (other: Demand) =>
          other.job !== demand.job &&
          !(driverOf(other.job) && fitsNow(other)) &&
          mayFit(other, cluster.nodes, [driver]);
        // After a day, a driver counts as a service, for which no holder waits.
        const isService = cluster.now - driver.startedAt >= 24 * 60 * minute;
        if (isService || isUnsettled(demand.job) || possibleHolders(cluster, demand).some(mayHold))
          checker.excuse("9-driver");
        else
          checker.verify(
            "9-driver",
            fitsNow(demand) && `${keysOf(demand.asks)} waits for jobs that wait for its driver`,
          );
      }
    },
  };
}
