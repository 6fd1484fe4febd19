import { advance } from "../core/advance.js";
import type { Millis } from "../core/base/time.js";
import type { Effect } from "../core/contract/response.js";
import { createState } from "../core/create-state.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import type { TraceLine } from "./trace.js";
import type { TraceHeader } from "./trace-header.js";

/** A repeating cycle of queues that preempt each other. */
export interface Oscillation {
  /** The paths of the queues. Each preempted the next, and the last preempted the first. */
  readonly queues: readonly string[];
  /** The time of the first preemption, in ms. */
  readonly since: Millis;
  /** The time of the last preemption, in ms. */
  readonly until: Millis;
}

/** One queue preempted an allocation of another. */
interface Eviction {
  readonly at: Millis;
  readonly by: string;
  readonly from: string;
}

/** A chain of preemptions from queue to queue. */
interface Journey {
  /** How often the chain returned to its first queue. */
  readonly rounds: number;
  readonly since: Millis;
  /** The queues visited in the current round. */
  readonly way: readonly string[];
}

/**
 * Replays a trace and finds queues that repeatedly preempt each other in a cycle; undefined if
 * there are none.
 *
 * @param rounds  how many repetitions count as an oscillation
 */
export function findOscillation(
  trace: { readonly header: TraceHeader; readonly lines: readonly TraceLine[] },
  rounds = 3,
): Oscillation | undefined {
  const evictions = evictionsIn(trace.header, trace.lines);
  const askers = new Set(evictions.map(({ by }) => by));
  for (const start of askers) {
    const found = findCircle(start, evictions, rounds);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Follows the evictions in order of time, from `start` to its victim, to that victim's victim, and
 * so on, until a chain has returned to `start` `enough` times. For example, "a evicts b, b evicts
 * a" is one round. Each queue keeps only the chain with the most rounds that has reached it.
 */
function findCircle(
  start: string,
  evictions: readonly Eviction[],
  enough: number,
): Oscillation | undefined {
  const journeys = new Map<string, Journey>();
  for (const { at, by, from } of evictions) {
    const before =
      journeys.get(by) ?? (by === start ? { rounds: 0, since: at, way: [] } : undefined);
    if (before === undefined) continue;
    const way = by === start ? [by] : [...before.way, by];
    const rounds = before.rounds + Number(from === start);
    if (rounds === enough) return { queues: way, since: before.since, until: at };
    const known = journeys.get(from);
    if (known === undefined || known.rounds < rounds) {
      journeys.set(from, { rounds, since: before.since, way });
    }
  }
  return undefined;
}

function evictionsIn(header: TraceHeader, lines: readonly TraceLine[]): readonly Eviction[] {
  let state = createState(header);
  const evictions: Eviction[] = [];
  for (const line of lines) {
    if ("effects" in line) continue;
    const { at, ...input } = line;
    const next = advance(state, input, at);
    for (const effect of next.response.effects) evictions.push(...toldIn(effect, next.state, at));
    state = next.state;
  }
  return evictions;
}

function toldIn(effect: Effect, state: SchedulerState, at: Millis): readonly Eviction[] {
  if (effect.kind !== "releasedAllocations") return [];
  return effect.releases.flatMap(({ preemption, partitionName, applicationID }) => {
    const partition = findPartition(state, partitionName);
    const from = partition?.applications.get(applicationID)?.submission.queue;
    return preemption?.rule !== "guarantee" || from === undefined
      ? []
      : [{ at, by: preemption.queue, from }];
  });
}
