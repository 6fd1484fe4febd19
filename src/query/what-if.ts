// `whatIf` is a dry run: it tells what a change, such as a new job, a drained node or a new quota,
// would do to the cluster. It runs the scheduler twice on copies of the state, with the change and
// without it, and reports the difference. What would happen anyway is therefore not blamed on the
// change. Each run is a "side".
//
// A side is one call of `advance`. With `advanceBy`, it is a simulation of that length. If the
// change may take nodes away, both sides are then forecast further, to find the waiting jobs that
// it delays.
//
// For example, a proposed job would preempt two members of another. The first side records those
// evictions and the second does not, so the outcome lists them as `evicted`.

import { type Draft, edit } from "../core/base/edit.js";
import { argumentError } from "../core/base/fail.js";
import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { Request } from "../core/contract/input.js";
import type { View } from "../core/ledger/view.js";
import type { SchedulerConfig } from "../core/model/config.js";
import { defaultPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import { Branch, missingConfirmations } from "./branch.js";
import { type ConfigInForce, configInForce } from "./config-in-force.js";
import { findAsk } from "./explain/find-ask.js";
import { explain, type Question } from "./explain.js";
import { lookInto } from "./look-into.js";
import { obstacleOf } from "./obstacles/find-obstacle.js";
import type { WaitingAsk } from "./obstacles.js";
import { reducesNodes, type Side, withBacklog } from "./what-if/backlog.js";
import { Journal } from "./what-if/journal.js";
import type { Outcome } from "./what-if/outcome.js";
import type { NamedApplication } from "./what-if/try-call.js";
import { tryCall } from "./what-if/try-call.js";

/** A function that edits a mutable draft of the current configuration, in place. */
export type ConfigRecipe = (draft: Draft<ConfigInForce>) => void;

/** A change to evaluate. */
export interface Proposal {
  /** The requests to try, as for `advance`. They are applied after `config`. Default: none. */
  readonly requests?: readonly Request[];
  /** A new configuration, or an edit of the current one. Default: no change. */
  readonly config?: SchedulerConfig | ConfigRecipe;
  /**
   * How long to simulate, in ms. Timers fire, and every release is confirmed at once. Default: only
   * one call of `advance` is made.
   */
  readonly advanceBy?: Millis;
  /** The asks or applications to explain in the resulting state. Default: none. */
  readonly explain?: readonly Question[];
}

/**
 * Runs `advance` with and without a change and returns the difference. The state is not modified.
 *
 * @param host  the same callbacks as for `advance`
 * @throws RangeError if an argument is malformed
 */
export function whatIf(
  state: SchedulerState,
  proposal: Proposal,
  host: HostCallbacks = {},
): Outcome {
  if (!Array.isArray(state?.partitions))
    throw argumentError("whatIf", "state", "a scheduler state", state);
  // `0 in proposal` detects a bare list of requests, which would otherwise be dropped silently.
  if (typeof proposal !== "object" || proposal === null || 0 in proposal)
    throw argumentError("whatIf", "proposal", "an object such as { requests: [...] }", proposal);
  const { config, advanceBy } = proposal;
  const requests = readObjects("requests", proposal.requests);
  const questions = readObjects("explain", proposal.explain);
  if (advanceBy != null && !(Number.isSafeInteger(advanceBy) && advanceBy >= 0))
    throw argumentError("whatIf", "advanceBy", "a non-negative integer (ms)", advanceBy);
  const change = config === undefined ? requests : [configureTo(state, config), ...requests];
  // Runs one side with the requests `sent`, and passes its journal and final state to `read`. An
  // index is costly to build. `tryCall` may lend that of `state` to the final state until `read`
  // returns, so queries are cheapest inside `read`. A later one, as in `withBacklog` below, is
  // still correct, but may have to build a new index.
  const runSide = <Answer>(sent: readonly Request[], read: (side: Side) => Answer): Answer => {
    const journal = new Journal();
    if (advanceBy !== undefined)
      return read({ journal, end: simulate(state, sent, advanceBy, host, journal) });
    return tryCall(state, sent, host, (next) => {
      journal.record(next.response, state.now);
      return read({ journal, end: next.state });
    });
  };
  const { withChange, ...answers } = runSide(change, (side) => ({
    withChange: side,
    waiting: listPendingAsks(side.end, requests, host),
    explanations: Object.freeze(questions.flatMap((one) => explain(side.end, one, host) ?? [])),
  }));
  const without = runSide([], (side) => side);
  const outcome = { ...withChange.journal.comparedWith(without.journal), ...answers };
  return Object.freeze(
    requests.some(reducesNodes) ? withBacklog(outcome, withChange, without, host) : outcome,
  );
}

/**
 * Checks that an argument is a list of objects, and copies it. Like `advance`, it accepts any
 * iterable.
 */
function readObjects<Item>(name: string, list: readonly Item[] = []): Item[] {
  if (typeof list === "string" || typeof list?.[Symbol.iterator] !== "function")
    throw argumentError("whatIf", name, "an array", list);
  return Array.from(list, (item, i) => {
    if (typeof item === "object" && item !== null) return item;
    throw argumentError("whatIf", `${name}[${i}]`, "an object", item);
  });
}

function configureTo(state: SchedulerState, config: SchedulerConfig | ConfigRecipe): Request {
  const next = typeof config === "function" ? edit(configInForce(state), config) : config;
  return { kind: "configure", config: next };
}

function simulate(
  state: SchedulerState,
  requests: readonly Request[],
  advanceBy: Millis,
  host: HostCallbacks,
  journal: Journal,
): SchedulerState {
  const branch = new Branch(state, host, (response, { now }) => {
    journal.record(response, now);
    return [];
  });
  // The branch confirms only the releases that it sees begin, so those in progress are confirmed
  // here.
  branch.settle([...missingConfirmations(state), ...requests], state.now);
  branch.passUntil(state.now + advanceBy);
  return branch.state;
}

function listPendingAsks(
  state: SchedulerState,
  requests: readonly Request[],
  host: HostCallbacks,
): readonly WaitingAsk[] {
  const askingApps = new Map<string, NamedApplication>();
  for (const request of requests) {
    if (request.kind !== "ask") continue;
    const { applicationID, partitionName = defaultPartition } = request;
    const app = { partitionName, applicationID };
    askingApps.set(JSON.stringify(app), app);
  }
  return lookInto(state, host, (view) =>
    Object.freeze([...askingApps.values()].flatMap((app) => findPendingAsk(view, app) ?? [])),
  );
}

function findPendingAsk(view: View, app: NamedApplication): WaitingAsk | undefined {
  const found = findAsk(view, app);
  // An ask without an ask set is already replacing a placeholder, and counts as not blocked.
  const obstacle = found?.askSet && obstacleOf(view, found.askSet, found.ask);
  if (!found || !obstacle) return undefined;
  const { key: allocationKey } = found.ask.shape;
  return Object.freeze({ ...app, allocationKey, obstacle: Object.freeze(obstacle) });
}
