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
import type { NamedMember, Outcome } from "./what-if/outcome.js";
import { tryCall } from "./what-if/try-call.js";

/** Changes the configuration in force. */
export type ConfigRecipe = (draft: Draft<ConfigInForce>) => void;

type NamedApplication = Omit<NamedMember, "allocationKey">;

/** A change to evaluate. */
export interface Proposal {
  /** Applied after `config`. */
  readonly requests?: readonly Request[];
  /** A new configuration, or an edit of the current one. */
  readonly config?: SchedulerConfig | ConfigRecipe;
  /**
   * How long to simulate, with timers and immediate confirmations. Default: one call of `advance`.
   */
  readonly advanceBy?: Millis;
  /** The asks or applications to explain in the resulting state. */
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
  // A bare list of requests would otherwise be dropped silently.
  if (typeof proposal !== "object" || proposal === null || 0 in proposal)
    throw argumentError("whatIf", "proposal", "an object such as { requests: [...] }", proposal);
  const { config, advanceBy } = proposal;
  const requests = readObjects("requests", proposal.requests);
  const questions = readObjects("explain", proposal.explain);
  if (advanceBy != null && !(Number.isSafeInteger(advanceBy) && advanceBy >= 0))
    throw argumentError("whatIf", "advanceBy", "a non-negative integer (ms)", advanceBy);
  const change = config === undefined ? requests : [configureTo(state, config), ...requests];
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

/** Checks a list argument. Like `advance`, it accepts any iterable. */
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
  branch.settle([...missingConfirmations(state), ...requests], state.now);
  branch.passUntil(state.now + advanceBy);
  return branch.state;
}

/** One pending ask for each application that the requests add asks to. */
function listPendingAsks(
  state: SchedulerState,
  requests: readonly Request[],
  host: HostCallbacks,
): readonly WaitingAsk[] {
  const askingApps = new Map<string, NamedApplication>();
  for (const request of requests) {
    if (request.kind !== "ask") continue;
    const { applicationID, partitionName = defaultPartition } = request;
    askingApps.set(JSON.stringify([partitionName, applicationID]), {
      partitionName,
      applicationID,
    });
  }
  return lookInto(state, host, (view) =>
    Object.freeze([...askingApps.values()].flatMap((app) => findPendingAsk(view, app) ?? [])),
  );
}

function findPendingAsk(view: View, app: NamedApplication): WaitingAsk | undefined {
  const found = findAsk(view, app);
  const obstacle = found?.askSet && obstacleOf(view, found.askSet, found.ask);
  if (!found || !obstacle) return undefined;
  const { key: allocationKey } = found.ask.shape;
  return Object.freeze({ ...app, allocationKey, obstacle: Object.freeze(obstacle) });
}
