import { advance } from "../../core/advance.js";
import { ascending, inOrder } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Request } from "../../core/contract/input.js";
import { OrderedList } from "../../core/index/collections/ordered.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import { Branch, missingConfirmations } from "../branch.js";
import { obstacles, type WaitingAsk } from "../obstacles.js";
import { type Journal, keyOf } from "./journal.js";
import type { NamedMember, Outcome } from "./outcome.js";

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

/** Adds the asks that still wait at the end, and that the change delays or makes infeasible. */
export function withBacklog(
  outcome: Outcome,
  withIt: Side,
  without: Side,
  host: HostCallbacks,
): Outcome {
  const pending = obstacles(withIt.end, host);
  if (pending.length === 0) return outcome;
  for (const side of [withIt, without]) forecast(side, host);
  const affected = new Set([...pending, ...outcome.delayed].map(keyOf));
  const delayed = withIt.journal
    .comparedWith(without.journal)
    .delayed.filter((member) => affected.has(keyOf(member)));
  const later = new Set(delayed.map(keyOf));
  const known = new Set(listInfeasible(without.end, host).map(keyOf));
  const worse = [
    ...listInfeasible(withIt.end, host).filter((ask) => !known.has(keyOf(ask))),
    ...pending.filter((ask) => later.has(keyOf(ask))),
  ];
  const jobs = new Set<string>();
  const waiting = [...outcome.waiting, ...worse].filter(
    (ask) => jobs.size < jobs.add(keyOf({ ...ask, allocationKey: "" })).size,
  );
  return { ...outcome, delayed: Object.freeze(delayed), waiting: Object.freeze(waiting) };
}

/** Timers can fire for ever once no member is left to end. */
const maxIdleCalls = 1000;

const release = {
  kind: "releaseAllocation",
  terminationType: "STOPPED_BY_RM",
  succeeded: true,
} as const;

function* runningIn({ partitions }: SchedulerState): Generator<[NamedMember, placedAt: Millis]> {
  for (const { name: partitionName, applications } of partitions)
    for (const { id: applicationID, allocations } of applications.rows())
      for (const { key: allocationKey, placedAt } of allocations.rows())
        yield [{ partitionName, applicationID, allocationKey }, placedAt];
}

/** Empties the cluster first, because a full one is the pending reason even if nodes expire. */
function listInfeasible(state: SchedulerState, host: HostCallbacks): WaitingAsk[] {
  const requests = [...runningIn(state)].map(([member]) => ({ ...release, ...member }));
  const empty = advance(Object.freeze({ ...state }), { requests, maxSteps: 0 }, state.now, host);
  return obstacles(empty.state, host).filter(({ obstacle }) => isInfeasible(obstacle));
}

/** Continues a side while each member ends at its run-time limit, and none ends without one. */
function forecast({ journal, end }: Side, host: HostCallbacks): void {
  const ends = new OrderedList<NamedMember & { at: Millis }>(
    inOrder(
      ascending(({ at }) => at),
      ascending(keyOf),
    ),
  );
  const plan = (
    { partitionName, applicationID, allocationKey }: NamedMember,
    from: Millis,
  ): void => {
    const app = findPartition(end, partitionName)?.applications.get(applicationID);
    const at = Math.max(end.now, from + (app?.submission.runTimeLimitMs ?? Infinity));
    if (at < Infinity) ends.insert({ partitionName, applicationID, allocationKey, at });
  };
  for (const [member, placedAt] of runningIn(end)) plan(member, placedAt);
  const branch = new Branch(end, host, (response, { now }) => {
    journal.note(response, now);
    for (const placed of response.newAllocations) plan(placed, now);
    return [];
  });
  branch.settle(missingConfirmations(end), end.now);
  for (let idleCalls = 0; idleCalls < maxIdleCalls; idleCalls += ends.first ? 0 : 1) {
    const now = Math.min(ends.first?.at ?? Infinity, branch.wakeAt ?? Infinity);
    if (now === Infinity) return;
    const due: Request[] = [];
    for (let first = ends.first; first?.at === now; first = ends.first) {
      const { at: _, ...member } = first;
      ends.remove(first);
      due.push({ ...release, ...member });
    }
    branch.settle(due, now);
  }
}
