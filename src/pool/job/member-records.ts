// This file keeps the history that `job.members`, `job.results` and a job's `attempts` show. Each
// attempt has one record, which its allocation key identifies.
//
// Each member has one *latest* record. When its next attempt starts, that record is *superseded*:
// it moves to the earlier records, loses its result, and keeps only a short error.
//
// Writes are kept few. A running attempt is usually not stored, because recovery finds it in the
// scheduler's state. An attempt that ends is stored under a key of its own. When the job ends,
// those keys are deleted, and all records move into the job's `JobProgress`. For example, a job
// with one member that succeeds at once never writes a key for its attempt.

import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import { amountOf, roundParts } from "../../core/model/resources/resources.js";
import { shorten } from "../../host/render-error.js";
import { partTypesOf } from "../machines/device-parts.js";
import { jobValue } from "../store/stored-values.js";
import type { JobContext } from "./job-context.js";
import { attemptOf, indexOf, roundOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";
import { type Attempt, type Member, memberKeyOf, type StopCause } from "./member.js";
import { type Exit, parseOldExit } from "./member-errors.js";
import { taskGroupOf } from "./task-groups.js";

/** A member of a job, with one of its attempts. One that has not been placed has only an index. */
export interface MemberStatus
  extends Partial<Pick<Member<unknown>, "key" | "attempt" | "machine" | "devices">>,
    Exit {
  /** The member's rank in its job, from 0. */
  readonly index: number;
  /** How much of its device the attempt has, such as `{ gpu: 0.25 }`. Absent for whole devices. */
  readonly parts?: Readonly<Record<string, number>>;
  /** The state of the attempt. `stopped` means that it was aborted, or lost with its machine. */
  readonly state: "waiting" | "running" | "succeeded" | "failed" | "stopped";
  /**
   * Why the attempt failed or was stopped, or a warning about its success, such as that its result
   * was not kept.
   */
  readonly error?: string;
  /** Why it was `stopped`, as in the `reason` of its signal. */
  readonly stoppedBy?: StopCause["kind"];
  /**
   * When the attempt was placed, in ms since 1970. Absent if it ended under ganger 0.6 or earlier.
   */
  readonly startedAt?: Millis;
  /** When the attempt ended, in ms since 1970. Absent if it ended under ganger 0.6 or earlier. */
  readonly endedAt?: Millis;
}

/** An attempt of a member. Persisted as JSON. */
export interface MemberRecord extends Omit<MemberStatus, "index" | "attempt" | "parts"> {
  /** The allocation key. */
  readonly key: string;
  /** When a recovery last started it again. Its time limit counts from then. */
  readonly restartedAt?: Millis;
  /** The result of an attempt that has succeeded, as JSON text. */
  readonly result?: string;
}

/** The attempts of a job that has ended. Stores of earlier versions lack one or both. */
export interface EndedRecords {
  /** The last attempt of each member. */
  readonly members?: readonly MemberRecord[];
  /** The attempts that later ones have superseded. */
  readonly earlier?: readonly MemberRecord[];
}

/**
 * The most characters that are kept of one member's result (as JSON) or error. There is a limit
 * because thousands of jobs are retained.
 */
export const maxResultLength = 16_384;
/** The same limit for all members of a job together, which share it equally. */
const maxJobLength = 1_048_576;
/**
 * How many earlier attempts a job keeps, or ten per member if that is more. There is a limit
 * because a job may restart without end.
 */
const maxEarlier = 1000;
const maxEarlierErrorLength = 200;

/** The records of the attempts of one job. */
export class MemberRecords {
  /** The latest record of each member, by rank. A member that waits may have none. */
  private readonly latest = new Map<number, MemberRecord>();
  /** The superseded records, oldest first. */
  private readonly earlier: MemberRecord[];
  /**
   * For each attempt that is stored, by allocation key, the last segment of its key in the store.
   * That is the allocation key again, or the rank if ganger 0.6 or earlier has written it.
   */
  private readonly storedSuffixes = new Map<string, string>();

  constructor(
    private readonly spec: JobSpec,
    private readonly context: Pick<JobContext, "outbox" | "timers" | "warnings">,
    { members = [], earlier = [] }: EndedRecords,
  ) {
    for (const record of members) this.latest.set(indexOf(record.key), record);
    this.earlier = [...earlier];
  }

  get statuses(): MemberStatus[] {
    return Array.from({ length: this.spec.members }, (_, index) => {
      const record = this.latest.get(index);
      return record === undefined ? { index, state: "waiting" } : this.statusOf(record);
    });
  }

  /** The first warning of a member that has succeeded, as that its result was too long. */
  get warning(): string | undefined {
    return this.latest.values().find(({ state, error }) => state === "succeeded" && error)?.error;
  }

  get attempts(): MemberStatus[] {
    return [...this.earlier, ...this.latest.values()]
      .sort(byAttempt)
      .map((record) => this.statusOf(record));
  }

  /** A new copy of each member's result, by rank. */
  get results(): unknown[] {
    return Array.from({ length: this.spec.members }, (_, index) => {
      const text = this.latest.get(index)?.result;
      return text === undefined ? undefined : JSON.parse(text);
    });
  }

  /**
   * Loads the stored attempts of a job that has not ended.
   *
   * @param stored  the records, by the last segment of their keys in the store
   * @param round  the job's current round. A success of an earlier round no longer counts
   */
  recover(stored: ReadonlyMap<string, MemberRecord>, round: number): void {
    for (const [suffix, record] of [...stored].sort(([, a], [, b]) => byAttempt(a, b))) {
      this.storedSuffixes.set(record.key, suffix);
      this.set(record);
      // The whole job has restarted since this success, so the member must run again.
      if (record.state === "succeeded" && roundOf(record.key) < round) this.supersede(record);
    }
  }

  /**
   * Records an attempt as running.
   *
   * @param mustStore  true if recovery could not read `startedAt` from the allocation
   */
  recordStart({ key, machine, devices }: Attempt, startedAt: Millis, mustStore: boolean): void {
    // A recovered attempt that has a stored record keeps it, with its true start.
    if (this.storedSuffixes.has(key)) return;
    const hasDevices = Object.keys(devices).length > 0;
    this.set(
      { key, machine, ...(hasDevices && { devices }), state: "running", startedAt },
      mustStore,
    );
  }

  /** Stores when a recovery has started an attempt again, since its time limit counts from then. */
  recordRestart({ key, placedAt: restartedAt }: Attempt): void {
    const record = this.latest.get(indexOf(key));
    if (record?.key === key) this.set({ ...record, restartedAt }, true);
  }

  recordFailure(attempt: Attempt, failure: string): void {
    const { stopReason, exit } = attempt;
    const error = shorten(stopReason?.why ?? failure, this.maxLength);
    if (stopReason === undefined) this.recordEnd(attempt, { state: "failed", error, ...exit });
    else this.recordEnd(attempt, { state: "stopped", error, stoppedBy: stopReason.kind });
  }

  /**
   * Records a success with its result, and warns if the result cannot be kept.
   *
   * @param isLast  the job ends in the same call, so the attempt needs no key of its own
   */
  recordSuccess(attempt: Attempt, isLast: boolean): void {
    const outcome = encodeResult(attempt.result, this.maxLength);
    if (outcome.error) this.context.warnings.report(outcome.error, ` (job "${this.spec.id}")`);
    this.recordEnd(attempt, { state: "succeeded", ...outcome }, !isLast);
  }

  /** Supersedes all successes, because the whole job runs again. */
  restart(): void {
    for (const record of this.latest.values())
      if (record.state === "succeeded") this.supersede(record);
  }

  end(): EndedRecords {
    const { latest, earlier } = this;
    for (const key of this.storedSuffixes.keys()) this.deleteStored(key);
    return { members: [...latest.values()], ...(earlier.length > 0 && { earlier }) };
  }

  private get maxLength(): number {
    return Math.min(maxResultLength, Math.floor(maxJobLength / this.spec.members));
  }

  private statusOf(record: MemberRecord): MemberStatus {
    const { key, result: _result, restartedAt: _restartedAt, devices = {}, ...rest } = record;
    // Only a record of ganger 0.6 or earlier lacks its start. Its exit code is in the error's text.
    const exit = rest.startedAt === undefined && parseOldExit(rest.error);
    const names = { key: memberKeyOf(this.spec, key), attempt: attemptOf(key) };
    const { each } = taskGroupOf(this.spec, indexOf(key));
    const parts = partTypesOf(each).map((type) => [type, roundParts(amountOf(each, type))]);
    const status = { index: indexOf(key), ...rest, ...exit, ...names, devices };
    return parts.length === 0 ? status : { ...status, parts: Object.fromEntries(parts) };
  }

  private recordEnd(attempt: Attempt, outcome: Omit<MemberRecord, "key">, mustStore = true): void {
    const { key, endedAt: at = this.context.timers.now() } = attempt;
    const running = this.latest.get(indexOf(key));
    // The clock may have been set back meanwhile, and an end must not precede its start.
    const endedAt = Math.max(at, running?.startedAt ?? at);
    this.set({ ...running, key, ...outcome, endedAt }, mustStore);
  }

  private set(record: MemberRecord, mustStore = false): void {
    const { key } = record;
    const previous = this.latest.get(indexOf(key));
    if (previous !== undefined && previous.key !== key) this.supersede(previous);
    this.latest.set(indexOf(key), record);
    if (!mustStore) return;
    this.storedSuffixes.set(key, key);
    this.context.outbox.persist(jobValue("member", `${this.spec.id}/${key}`, record));
  }

  private supersede({ result: _result, error, ...record }: MemberRecord): void {
    this.latest.delete(indexOf(record.key));
    this.earlier.push({
      ...record,
      ...(error && { error: shorten(error, maxEarlierErrorLength) }),
    });
    // Below the limit, `excess` is negative, and `splice` removes nothing.
    const excess = this.earlier.length - Math.max(maxEarlier, 10 * this.spec.members);
    for (const { key } of this.earlier.splice(0, excess)) this.deleteStored(key);
  }

  private deleteStored(key: string): void {
    this.context.outbox.persist(
      jobValue("member", `${this.spec.id}/${this.storedSuffixes.get(key) ?? key}`, null),
    );
    this.storedSuffixes.delete(key);
  }
}

function byAttempt(a: MemberRecord, b: MemberRecord): number {
  return attemptOf(a.key) - attemptOf(b.key) || indexOf(a.key) - indexOf(b.key);
}

/**
 * A member's result together with a warning from the machine that ran it, such as that the result
 * could not be encoded.
 */
export class WarnedResult {
  constructor(
    readonly value: unknown,
    readonly error: string,
  ) {}
}

/**
 * Encodes a result as JSON text. If it is too long or is not JSON, returns an `error` that says so
 * instead. The member has succeeded either way.
 */
export function encodeResult(
  value: unknown,
  maxLength: number,
): Pick<MemberRecord, "result" | "error"> {
  if (value === undefined) return {};
  if (value instanceof WarnedResult)
    return { error: value.error, ...encodeResult(value.value, maxLength) };
  // `tooLong` is thrown only to leave `JSON.stringify` early.
  const tooLong = new RangeError();
  let left = maxLength;
  // This replacer for `JSON.stringify` subtracts a lower bound of each value's length, and gives up
  // early, because a member may resolve to something huge. A buffer is measured through its parent,
  // before `JSON.stringify` turns it into an array.
  const measure = (_: string, item: unknown): unknown => {
    if (typeof item === "string") left -= item.length;
    else if (item !== undefined) left -= 1;
    const isHuge = (part: unknown): boolean => ArrayBuffer.isView(part) && part.byteLength > left;
    if (left < 0 || (typeof item === "object" && Object.values(item ?? {}).some(isHuge)))
      throw tooLong;
    return item;
  };
  try {
    // The array serves as the parent, in case the result itself is a buffer.
    measure("", [value]);
    const result: string | undefined = JSON.stringify(value, measure);
    if ((result?.length ?? 0) > maxLength) throw tooLong;
    return { ...optional("result", result) };
  } catch (error) {
    const problem = error === tooLong ? `is longer than ${maxLength} characters as` : "is not";
    return { error: `a member's result was not kept, because it ${problem} JSON` };
  }
}
