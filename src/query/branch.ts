import { advance } from "../core/advance.js";
import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { Input, ReleaseAllocation, Request } from "../core/contract/input.js";
import type { UpdateResponse } from "../core/contract/response.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import type { NamedMember } from "./what-if/outcome.js";

/** Receives each response on a branch and returns follow-up requests. */
export type ResponseHandler = (
  response: UpdateResponse,
  state: SchedulerState,
) => readonly Request[];

/** Bounds on one call of the core. They change no decision. */
export type CallBudget = Pick<Input, "maxSteps" | "maxAttempts">;

/**
 * Simulates on a copy of a state; the original keeps its index. Releases are confirmed at once.
 * Source: S-50.
 */
export class Branch {
  state: SchedulerState;
  /** When the next timer is due; null: never. */
  wakeAt: Millis | null = null;

  constructor(
    start: SchedulerState,
    private readonly host: HostCallbacks,
    private readonly onResponse: ResponseHandler,
    private readonly budget: CallBudget = {},
  ) {
    this.state = Object.freeze({ ...start });
  }

  /** Applies requests and schedules until nothing is left to do at that time. */
  settle(requests: readonly Request[], at: Millis): void {
    for (const _ of this.settleInSteps(requests, at));
  }

  /** `settle`, with a pause after each call of the core. */
  *settleInSteps(requests: readonly Request[], at: Millis): Generator<void, void> {
    for (let pending = requests, isOver = false; !isOver; ) {
      const input = { requests: pending, ...this.budget };
      const { state, response } = advance(this.state, input, at, this.host);
      this.state = state;
      this.wakeAt = response.wakeAt;
      pending = [...confirmationsOf(response, state), ...this.onResponse(response, state)];
      isOver = pending.length === 0 && !response.more;
      yield;
    }
  }

  /** Advances the clock, firing each timer when it is due. */
  passUntil(end: Millis): void {
    while (this.wakeAt !== null && this.wakeAt < end) this.settle([], this.wakeAt);
    this.settle([], end);
  }
}

/** The confirmations for which a state waits. */
export function missingConfirmations({ partitions }: SchedulerState): ReleaseAllocation[] {
  return partitions.flatMap(({ name: partitionName, applications }) =>
    [...applications.rows()].flatMap(({ id: applicationID, allocations }) =>
      [...allocations.rows()].flatMap(({ key: allocationKey, released }) => {
        const named = { partitionName, applicationID, allocationKey } as const;
        return released === null ? [] : [confirmation(named, released)];
      }),
    ),
  );
}

/** Confirms the releases of a response that await confirmation. */
function confirmationsOf(
  { releasedAllocations }: UpdateResponse,
  state: SchedulerState,
): ReleaseAllocation[] {
  return releasedAllocations.flatMap((release) => {
    const { partitionName, applicationID, allocationKey, terminationType } = release;
    const app = findPartition(state, partitionName)?.applications.get(applicationID);
    const isWaitedFor = app?.allocations.get(allocationKey)?.released === terminationType;
    return isWaitedFor ? [confirmation(release, terminationType)] : [];
  });
}

function confirmation(
  { partitionName, applicationID, allocationKey }: NamedMember,
  terminationType: ReleaseAllocation["terminationType"],
): ReleaseAllocation {
  return {
    kind: "releaseAllocation",
    partitionName,
    applicationID,
    allocationKey,
    terminationType,
  };
}
