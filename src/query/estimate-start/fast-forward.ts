import { ascending, inOrder } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { ReleaseAllocation, Request } from "../../core/contract/input.js";
import type { UpdateResponse } from "../../core/contract/response.js";
import { OrderedList } from "../../core/index/collections/ordered.js";
import type { Application } from "../../core/model/application/application.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import { Branch, missingConfirmations } from "../branch.js";
import type { NamedMember } from "../what-if/outcome.js";
import { missingMembers } from "./missing-members.js";
import type { Case, RunTimes } from "./run-times.js";

/** What is to be placed. */
interface Target {
  readonly partitionName: string;
  readonly applicationID: string;
  readonly allocationKeys: readonly string[];
  /** They belong to a subgang, which has started once any of them is placed. */
  readonly needsAny: boolean;
}

interface End {
  readonly at: Millis;
  readonly order: number;
  readonly release: ReleaseAllocation;
}

/** The limit on consecutive calls without effect once no member is left to end. */
const maxIdleCalls = 1000;

/** A simulation in which members end after their run times. */
export class FastForward {
  /** Whether some member may run for a shorter or a longer time. */
  isRange = false;
  /** Other applications with unknown run times. */
  readonly endless = new Set<string>();
  readonly overdue = new Set<string>();
  private readonly missing: Set<string>;
  private readonly branch: Branch;
  private readonly ends = new OrderedList<End>(
    inOrder(
      ascending(({ at }) => at),
      ascending(({ order }) => order),
    ),
  );
  private planned = 0;
  private idleCalls = 0;

  constructor(
    start: SchedulerState,
    private readonly runtimes: RunTimes,
    private readonly which: Case,
    private readonly target: Target,
    host: HostCallbacks,
  ) {
    this.missing = new Set(target.allocationKeys);
    this.branch = new Branch(start, host, (response, state) => this.onResponse(response, state));
  }

  /** When the last of the target is placed; null: never. */
  findStart(): Millis | null {
    this.branch.settle(
      [...missingConfirmations(this.branch.state), ...this.planRunning()],
      this.now,
    );
    while (this.missing.size > 0) if (this.isTargetDropped() || !this.step()) return null;
    return this.now;
  }

  /** Whether a target ask was dropped without being placed. */
  private isTargetDropped(): boolean {
    const { partitionName, applicationID } = this.target;
    const [next = ""] = this.missing;
    return (
      findApplication(this.branch.state, partitionName, applicationID)?.asks.has(next) !== true
    );
  }

  private get now(): Millis {
    return this.branch.state.now;
  }

  /** Advances to the next event; false: there is none. */
  private step(): boolean {
    const { first } = this.ends;
    const wakeAt = this.branch.wakeAt ?? Number.POSITIVE_INFINITY;
    const at = Math.min(first?.at ?? Number.POSITIVE_INFINITY, wakeAt);
    this.idleCalls = first === undefined ? this.idleCalls + 1 : 0;
    if (at === Number.POSITIVE_INFINITY || this.idleCalls > maxIdleCalls) return false;
    const due: Request[] = [];
    for (let end = this.ends.first; end !== undefined && end.at <= at; end = this.ends.first) {
      this.ends.remove(end);
      due.push(end.release);
    }
    this.branch.settle(due, at);
    return true;
  }

  /** Schedules the end of each allocation, and requests members for placed placeholders. */
  private planRunning(): Request[] {
    return this.branch.state.partitions.flatMap(({ name: partitionName, applications }) =>
      [...applications.rows()].flatMap((app) => {
        for (const { key: allocationKey, shape, placedAt } of app.allocations.rows()) {
          if (shape.placeholder) continue;
          this.planEnd({ partitionName, applicationID: app.id, allocationKey }, placedAt);
        }
        return missingMembers(partitionName, app);
      }),
    );
  }

  private onResponse(
    { newAllocations, effects }: UpdateResponse,
    state: SchedulerState,
  ): Request[] {
    if (effects.length > 0) this.idleCalls = 0;
    const gangs = new Set<Application>();
    for (const placed of newAllocations) {
      const { partitionName, applicationID, allocationKey } = placed;
      if (!placed.placeholder) this.planEnd(placed, state.now);
      const app = findApplication(state, partitionName, applicationID);
      if (placed.placeholder && app !== undefined) gangs.add(app);
      if (this.isOfTarget(placed) && this.missing.delete(allocationKey) && this.target.needsAny)
        this.missing.clear();
    }
    return state.partitions.flatMap(({ name, applications }) =>
      [...gangs].flatMap((app) =>
        applications.get(app.id) === app ? missingMembers(name, app) : [],
      ),
    );
  }

  private isOfTarget({ partitionName, applicationID }: NamedMember): boolean {
    const { target } = this;
    return partitionName === target.partitionName && applicationID === target.applicationID;
  }

  private planEnd(member: NamedMember, placedAt: Millis): void {
    const { partitionName, applicationID, allocationKey } = member;
    const app = findApplication(this.branch.state, partitionName, applicationID);
    const limit = app?.submission.runTimeLimitMs;
    const runtime = this.runtimes({ partitionName, applicationID, allocationKey }) ?? limit;
    if (runtime === undefined) {
      if (!this.isOfTarget(member)) this.endless.add(applicationID);
      return;
    }
    this.isRange ||= typeof runtime !== "number";
    const guess = typeof runtime === "number" ? runtime : runtime[this.which];
    const at = placedAt + Math.min(guess, limit ?? guess);
    if (at < this.now) this.overdue.add(applicationID);
    const named = { partitionName, applicationID, allocationKey };
    this.planned += 1;
    this.ends.insert({
      at: Math.max(at, this.now),
      order: this.planned,
      release: {
        kind: "releaseAllocation",
        ...named,
        terminationType: "STOPPED_BY_RM",
        succeeded: true,
      },
    });
  }
}

function findApplication(
  state: SchedulerState,
  partitionName: string,
  applicationID: string,
): Application | undefined {
  return findPartition(state, partitionName)?.applications.get(applicationID);
}
