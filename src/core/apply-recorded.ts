import { type Advance, finishCall } from "./advance.js";
import type { Millis } from "./base/time.js";
import type { HostCallbacks } from "./contract/host.js";
import type { Input } from "./contract/input.js";
import type { Effect, NewAllocation } from "./contract/response.js";
import { applyAcceptedRequests } from "./flow/recorded/admission.js";
import { applyDecisions, applyTimedPreemptions, recordedNodes } from "./flow/recorded/decisions.js";
import {
  fireEarlyTimeouts,
  fireRecordedTimers,
  reachRecordedStates,
} from "./flow/recorded/lifecycle.js";
import { outcomesOf } from "./flow/recorded/outcomes.js";
import { openView } from "./ledger/open-view.js";
import type { SchedulerState } from "./model/state.js";

/** The result of applying a recorded call. */
export interface Applied extends Advance {
  /** Recorded allocations whose ask or node is unknown. Empty unless the record is incomplete. */
  readonly unapplied: readonly NewAllocation[];
}

/**
 * Like `advance`, but takes every decision from the recorded effects of the call: which requests
 * are accepted, which timeouts expire, where asks are allocated and which victims are preempted.
 * Reservations and backoffs emit no effect, so they are left to the next scheduling cycle.
 *
 * @param host  only consulted for the target nodes of placeholder replacements and preemptors
 */
export function applyRecorded(
  state: SchedulerState,
  call: Input & { readonly at: Millis; readonly effects: readonly Effect[] },
  host: HostCallbacks = {},
): Applied {
  const { at, requests = [], effects, events = false } = call;
  const recorded = outcomesOf(effects);
  const view = openView(state, host, events);
  view.recordedNodeOf = recordedNodes(recorded);
  applyTimedPreemptions(view, recorded);
  fireRecordedTimers(view, Math.max(at, state.now), recorded);
  applyAcceptedRequests(view, requests, effects);
  fireEarlyTimeouts(view, recorded);
  const unapplied = applyDecisions(view, recorded);
  reachRecordedStates(view, recorded);
  return { ...finishCall(view, false), unapplied };
}
