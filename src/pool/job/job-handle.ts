// A `Job` has no state of its own. It forwards calls to the job's controller through
// `HandleMethods`, and reads the state from a `StatusStream`. A change is appended there only once
// it is persisted. Even a slow `for await` sees waiting, running and succeeded in turn.

import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { StartForecast } from "../../query/forecast/start-forecast.js";
import { encodeAmounts } from "../amounts.js";
import type { JobProgress } from "./job-progress.js";
import { type JobSpec, limitOf } from "./job-spec.js";
import { dataOf } from "./member.js";
import type { MemberRecords, MemberStatus } from "./member-records.js";
import type { StatusLink, StatusStream } from "./status-stream.js";
import { totalOf } from "./task-groups.js";

/** The state of a job. The last three are final. */
export type JobState = "waiting" | "running" | "succeeded" | "failed" | "cancelled";

/** A status change of a job. */
export interface JobChange {
  /** The state that the job has entered. */
  readonly state: JobState;
  /**
   * The pending reason, the error, or the cause of the change. Text for people; do not parse it.
   */
  readonly why: string;
  /** When the change happened, in ms since 1970. */
  readonly at: Millis;
}

/** A job as plain data, for an API or a log. `at` is the time of its last change. */
export interface JobStatus<Data = unknown, Result = unknown> extends JobChange {
  /** The job's id, which is unique in its pool. */
  readonly id: string;
  /** The `name` that the job was submitted with, if any. */
  readonly name?: string;
  /** The user that the job runs for. Always present. */
  readonly user?: string;
  /** The path of the job's queue. Always present. */
  readonly queue?: string;
  /** The job's current priority; higher is scheduled first. Always present. */
  readonly priority?: number;
  /** The resources of all members together, in cores, bytes or units. Always present. */
  readonly resources?: Readonly<Record<string, number>>;
  /** How long each attempt may run, in ms: the job's own limit, or else the pool's maximum. */
  readonly runTimeLimitMs?: Millis;
  /** Present if the job was submitted as a `service`. */
  readonly service?: true;
  /** When the job was submitted, in ms since 1970. */
  readonly submittedAt: Millis;
  /** While it waits for the scheduler: when it is likely to start, or why that is unknown. */
  readonly forecast?: StartForecast;
  /** When the job's first member was placed, in ms since 1970. */
  readonly startedAt?: Millis;
  /** When the job reached its final state, in ms since 1970. */
  readonly endedAt?: Millis;
  /** A copy of the `data` that the job was submitted with. */
  readonly data: Data;
  /** The job's members by rank, each with its latest attempt. */
  readonly members: readonly MemberStatus[];
  /** The attempts that were placed, by their number and then by rank. Always present. */
  readonly attempts?: readonly MemberStatus[];
  /** The result of each member, by rank; undefined if it has none, or if that was not kept. */
  readonly results: readonly (Result | undefined)[];
}

/**
 * Why a waiting job stays off a device or machine on which similar jobs keep failing, with the last
 * error there and the name of that machine.
 */
export type Doubt = Readonly<Record<"why" | "error" | "machine", string>>;

/** What a job handle needs from its controller. `Job` describes the members of the same name. */
export interface HandleMethods {
  readonly progress: () => JobProgress;
  /** The path of the job's current queue. */
  readonly queue: () => string;
  readonly why: () => string;
  /** The full pending reason; undefined if there is no more to say than `why`. */
  readonly explain: () => string | undefined;
  /** @internal */
  readonly forecast: () => StartForecast | undefined;
  /** @internal */
  readonly doubt: () => Doubt | undefined;
  readonly cancel: () => Promise<boolean>;
  readonly setPriority: (priority: number) => Promise<void>;
  /** @internal */
  readonly setRunTimeLimit: (limit: string | Millis) => Promise<void>;
  readonly spec: JobSpec;
  readonly records: MemberRecords;
}

/** A submitted job. `for await` yields its current status, then each change until it ends. */
export class Job<Data = unknown, Result = unknown> implements AsyncIterable<JobChange> {
  /** Hidden from `JSON.stringify` and `console.log`, because it leads to the whole pool. */
  readonly #methods: HandleMethods;

  /** Use `pool.submit` or `pool.job`. */
  constructor(
    readonly id: string,
    private readonly statuses: StatusStream,
    methods: HandleMethods,
  ) {
    this.#methods = methods;
  }

