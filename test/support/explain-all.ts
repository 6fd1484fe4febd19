import type { HostCallbacks } from "../../src/core/contract/host.js";
import { awaitsReplacement } from "../../src/core/model/application/ask.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { obstacles, type WaitingAsk } from "../../src/query/obstacles.js";

/** Every pending ask of a state, as `obstacles` names and orders them. */
export function pendingAsks({ partitions }: SchedulerState): string[] {
  return partitions
    .flatMap(({ name, applications }) =>
      [...applications.rows()].flatMap(({ id, asks }) =>
        [...asks.rows()].filter((ask) => !awaitsReplacement(ask)).map(({ key }) => [name, id, key]),
      ),
    )
    .map((names) => JSON.stringify(names))
    .sort();
}

/** The pending asks that are said to wait, one name for each time that it is said. */
export function explainedAsks(waiting: readonly WaitingAsk[]): string[] {
  return waiting
    .map((ask) => JSON.stringify([ask.partitionName, ask.applicationID, ask.allocationKey]))
    .sort();
}

/** What a state answers with its memory, and without. */
export function explainTwice(state: SchedulerState, host: HostCallbacks) {
  const copy = Object.freeze({ ...state });
  return { warm: obstacles(state, host), fresh: obstacles(copy, host) };
}
