import type { Check, Checker } from "../checker/checker.js";
import { minute } from "../checker/cluster.js";
import { fits } from "../checker/fit.js";

/** Longer than `gangPatienceMs` and a placeholder timeout, but far below a node reservation. */
const maxIdleMs = 20 * minute;
/** A lost node, an overdue victim or a restart may each cost a preemptor a round. */
const maxRounds = 4;

/** A declared gang does not evict in vain, and an empty cluster starts a feasible job. */
export function outcomes(checker: Checker): Check {
  const { cluster } = checker;
  const rounds = new Map<string, Set<number>>();
  let idleSince = 0;
  return {
    evict({ preemptor }) {
      if (!preemptor?.job.gang) return;
      const [{ key }] = preemptor.asks;
      const times = (rounds.get(key) ?? new Set()).add(cluster.now);
      rounds.set(key, times);
      checker.verify("5-vain", times.size > maxRounds && `${key} has evicted ${times.size} times`);
    },
    rest(until) {
      const demands = cluster.placed.length === 0 ? cluster.demands() : [];
      const waiting = demands.find((demand) => fits(demand, cluster.nodes, []));
      if (!waiting) idleSince = until;
      const isIdle = until - idleSince > maxIdleMs;
      checker.verify("9-empty", isIdle && `${waiting.job.id} waits on an empty cluster`);
    },
  };
}
