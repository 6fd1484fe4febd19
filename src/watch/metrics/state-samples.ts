import type { Partition } from "../../core/model/partition/partition.js";
import {
  type ApplicationState,
  isIdleState,
  isRunningState,
} from "../../core/model/profile/life-cycle.js";
import type { Queue } from "../../core/model/queue/queue.js";
import {
  amountOf,
  type Resources,
  roundParts,
  typesOf,
} from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { chargedPartition } from "../../query/charged-partition.js";
import { ownMax } from "../records/queue.js";
import type { Sample } from "./metric.js";
import { Tally } from "./tally.js";

/** The label of a state. Classic states map to their modern equivalents. */
export function stateLabel(state: ApplicationState): string {
  if (isRunningState(state)) return "running";
  if (isIdleState(state)) return "completing";
  return state === "Killed" ? "failed" : state.toLowerCase();
}

/** Cluster-wide application counts by state. */
export function applicationsByState({ partitions }: SchedulerState): readonly Sample[] {
  const tally = new Tally();
  for (const state of ["running", "resuming", "failing", "completing"]) tally.add({ state }, 0);
  for (const { applications } of partitions) {
    for (const app of applications.rows()) {
      const state = stateLabel(app.state);
      if (state !== "new" && state !== "accepted") tally.add({ state });
    }
  }
  return tally.read();
}

/** The numbers of active and draining nodes. */
export function nodesByState({ partitions }: SchedulerState): readonly Sample[] {
  const tally = new Tally().add({ state: "active" }, 0).add({ state: "draining" }, 0);
  for (const { nodes } of partitions) {
    for (const { schedulable } of nodes.rows()) {
      tally.add({ state: schedulable ? "active" : "draining" });
    }
  }
  return tally.read();
}

/** Application counts by leaf queue and state. Zero counts are omitted. */
export function applicationsByQueue({ partitions }: SchedulerState): readonly Sample[] {
  const tally = new Tally();
  for (const { applications } of partitions) {
    for (const { submission, state } of applications.rows()) {
      tally.add({ queue: submission.queue, state: stateLabel(state) });
    }
  }
  return tally.read();
}

/** The quotas, usage and application limit of each queue. */
export function queueResources({ partitions }: SchedulerState): readonly Sample[] {
  const tally = new Tally();
  for (const partition of partitions.map(chargedPartition)) {
    for (const queue of partition.queues.rows()) {
      for (const [state, amounts] of amountsOf(partition, queue)) {
        if (amounts === null) continue;
        for (const resource of typesOf(amounts)) {
          tally.add(
            { queue: queue.path, state, resource },
            roundParts(amountOf(amounts, resource)),
          );
        }
      }
    }
  }
  return tally.read();
}

function amountsOf(
  partition: Partition,
  queue: Queue,
): readonly (readonly [string, Resources | null])[] {
  const { settings, allocated, pending, preempting } = queue;
  const { maxApplications } = settings;
  return [
    ["guaranteed", settings.guaranteed?.max ?? null],
    ["max", ownMax(partition, queue)],
    ["allocated", allocated],
    ["pending", pending],
    ["preempting", preempting],
    ["maxRunningApps", maxApplications === 0 ? null : { apps: maxApplications }],
  ];
}
