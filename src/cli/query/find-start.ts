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
  { state, host }: QueryContext,
  applicationID: string,
  runTime: Millis | undefined,
): Millis | null {
  const runtimes: RunTimes = () => runTime;
  const likely = estimateStart(state, { applicationID }, { runtimes }, host)?.likely ?? null;
  return likely === null ? null : likely - state.now;
}
