import type { HostCallbacks } from "../core/contract/host.js";
import type { Obstacle } from "../core/model/obstacle.js";
import type { SchedulerState } from "../core/model/state.js";
import { findAsk } from "./explain/find-ask.js";
import type { Question } from "./explain.js";
import { lookInto } from "./look-into.js";
import { obstacleOf } from "./obstacles/find-obstacle.js";

/**
 * Finds the pending reason of one ask or application. Returns undefined if it is schedulable, or
 * not pending.
 */
export function obstacleFor(
  state: SchedulerState,
  question: Question,
  host: HostCallbacks = {},
): Obstacle | undefined {
  return lookInto(state, host, (view) => {
    const found = findAsk(view, question);
    return found && obstacleOf(view, found.askSet, found.ask);
  });
}
