import type { Millis } from "../core/base/time.js";
import type { JobStatus } from "../host/pool/job.js";
import { type GroupedJobOptions, type JobOptions, jobOptionNames } from "../host/pool/job-spec.js";
import type { Capacity } from "../host/pool/machines.js";
import { checkOption, decodeDuration, isRecord } from "../host/pool/option-checks.js";
import { Warnings } from "../protocol/warnings.js";
import { renderDuration } from "../query/render-amount.js";
import { type ConnectionOptions, decodeConnection } from "./connection-options.js";
import { Database } from "./database.js";
import { Endpoint } from "./endpoint.js";
import { type ClientRequest, schedulerAddress } from "./messages.js";

/** The options of `connectPool`. */
export interface ClientOptions extends ConnectionOptions {
  /** How long a call waits for a scheduler; `watch` and `ended` have no limit. Default `"1m"`. */
  readonly timeout?: string | Millis;
}

/** A pool in another process. Calls continue across a failover. */
export interface PoolClient<Data = unknown, Result = unknown> {
  /**
   * Resolves once the job is persisted. After a timeout it may still be submitted, so give it an
   * `id` if you will try again.
   */
  submit(job: JobOptions<Data> | GroupedJobOptions<Data>): Promise<JobStatus<Data, Result>>;
  /** The job with this id, if it is active or retained. */
  job(id: string): Promise<JobStatus<Data, Result> | undefined>;
  /** Active and retained jobs, in submission order. */
  jobs(): Promise<readonly JobStatus<Data, Result>[]>;
  /** Yields the current status, then the latest after each change, until the job has ended. */
  watch(id: string): AsyncIterable<JobStatus<Data, Result>>;
  /** Resolves to the final status. */
  ended(id: string): Promise<JobStatus<Data, Result>>;
  /** Resolves once the cancellation is persisted. */
  cancel(id: string): Promise<void>;
  /** Changes a job's priority, and resolves once that is persisted. */
  setPriority(id: string, priority: number): Promise<void>;
  /**
   * The log of a member's latest attempt so far; empty if there is none.
   *
   * @param index  the member's rank. Default 0
   */
  logs(id: string, index?: number): Promise<string>;
  /** Total and free resources, overall and per machine. */
  capacity(): Promise<Capacity>;
  /** Disconnects, and rejects the calls in progress. Jobs are not affected. */
  close(): Promise<void>;
}

/** Connects to a pool that uses `bullmqExecutor`. Rejects if the database cannot be reached. */
export async function connectPool<Data = unknown, Result = unknown>(
  options: ClientOptions,
): Promise<PoolClient<Data, Result>> {
  const settings = decodeConnection("connectPool", options, { timeout: true });
  const timeoutMs = decodeDuration("timeout", options.timeout ?? "1m");
  const database = await Database.connect(settings);
  const address = `client.${crypto.randomUUID()}`;
  const endpoint = new Endpoint(database, address, () => undefined);
  const close = async (): Promise<void> => {
    void endpoint.close();
    await database.close(address);
  };
  await endpoint.open().catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { ...callsOf<Data, Result>(endpoint, database, timeoutMs), close };
}

function callsOf<Data, Result>(
  endpoint: Endpoint<unknown>,
  database: Database,
  timeoutMs: Millis,
): Omit<PoolClient<Data, Result>, "close"> {
  type Status = JobStatus<Data, Result>;
  const warnings = new Warnings(database.settings.warn);
  const noAnswer = `no scheduler answered within ${renderDuration(timeoutMs)}`;
  const wait = (request: ClientRequest): Promise<Status> =>
    endpoint.call(schedulerAddress, request);
  const call = <Reply>(request: ClientRequest, detail = ""): Promise<Reply> =>
    endpoint.call(schedulerAddress, request, { timeoutMs, message: noAnswer + detail });
  const getJob = async (id: string): Promise<Status> => {
    const status = await call<Status | undefined>({ kind: "job", id });
    if (status === undefined) throw new Error(`there is no job ${JSON.stringify(id)}`);
    return status;
  };
  return {
    submit: async (job) => {
      checkOption(isRecord(job), "a job", "an object such as { each: { vcore: 1 } }", job);
      warnings.checkOptions("submit", job, jobOptionNames);
      // The id makes a repeated request harmless.
      const id = job.id ?? `job-${crypto.randomUUID()}`;
      return call({ kind: "submit", job: { ...job, id } }, `; job "${id}" may yet be submitted`);
    },
    job: (id) => call({ kind: "job", id }),
    jobs: () => call({ kind: "jobs" }),
    async *watch(id) {
      for (let known = { state: "waiting", at: -1 } as Pick<Status, "state" | "at">; ; ) {
        const status = await wait({ kind: "change", id, known });
        known = { state: status.state, at: status.at };
        yield status;
        if (known.state !== "waiting" && known.state !== "running") return;
      }
    },
    ended: (id) => wait({ kind: "ended", id }),
    cancel: async (id) => void (await call({ kind: "cancel", id })),
    setPriority: (id, priority) => call({ kind: "priority", id, priority }),
    logs: async (id, index = 0) => {
      const { members } = await getJob(id);
      checkOption(index in members, "index", `a rank below ${members.length}`, index);
      const key = members[index]?.key;
      return key === undefined ? "" : (await database.logs.getJobLogs(key)).logs.join("");
    },
    capacity: () => call({ kind: "capacity" }),
  };
}
