import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { StartForecast } from "../../query/forecast/start-forecast.js";
import { encodeAmounts } from "../amounts.js";
import type { JobProgress } from "./job-progress.js";
import type { JobSpec } from "./job-spec.js";
import { dataOf } from "./member.js";
import type { MemberRecords, MemberStatus } from "./member-records.js";
import type { StatusLink, StatusStream } from "./status-stream.js";
import { combineAmounts, taskGroupsOf } from "./task-groups.js";

/** The state of a job. The last three are final. */
export type JobState = "waiting" | "running" | "succeeded" | "failed" | "cancelled";

/** A status change of a job. */
export interface JobChange {
  readonly state: JobState;
  /**
   * The pending reason, the error, or the cause of the change. Text for people; do not parse it.
   */
  readonly why: string;
  readonly at: Millis;
}

/** A job as plain data, for an API or a log. `at` is the time of its last change. */
export interface JobStatus<Data = unknown, Result = unknown> extends JobChange {
  readonly id: string;
  readonly name?: string;
  /** This, the next three and `attempts` are always present. */
  readonly user?: string;
  readonly queue?: string;
  readonly priority?: number;
  /** Of all members together, in cores, bytes or units. */
  readonly resources?: Readonly<Record<string, number>>;
  /** How long each attempt may run: its own limit, or else the pool's maximum. */
  readonly runTimeLimitMs?: Millis;
  readonly service?: true;
  readonly submittedAt: Millis;
  /** While it waits for the scheduler: when it is likely to start, or why that is unknown. */
  readonly forecast?: StartForecast;
  /** When its first member was placed. */
  readonly startedAt?: Millis;
  readonly endedAt?: Millis;
  readonly data: Data;
  readonly members: readonly MemberStatus[];
  /** Every attempt that was placed, by its number and then by rank. */
  readonly attempts?: readonly MemberStatus[];
  readonly results: readonly (Result | undefined)[];
}

/** Why a waiting job stays off a suspect device or machine, and the last error there. */
export type Doubt = Readonly<Record<"why" | "error" | "machine", string>>;

/** What a job handle needs from its controller. */
export interface HandleMethods {
  readonly progress: () => JobProgress;
  readonly queue: () => string;
  readonly why: () => string;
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

  /** @internal */
  get attempts(): readonly MemberStatus[] {
    return this.#methods.records.attempts;
  }

  /** @internal */
  get doubt(): Doubt | undefined {
    return this.#methods.doubt();
  }

  /** @internal What lists are filtered by, without the cost of a whole status. */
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

  /** The pending reason in full: the numbers, the largest consumers, what would help, and its likely start. */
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

  /** The current status. */
  toJSON(): JobStatus<Data, Result> {
    const { id, state, why, data, members, results } = this;
    const { spec } = this.#methods;
    const { startedAt, priority = spec.priority } = this.#methods.progress();
    const { at } = this.statuses.latest.change;
    const total = combineAmounts(taskGroupsOf(spec), (sum, amount, count) => sum + amount * count);
    return {
      id,
      ...this.identity,
      state,
      why,
      at,
      priority,
      resources: encodeAmounts(total),
      ...optional("runTimeLimitMs", spec.runTimeLimitMs ?? spec.maxRunTimeMs),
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

  async *[Symbol.asyncIterator](): AsyncGenerator<JobChange, void, undefined> {
    let link: StatusLink | null = this.statuses.latest;
    for (; link !== null; link = await link.next) {
      const { change } = link;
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
