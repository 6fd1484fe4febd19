import type { Check, Checker } from "./checker.js";
import { type Demand, hasMinimum, type Job, keysOf, minute, type Pod } from "./cluster.js";
import { branchOf, openNodes, outranks, possibleHolders } from "./entitlement.js";
import { fits, mayFit } from "./fit.js";
import { nodesOpenTo } from "./open-times.js";

/** Promises 2, 8 and 9 for the workers that a driver asks for once it runs. */
export function laterMembers(checker: Checker): Check {
  const { cluster, held } = checker;
  const preempted = new Set<Job>();
  const preemptors = new Set<Job>();
  /** The jobs that waited while a driver of their leaf got its only worker. */
  const passed = new Set<Job>();
  const driverOf = (job: Job) => cluster.running.find((pod) => pod.job === job && pod.isDriver);
  const isAlone = (job: Job) => cluster.placed.filter((pod) => pod.job === job).length === 1;
  const workers = () => cluster.demands().filter(({ job }) => driverOf(job));
  const fitsNow = (demand: Demand) => fits(demand, openNodes(cluster, demand), cluster.placed);
  const isUnsettled = (job: Job) =>
    cluster.hasReleases || held.pods().some((pod) => pod.job !== job);
  const mayPrecede = (other: Job, job: Job) =>
    other.requiredNode ||
    outranks(other, job) ||
    (cluster.runs(other) && !hasMinimum(other, cluster.running)) ||
    branchOf(other, job).some(({ guaranteed }) => guaranteed);
  const findTaken = (demand: Demand, pods: Pod[]) =>
    fitsNow(demand) &&
    !mayFit(demand, nodesOpenTo(cluster, demand.job), [...cluster.placed, ...pods]) &&
    `${keysOf(pods)} starts in place of ${keysOf(demand.asks)}`;

  /** No other job starts where a worker of the minimum could. */
  function checkOrder(demand: Demand, pods: Pod[]): void {
    const { job } = demand;
    const rivals = [...pods, ...possibleHolders(cluster, demand)].filter((r) => r.job !== job);
    if (preempted.has(job) || isUnsettled(job) || rivals.some((r) => mayPrecede(r.job, job)))
      return checker.excuse("2-admitted");
    checker.verify("2-admitted", findTaken(demand, pods));
  }

  /** B-03: no later job of its leaf starts in place of the first worker of a driver. */
  function checkPosition(demand: Demand, pods: Pod[]): void {
    const { job } = demand;
    const [leaf] = job.queues;
    const isLater = ({ job: other }: Pod | Demand) =>
      other.queues[0] === leaf && other.sortKey > job.sortKey && !mayPrecede(other, job);
    if (!isLater(pods[0])) return;
    const rivals = possibleHolders(cluster, demand).filter((other) => other.job !== job);
    const hasOtherOrder =
      leaf.properties["preemption.withinqueue"] || leaf.properties["application.sort.policy"];
    // A later job may start on the nodes of its victims, or be backfilled before an earlier one.
    if (hasOtherOrder || preemptors.has(pods[0].job) || isUnsettled(job) || !rivals.every(isLater))
      return checker.excuse("8-driver");
    if (rivals.some((other) => passed.has(other.job))) return checker.excuse("8-driver");
    checker.verify("8-driver", findTaken(demand, pods));
  }

  return {
    evict({ victims, preemptor }) {
      if (preemptor) preemptors.add(preemptor.job);
      for (const { job } of victims) preempted.add(job);
    },
    start(pods) {
      for (const demand of workers()) {
        if (demand.job === pods[0].job) continue;
        if (!hasMinimum(demand.job, cluster.running)) checkOrder(demand, pods);
        else if (demand.job.gang && isAlone(demand.job)) checkPosition(demand, pods);
      }
      const [{ job }] = pods;
      if (!driverOf(job) || !isAlone(job)) return;
      for (const { job: other } of cluster.demands())
        if (other !== job && other.queues[0] === job.queues[0]) passed.add(other);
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
