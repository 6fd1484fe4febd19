import { waitCauses } from "../../query/wait-causes.js";
import { timeIn } from "../../sim/run/wait-split.js";
import { delayOf } from "../metrics/preemption-cost.js";
import { type ReportedJob, waitOf } from "../reported-job.js";
import { type Columns, outcomes } from "./page-data.js";

type JobColumns = Pick<Columns, Extract<keyof Columns, `job${string}`>>;

/** Interns strings, numbered in order of first appearance. */
export class StringTable {
  private readonly numbers = new Map<string, number>();

  /** The index of a string, which is added if new. */
  numberOf(text: string): number {
    return this.numbers.getOrInsert(text, this.numbers.size);
  }

  list(): string[] {
    return [...this.numbers.keys()];
  }
}

/** The string tables that job columns refer to. */
export interface JobStrings {
  readonly queues: StringTable;
  readonly users: StringTable;
  readonly reasons: StringTable;
}

/** The jobs of a run as columns. */
export function jobColumns(
  records: readonly ReportedJob[],
  counted: ReadonlySet<ReportedJob>,
  { queues, users, reasons }: JobStrings,
): JobColumns {
  const column = (figure: (record: ReportedJob) => number) => Float64Array.from(records, figure);
  return {
    jobQueue: column(({ queue }) => queues.numberOf(queue)),
    jobUser: column(({ user }) => users.numberOf(user)),
    jobMembers: column(({ members }) => members),
    jobAmount: column(({ amount }) => amount),
    jobOutcome: column(({ outcome, state }) => outcomes.indexOf(state ?? outcome)),
    jobReason: column(({ reason }) => (reason === null ? -1 : reasons.numberOf(reason))),
    jobSubmitted: column(({ submittedAt }) => submittedAt),
    jobWait: column((job) => waitOf(job) ?? -1),
    jobStarted: column(({ startedAt }) => Number(startedAt !== null)),
    jobRecordedWait: column(({ recordedWaitMs = -1 }) => recordedWaitMs),
    jobWaitSplit: Float64Array.from(
      waitCauses.flatMap((cause) => records.map((record) => timeIn(record, cause))),
    ),
    jobCounted: column((job) => Number(counted.has(job))),
    jobDelay: column((job) => delayOf(job) ?? -1),
    jobLasts: column(({ submittedAt, endedAt }) => (endedAt === null ? -1 : endedAt - submittedAt)),
    jobAttempts: column(({ attempts }) => attempts),
    jobBroken: column(({ broken }) => broken),
  };
}
