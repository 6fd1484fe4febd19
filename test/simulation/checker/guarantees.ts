import type { Check, Checker } from "./checker.js";
import {
  type Demand,
  durationOf,
  hasMinimum,
  includes,
  keysOf,
  type Pod,
  second,
} from "./cluster.js";
import {
  branchOf,
  findReclaim,
  guarantorsOf,
  mayCover,
  outranks,
  retryMs,
  rivalsOf,
} from "./entitlement.js";
import { fits, hasSlot, mayFit } from "./fit.js";
import { nodesOpenTo } from "./open-times.js";

/** Promise 6: a job within its guarantee reclaims in time, and no borrower starts in its place. */
export function guarantees(checker: Checker): Check {
  const { cluster, held } = checker;
  const replacing = new Set<string>();

  /** Each waiting demand that may preempt, with each queue whose guarantee covers it. */
  const owners = () =>
    cluster
      .demands()
      .filter(({ job }) => job.policy.allowPreemptOther && !job.requiredNode)
      .flatMap((demand) => guarantorsOf(demand, cluster.placed).map((queue) => ({ demand, queue })))
      .filter(({ demand }) => hasSlot(cluster, demand.job));

  function checkBorrower(pods: Pod[], isExcused: boolean): void {
    const [{ job }] = pods;
    const { placed, running } = cluster;
    // The first demand among the starts decides: surplus members may follow a guaranteed minimum.
    const isFirst = ({ asks }: Demand) =>
      includes(asks, pods[0]) &&
      (!job.isTree || asks.every((ask) => includes(pods.slice(0, asks.length), ask)));
    const first = cluster.demandsOf(job).find(isFirst)?.asks ?? pods;
    // The further steps of a tree cannot be told apart.
    const rest = job.isTree ? [] : pods.slice(first.length);
    for (const { demand, queue } of owners()) {
      if (job.queues.includes(queue) || outranks(job, demand.job)) continue;
      const nodes = nodesOpenTo(cluster, demand.job);
      let before = placed;
      for (const step of [pods.slice(0, first.length), ...rest.map((p) => [p])]) {
        const counted = [...running, ...before.slice(placed.length)];
        const borrows = !branchOf(job, demand.job).some((own) => mayCover(own, step, counted));
        const couldStart = borrows && fits(demand, nodes, before);
        before = [...before, ...step];
        if (!couldStart) continue;
        // A holder in its own leaf yields only to a search, which may be up to 15 s away.
        if (isExcused || rivalsOf(cluster, demand, queue, -Infinity).some((r) => r.job !== job))
          checker.excuse("6-borrower");
        else
          checker.verify(
            "6-borrower",
            !mayFit(demand, nodes, before) &&
              `${keysOf(step)} borrows what ${demand.job.id} could start on`,
          );
      }
    }
  }

  return {
    request({ terminationType, applicationID }) {
      if (terminationType === "PLACEHOLDER_REPLACED") replacing.add(applicationID);
    },
    start(pods) {
      const [{ job }] = pods;
      const isRepair = cluster.runs(job) && !hasMinimum(job, cluster.running);
      const isUnsettled = replacing.size + held.pods().length > 0 || cluster.hasReleases;
      checkBorrower(pods, isRepair || Boolean(job.requiredNode) || isUnsettled);
    },
    rest(until) {
      replacing.clear();
      const at = until - retryMs;
      if (at < cluster.now) return;
      const isDue = ({ job }: Demand) =>
        job.changedAt + durationOf(job, "preemption.delay", 30 * second) <= at;
      let entitled = owners()
        .filter(({ demand }) => isDue(demand))
        .flatMap(({ demand, queue }) => {
          if (checker.mayDelayEvictions(at)) return checker.excuse("6-reclaim") ?? [];
          checker.count("checked 6-reclaim");
          const victims = findReclaim(cluster, demand, queue, at);
          return victims
            ? [{ demand, queue, victims, rivals: rivalsOf(cluster, demand, queue, at) }]
            : [];
        });
      // A rival's reservation is no excuse if that rival should itself have started.
      const isEntitled = ({ asks }: Demand) =>
        entitled.some(({ demand }) => demand.asks[0].key === asks[0].key);
      for (let rounds = entitled.length; rounds > 0; rounds--)
        entitled = entitled.filter(
          ({ rivals, victims }) => victims.length > 0 || rivals.every(isEntitled),
        );
      for (const { demand, queue, victims } of entitled) {
        const waits = `${keysOf(demand.asks)} waits within the guarantee of ${queue.path}`;
        if (victims.length === 0) checker.fail("6-reserved", `${waits}, and fits`, at);
        else checker.fail("6-reclaim", `${waits}, and could evict ${keysOf(victims)}`, at);
      }
    },
  };
}
