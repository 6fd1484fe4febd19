import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Request } from "../../core/contract/input.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { defaultRunTimeMs } from "../../core/model/profile/reservation-times.js";
import { rootPath } from "../../core/model/queue/tree.js";
import { isAllZero } from "../../core/model/resources/sparse/equality.js";
import type { SchedulerState } from "../../core/model/state.js";
import { FastForward } from "../estimate-start/fast-forward.js";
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

/** Whether no end of running work would start an ask with this reason. */
export function isInfeasible(obstacle: Obstacle): boolean {
  if (obstacle.kind === "window") return obstacle.opensAt === null;
  return ["never", "no-capacity", "unknown-node", "unknown-level"].includes(obstacle.kind);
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
  const resolutionMs = resolutionFor(without.end);
  const known = new Set(forecast(without, until, resolutionMs, host).infeasible.map(keyOf));
  const { infeasible, assumedFrom } = forecast(withIt, until, resolutionMs, host);
  const affected = new Set([...pending, ...outcome.delayed].map(keyOf));
  // Where the dry run itself saw a delay, only declared limits supply its length.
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
  const jobs = new Set<string>();
  const waiting = [...outcome.waiting, ...worse].filter(
    (ask) => jobs.size < jobs.add(keyOf({ ...ask, allocationKey: "" })).size,
  );
  return { ...outcome, evicted, delayed: Object.freeze(delayed), waiting: Object.freeze(waiting) };
}

/** The start of the last window that evicts. */
function lastEvictionAt({ partitions, now }: SchedulerState): Millis {
  return partitions
    .flatMap(({ nodes }) => [...nodes.rows()].flatMap(({ windows = [] }) => windows))
    .reduce((last, { evict, startAt }) => (evict ? Math.max(last, startAt) : last), now);
}

/** Up to this many waiting jobs, the forecast makes a call for every event. */
const maxExactJobs = 50;
const resolutionsMs = [3_600_000, 1_800_000, 600_000, 60_000];

/** At most an eighth of the median run time. */
function resolutionFor({ partitions, profile }: SchedulerState): Millis {
  const apps = partitions.flatMap(({ applications }) => [...applications.rows()]);
  if (apps.filter(({ asks }) => asks.size > 0).length <= maxExactJobs) return 1;
  const runTimes = apps
    .map(({ submission }) => submission.runTimeLimitMs ?? defaultRunTimeMs(profile.timing))
    .sort((a, b) => a - b);
  return resolutionsMs.find((each) => each * 8 <= (runTimes[runTimes.length >> 1] ?? 0)) ?? 1;
}

/** Runs a side past `until` and its last start. `assumedFrom`: the first end without a limit. */
function forecast(
  { journal, end }: Side,
  until: Millis,
  resolutionMs: Millis,
  host: HostCallbacks,
): { infeasible: WaitingAsk[]; assumedFrom: Millis } {
  let assumedFrom = Infinity;
  const assumedMs = defaultRunTimeMs(end.profile.timing);
  const run = new FastForward(end, host, {
    resolutionMs,
    endOf(_, placedAt, limitMs) {
      if (limitMs !== undefined) return placedAt + limitMs;
      const at = (placedAt + assumedMs > end.now ? placedAt : end.now) + assumedMs;
      assumedFrom = Math.min(assumedFrom, at);
      return at;
    },
    onResponse(response, at) {
      const closed = response.releasedAllocations.filter((it) => it.preemption?.rule === "window");
      journal.note({ ...response, releasedAllocations: closed }, at);
    },
  });
  const hasPending = ({ queues }: Partition): boolean =>
    !isAllZero(queues.get(rootPath)?.pending ?? {});
  while ((run.state.now < until || run.state.partitions.some(hasPending)) && run.step());
  const infeasible = obstacles(run.state, host).filter(({ obstacle }) => isInfeasible(obstacle));
  return { infeasible, assumedFrom };
}