  /** The job's state, as of its last persisted change. */
  get state(): JobState {
    return this.statuses.latest.change.state;
  }

  /** The current reason for the state, including the reserved start time of a waiting job. */
  get why(): string {
    return this.#methods.why();
  }

  /** A copy of the `data` that it was submitted with. */
  get data(): Data {
    return dataOf(this.#methods.spec);
  }

  /** Its members by rank, each with its latest attempt. */
  get members(): readonly MemberStatus[] {
    return this.#methods.records.statuses;
  }

  /**
   * By rank, what `start` resolved to, copied through JSON. Undefined for a member that has not
   * succeeded, and for a result above 16,384 characters or its share of 1,048,576 for the job.
   */
  get results(): readonly (Result | undefined)[] {
    return this.#methods.records.results as (Result | undefined)[];
  }

  /** @internal The attempts that were placed, by their number and then by rank. */
  get attempts(): readonly MemberStatus[] {
    return this.#methods.records.attempts;
  }

  /** @internal Why the job stays off suspect hardware; undefined if it does not. */
  get doubt(): Doubt | undefined {
    return this.#methods.doubt();
  }

  /** @internal The fields that lists are filtered by, without the cost of a whole status. */
  get identity(): { name?: string; user: string; queue: string } {
    const { name, user } = this.#methods.spec;
    return { ...optional("name", name), user, queue: this.#methods.queue() };
  }

  /** True once it has succeeded, failed or been cancelled. */
  get isOver(): boolean {
    return isOver(this.state);
  }

  /** Resolves to the final status. Rejects if the pool is closed first. */
  get ended(): Promise<JobChange> {
    return this.awaitEnd();
  }

  /**
   * The pending reason in full: the numbers, the largest consumers, what would help, and the job's
   * likely start. For a job without such a reason, it is the same as `why`.
   */
  explain(): string {
    return this.#methods.explain() ?? this.why;
  }

  /**
   * Aborts the signals of running members. The job is `cancelled` once they have stopped. Resolves
   * to true when the request is persisted, or to false, with a warning, if the pool is closed.
   */
  cancel(): Promise<boolean> {
    return this.#methods.cancel();
  }

  /**
   * Changes the priority of its waiting and running members, and of their retries. Resolves once
   * that is persisted, or at once if the job has ended. Rejects if the pool is closed.
   */
  setPriority(priority: number): Promise<void> {
    return this.#methods.setPriority(priority);
  }

  /**
   * Changes the time limit of each attempt, also beyond the pool's `maxRunTime`, and resolves once
   * that is persisted. Rejects if the job has ended, or if a member has already run that long.
   */
  setRunTimeLimit(limit: string | Millis): Promise<void> {
    return this.#methods.setRunTimeLimit(limit);
  }

  /** The job's current status, as plain data. */
  toJSON(): JobStatus<Data, Result> {
    const { id, state, why, data, members, results } = this;
    const { spec } = this.#methods;
    const { startedAt, priority = spec.priority } = this.#methods.progress();
    const { at } = this.statuses.latest.change;
    return {
      id,
      ...this.identity,
      state,
      why,
      at,
      priority,
      resources: encodeAmounts(totalOf(spec)),
      ...optional("runTimeLimitMs", limitOf(spec)),
      ...optional("service", spec.service),
      submittedAt: spec.submittedAt,
      ...optional("forecast", this.#methods.forecast()),
      ...optional("startedAt", startedAt),
      ...(this.isOver && { endedAt: at }),
      data,
      members,
      attempts: this.attempts,
      results,
    };
  }

  /** Yields the current status and each later change, until the job ends or the pool is closed. */
  async *[Symbol.asyncIterator](): AsyncGenerator<JobChange, void, undefined> {
    let link: StatusLink | null = this.statuses.latest;
    for (; link !== null; link = await link.next) {
      const { change } = link;
      // A reason can change without a change of state, so the latest change gets the current one.
      yield link === this.statuses.latest ? { ...change, why: this.why } : change;
      if (isOver(change.state)) return;
    }
  }

  private async awaitEnd(): Promise<JobChange> {
    let link: StatusLink | null = this.statuses.latest;
    for (; link !== null; link = await link.next) {
      if (isOver(link.change.state)) return link.change;
    }
    throw new Error(`the pool was closed before job "${this.id}" ended`);
  }
}

function isOver(state: JobState): boolean {
  return state !== "waiting" && state !== "running";
}
