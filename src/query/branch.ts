import { advance } from "../core/advance.js";
import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { Input, ReleaseAllocation, Request } from "../core/contract/input.js";
import type { UpdateResponse } from "../core/contract/response.js";
import { reindexMarked } from "../core/index/asks/reindex.js";
import { cacheIndex } from "../core/index/index-cache.js";
import { deniedGroupsOf } from "../core/index/reservations/holder-candidates.js";
import { buildIndexInSteps } from "../core/ledger/build-index.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";
import { allocationRows } from "./allocations.js";
import type { NamedMember } from "./what-if/outcome.js";

/** Receives each response on a branch and returns follow-up requests. */
export type ResponseHandler = (
  response: UpdateResponse,
  state: SchedulerState,
) => readonly Request[];

/** Bounds on one call of the core. */
export interface CallBudget extends Pick<Input, "maxSteps" | "maxAttempts"> {
  /** More requests are split over several calls, of which only the last schedules. */
  readonly maxRequests?: number;
}

/** Simulates on a copy of a state; the original keeps its index. Releases are confirmed at once. */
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

  /**
   * Indexes the copy with pauses. Otherwise the first call does it at once, whatever its budget.
   */
  *indexInSteps(): Generator<void, void> {
    const index = yield* buildIndexInSteps(this.state);
    for (const partition of index.partitions) {
      const { toReindex } = partition.waiting;
      for (const app of toReindex.splice(0)) {
        // Otherwise the first search for holders would list every leaf's backlog in one slice.
        deniedGroupsOf(app.queue);
        toReindex.push(app);
        yield reindexMarked(partition);
      }
    }
    cacheIndex(this.state, index);
  }

  /** Applies requests and schedules until nothing is left to do at that time. */
  settle(requests: readonly Request[], at: Millis): void {
    for (const _ of this.settleInSteps(requests, at));
  }

  /** `settle`, with a pause after each call of the core. */
  *settleInSteps(requests: readonly Request[], at: Millis): Generator<void, void> {
    const { maxRequests = Number.POSITIVE_INFINITY, ...budget } = this.budget;
    for (let pending = requests, isOver = false; !isOver;) {
      const first = pending.slice(0, maxRequests);
      const later = pending.slice(maxRequests);
      const input = { requests: first, ...(later.length > 0 ? { maxSteps: 0 } : budget) };
      const { state, response } = advance(this.state, input, at, this.host);
      this.state = state;
      this.wakeAt = response.wakeAt;
      pending = [
        ...later,
        ...confirmationsOf(response, state),
        ...this.onResponse(response, state),
      ];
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

/** Builds the requests that confirm all the releases which a state still waits for. */
export function missingConfirmations(state: SchedulerState): ReleaseAllocation[] {
  return [...allocationRows(state)].flatMap(([member, { released }]) =>
    released === null ? [] : [confirmation(member, released)],
  );
}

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
