import type { Millis } from "../../core/base/time.js";
import type { RunTimes } from "../../query/estimate-start/run-times.js";
import { estimateStart } from "../../query/estimate-start.js";
import type { QueryContext } from "./context.js";

/**
 * The time until all asks of an application are placed; null if they never are.
 *
 * @param runTime  of each pod; if undefined, pods end only by preemption
 */
export function findStart(
  { state, host, cluster }: QueryContext,
  applicationID: string,
  runTime: Millis | undefined,
): Millis | null {
  // Pods that were running at the time of the export have used part of their run time.
  const runtimes: RunTimes = ({ allocationKey }) => {
    const facts = cluster?.shim.book.pods.get(allocationKey)?.facts;
    if (cluster === null || runTime === undefined || facts?.nodeName == null) return runTime;
    return Math.max(0, runTime - (cluster.now - facts.createdAt));
  };
  const likely = estimateStart(state, { applicationID }, { runtimes }, host)?.likely ?? null;
  return likely === null ? null : likely - state.now;
}
