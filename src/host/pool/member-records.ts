import { optional } from "../../core/base/optional.js";
import type { JobContext } from "./job-context.js";
import { jobNote } from "./job-notes.js";
import { attemptOf, indexOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";
import { type Attempt, type Member, memberKeyOf } from "./member.js";
import { shorten } from "./member-errors.js";

/** A member of a job, with its latest attempt. One that has not been placed has only an index. */
export interface MemberStatus
  extends Partial<Pick<Member<unknown>, "key" | "attempt" | "machine" | "devices">> {
  readonly index: number;
  /** `stopped`: it was aborted, or lost with its machine. */
  readonly state: "waiting" | "running" | "succeeded" | "failed" | "stopped";
  /** Why it failed or was stopped, or why its result was not kept. */
  readonly error?: string;
}

/** The latest attempt of a member. Persisted as JSON. */
export interface MemberRecord extends Pick<MemberStatus, "state" | "machine" | "error"> {
  /** The allocation key. */
  readonly key: string;
  readonly devices?: Member<unknown>["devices"];
  /** JSON text. */
  readonly result?: string;
}

/** Limits on results and errors, in characters of JSON, since thousands of jobs are retained. */
export const maxResultLength = 16_384;
const maxJobLength = 1_048_576;

/**
 * What became of each member of a job. A success is persisted at once, because the member does not
 * run again. When the job ends, all records move into its progress.
 */
export class MemberRecords {
  private readonly records = new Map<number, MemberRecord>();
  private noted: number[] = [];

  constructor(
    private readonly spec: JobSpec,
    private readonly context: Pick<JobContext, "outbox" | "warnings">,
    ended: readonly MemberRecord[] = [],
  ) {
    for (const record of ended) this.records.set(indexOf(record.key), record);
  }

  /** One status for each member, by rank. */
  get statuses(): MemberStatus[] {
    return Array.from({ length: this.spec.members }, (_, index) => {
      const record = this.records.get(index);
      if (record === undefined) return { index, state: "waiting" };
      const { key, result: _result, devices = {}, ...rest } = record;
      return { index, ...rest, key: memberKeyOf(this.spec, key), attempt: attemptOf(key), devices };
    });
  }

  /** A new copy of each member's result, by rank. */
  get results(): unknown[] {
    return Array.from({ length: this.spec.members }, (_, index) => {
      const text = this.records.get(index)?.result;
      return text === undefined ? undefined : JSON.parse(text);
    });
  }

  /** Continues with the notes of a job that has not ended. */
  recover(succeeded: readonly MemberRecord[]): void {
    for (const record of succeeded) this.records.set(indexOf(record.key), record);
    this.noted = succeeded.map(({ key }) => indexOf(key));
  }

  recordStart(attempt: Attempt): void {
    this.set(attempt, { state: "running" });
  }

  recordFailure(attempt: Attempt, failure: string): void {
    const { stopReason } = attempt;
    const error = shorten(stopReason?.why ?? failure, this.maxLength);
    this.set(attempt, { state: stopReason === undefined ? "failed" : "stopped", error });
  }

  /** @param isLast  the job ends in the same call, which makes a note needless */
  recordSuccess(attempt: Attempt, isLast: boolean): void {
    const outcome = encodeResult(attempt.result, this.maxLength);
    if (outcome.error) this.context.warnings.report(outcome.error, ` (job "${this.spec.id}")`);
    const record = this.set(attempt, { state: "succeeded", ...outcome });
    if (isLast) return;
    this.noted.push(indexOf(attempt.key));
    this.context.outbox.persist(jobNote("member", this.pathOf(indexOf(attempt.key)), record));
  }

  /** The whole job runs again, so its successes no longer count. */
  restart(): void {
    for (const [index, { state }] of this.records)
      if (state === "succeeded") this.records.delete(index);
    this.deleteNotes();
  }

  /** Returns all records, for the caller to persist. */
  end(): MemberRecord[] {
    this.deleteNotes();
    return [...this.records.values()];
  }

  private get maxLength(): number {
    return Math.min(maxResultLength, Math.floor(maxJobLength / this.spec.members));
  }

  private set(attempt: Attempt, outcome: Omit<MemberRecord, "key">): MemberRecord {
    const { key, machine, devices } = attempt;
    const hasDevices = Object.keys(devices).length > 0;
    const record = { key, machine, ...(hasDevices && { devices }), ...outcome };
    this.records.set(indexOf(key), record);
    return record;
  }

  private deleteNotes(): void {
    for (const index of this.noted.splice(0))
      this.context.outbox.persist(jobNote("member", this.pathOf(index), null));
  }

  private pathOf(index: number): string {
    return `${this.spec.id}/${index}`;
  }
}

/** Stands for a result that an agent could not encode, so that the pool reports it as usual. */
export class DroppedResult {
  constructor(readonly error: string) {}
}

/** A result as JSON text, or why it is not kept. The member has succeeded either way. */
export function encodeResult(
  value: unknown,
  maxLength: number,
): Pick<MemberRecord, "result" | "error"> {
  if (value === undefined) return {};
  if (value instanceof DroppedResult) return { error: value.error };
  const tooLong = new RangeError();
  let left = maxLength;
  // Gives up early, because a member may resolve to something huge. A buffer is measured before
  // JSON.stringify turns it into an array.
  const measure = (_: string, item: unknown): unknown => {
    left -= typeof item === "string" ? item.length : item === undefined ? 0 : 1;
    const isHuge = (part: unknown): boolean => ArrayBuffer.isView(part) && part.byteLength > left;
    if (left < 0 || (typeof item === "object" && Object.values(item ?? {}).some(isHuge)))
      throw tooLong;
    return item;
  };
  try {
    measure("", [value]);
    const result: string | undefined = JSON.stringify(value, measure);
    if ((result?.length ?? 0) > maxLength) throw tooLong;
    return { ...optional("result", result) };
  } catch (error) {
    const problem = error === tooLong ? `is longer than ${maxLength} characters as` : "is not";
    return { error: `a member's result was not kept, because it ${problem} JSON` };
  }
}
