import type { HostCallbacks } from "../core/contract/host.js";
import type { Bundle, MemberEntry } from "../core/index/entries.js";
import type { View } from "../core/ledger/view.js";
import type { SchedulerState } from "../core/model/state.js";
import type { Explanation } from "./explain/explanation.js";
import { findAsk } from "./explain/find-ask.js";
import { findHolders, holdersBeside, leftBeside, levelOf } from "./explain/find-holders.js";
import { findRemedies } from "./explain/find-remedies.js";
import { findTurn } from "./explain/find-turn.js";
import { tallyNodes } from "./explain/tally-nodes.js";
import { lookInto } from "./look-into.js";
import { obstacleOf } from "./obstacles/find-obstacle.js";

/** What somebody wants to know of: an application, or one ask of it. */
export interface Question {
  readonly applicationID: string;
  /** Absent: the first of its asks that waits for anything but another one of them. */
  readonly allocationKey?: string;
  /** Absent or empty: `default`. */
  readonly partitionName?: string;
}

/**
 * Why an ask waits, with the numbers, whose turn comes before, and what would let it go; undefined
 * where nothing like it is pending. It asks the stages of the scheduling cycle, for this ask alone.
 * Source: L-01, L-02.
 *
 * @param host  the same callbacks as for `advance`
 */
export function explain(
  state: SchedulerState,
  question: Question,
  host: HostCallbacks = {},
): Explanation | undefined {
  return lookInto(state, host, (view) => {
    const found = findAsk(view, question);
    return found === undefined ? undefined : explainAsk(view, found.ask, found.bundle);
  });
}

function explainAsk(view: View, ask: MemberEntry, bundle: Bundle): Explanation {
  const { app, shape } = ask;
  const obstacle = obstacleOf(view, bundle, ask) ?? null;
  const others = obstacle === null ? [] : holdersBeside(app);
  return Object.freeze({
    partitionName: app.partition.name,
    applicationID: app.submission.id,
    allocationKey: shape.key,
    queuePath: app.queue.path,
    now: view.now,
    obstacle: Object.freeze(obstacle),
    level: levelOf(obstacle),
    left: leftBeside(view, app, obstacle),
    nodes: tallyNodes(view, ask),
    holders: findHolders(view, ask, obstacle, others),
    remedies: Object.freeze(obstacle === null ? [] : findRemedies(view, ask, obstacle, others)),
    turn: findTurn(view, ask, obstacle === null),
  });
}
