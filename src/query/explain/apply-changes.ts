import { advance } from "../../core/advance.js";
import { must } from "../../core/base/fail.js";
import { optional } from "../../core/base/optional.js";
import type { Request } from "../../core/contract/input.js";
import type { View } from "../../core/ledger/view.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { findGroupLimit, findUserLimit, type Limit } from "../../core/model/queue/limit.js";
import type { QueueSettings } from "../../core/model/queue/queue.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { Change } from "./explanation.js";
import { splitLimit } from "./split-limit.js";

type Raise = Extract<Change, { kind: "raise-max" | "raise-max-applications" }>;

/** Applies changes to a copy of a state and runs the scheduling cycle to completion. */
export function applyChanges(
  { state, host }: View,
  partitionName: string,
  changes: readonly Change[],
  nodePrefix: string,
): SchedulerState {
  const index = state.partitions.findIndex(({ name }) => name === partitionName);
  let partition = must(state.partitions[index], "an ask has its partition");
  let { now } = state;
  const requests: Request[] = [];
  for (const change of changes) {
    if ("at" in change) partition = raiseQuota(partition, change);
    if (change.kind === "wait") now = Math.max(now, change.until);
    if (change.kind === "end-application")
      requests.push({
        kind: "removeApplication",
        partitionName,
        applicationID: change.applicationID,
      });
    if (change.kind !== "add-nodes") continue;
    for (let i = 0; i < change.count; i++) {
      let nodeID = `${nodePrefix}new-${requests.length}`;
      while (state.partitions.some(({ nodes }) => nodes.has(nodeID))) nodeID += "'";
      const attributes = change.attributes ?? {};
      requests.push({
        kind: "node",
        action: "CREATE",
        partitionName,
        nodeID,
        attributes,
        schedulableResource: change.shape,
      });
    }
  }
  const partitions = state.partitions.map((each, i) => (i === index ? partition : each));
  const maxSteps = Number.MAX_SAFE_INTEGER;
  const next = advance(
    Object.freeze({ ...state, partitions }),
    { requests, maxSteps },
    state.now,
    host,
  ).state;
  return now === state.now ? next : advance(next, { maxSteps }, now, host).state;
}

/**
 * Raises a quota by editing its queue's row, because a reload cannot reach dynamic queues. It marks
 * the reservations as stale, so that they are planned again.
 */
function raiseQuota(partition: Partition, change: Raise): Partition {
  const queue = must(partition.queues.get(change.at.path), "a quota scope has its queue");
  const settings = { ...queue.settings, ...raised(queue.settings, change) };
  const reservations = partition.reservations?.map((row) => ({
    ...row,
    accounts: [],
    places: [],
    isStale: true,
  }));
  return {
    ...partition,
    queues: partition.queues.set(queue.path, { ...queue, settings }),
    ...optional("reservations", reservations),
  };
}

function raised({ max, limits }: QueueSettings, change: Raise): Partial<QueueSettings> {
  const { at, to } = change;
  if (at.kind === "queue") {
    return change.kind === "raise-max"
      ? { max: { max: { ...max?.max, [change.resource]: to } } }
      : { maxApplications: to };
  }
  const limit = (at.kind === "user" ? findUserLimit : findGroupLimit)(limits, at.name ?? "");
  const bound =
    change.kind === "raise-max"
      ? { maxResources: { ...limit?.maxResources, [change.resource]: to } }
      : { maxApplications: to };
  const split = (shared: Limit): Limit[] =>
    splitLimit(shared, at).map(({ isOwn, ...names }) => ({
      ...shared,
      ...names,
      ...(isOwn && bound),
    }));
  return { limits: limits.flatMap((each) => (each === limit ? split(each) : each)) };
}
