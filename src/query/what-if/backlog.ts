import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Request } from "../../core/contract/input.js";
import { defaultRunTimeMs } from "../../core/model/profile/reservation-times.js";
import type { SchedulerState } from "../../core/model/state.js";
import { learnedRunTimes, type RunTimeOf } from "../forecast/learned-run-times.js";
import { resolutionFor } from "../forecast/resolution.js";
import { Forecast, isInfeasible } from "../forecast.js";
import { obstacles, type WaitingAsk } from "../obstacles.js";
import { type Journal, keyOf } from "./journal.js";
import type { Outcome } from "./outcome.js";

/** One side of a dry run: what has happened, and the state at its end. */
export interface Side {
  readonly journal: Journal;
  readonly end: SchedulerState;
}

/** Whether a request may take capacity from waiting jobs. */
export function reducesNodes(request: Request): boolean {
  return request.kind === "node" && /^(?:UPDATE|DRAIN_NODE|DECOMM?ISSION)$/.test(request.action);
}

/** Adds the waiting asks that the change delays or makes infeasible, and what its windows evict. */
export function withBacklog(
  outcome: Outcome,
  withIt: Side,
  without: Side,
  host: HostCallbacks,
): Outcome {
  const pending = obstacles(withIt.end, host);
  const until = lastEvictionAt(withIt.end);
  if (pending.length === 0 && until <= withIt.end.now) return outcome;
  // Both sides make the same assumptions, so that only the change tells them apart.
  const runTimeOf = learnedRunTimes(without.end);
  const assumedMs = defaultRunTimeMs(without.end.profile.timing);
  const resolutionMs = resolutionFor(without.end, (...member) => runTimeOf(...member) ?? assumedMs);
  const play = (side: Side) => playOut(side, until, resolutionMs, runTimeOf, host);
  const known = new Set(play(without).infeasible.map(keyOf));
  const { infeasible, assumedFrom } = play(withIt);
  const affected = new Set([...pending, ...outcome.delayed].map(keyOf));
  // Where the dry run itself saw a delay, an assumed run time does not supply its length.
  const seen = new Map(outcome.delayed.map((member) => [keyOf(member), member]));
  const difference = withIt.journal.comparedWith(without.journal);
  const evicted = Object.freeze([...new Set([...outcome.evicted, ...difference.evicted])]);
  const delayed = difference.delayed
    .filter((member) => affected.has(keyOf(member)))
    .map((member) => ((member.at ?? 0) >= assumedFrom && seen.get(keyOf(member))) || member);
  const later = new Set(delayed.map(keyOf));
  const worse = [
    ...infeasible.filter((ask) => !known.has(keyOf(ask))),
    ...pending.filter((ask) => later.has(keyOf(ask))),
  ];
  const byJob = Map.groupBy([...outcome.waiting, ...worse], (ask) =>
    keyOf({ ...ask, allocationKey: "" }),
  );
  const waiting = [...byJob.values()].flatMap((asks) => asks.slice(0, 1));
  return { ...outcome, evicted, delayed: Object.freeze(delayed), waiting: Object.freeze(waiting) };
}

/** The start of the last window that evicts. */
function lastEvictionAt({ partitions, now }: SchedulerState): Millis {
  return partitions
    .flatMap(({ nodes }) => [...nodes.rows()].flatMap(({ windows = [] }) => windows))
    .reduce((last, { evict, startAt }) => (evict ? Math.max(last, startAt) : last), now);
}

/**
 * Simulates a side past `until` and its last start, and returns the asks that can never start. Work
 * whose run time is unknown is given `defaultRunTimeMs`, so that the jobs behind it are reached.
 * `assumedFrom` is the first such end, or Infinity.
 */
function playOut(
  { journal, end }: Side,
  until: Millis,
  resolutionMs: Millis,
  runTimeOf: RunTimeOf,
  host: HostCallbacks,
): { infeasible: WaitingAsk[]; assumedFrom: Millis } {
  let assumedFrom = Infinity;
  const assumedMs = defaultRunTimeMs(end.profile.timing);
  const assume = (ageMs: Millis): Millis => {
    // A member that has already outlasted the default gets that time again, from now.
    const runMs = assumedMs + (ageMs < assumedMs ? 0 : ageMs);
    assumedFrom = Math.min(assumedFrom, end.now - ageMs + runMs);
    return runMs;
  };
  const forecast = new Forecast(end, host, {
    questions: [],
    until,
    resolutionMs,
    runTimeOf: (member, submission, ageMs) => runTimeOf(member, submission, ageMs) ?? assume(ageMs),
    onResponse(response, at) {
      // The other releases are mostly the predicted ends of members, which are no evictions.
      const closed = response.releasedAllocations.filter((it) => it.preemption?.rule === "window");
      journal.record({ ...response, releasedAllocations: closed }, at);
    },
  });
  forecast.run();
  const remaining = obstacles(forecast.state, host);
  return { infeasible: remaining.filter(({ obstacle }) => isInfeasible(obstacle)), assumedFrom };
}
