import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import { shorten } from "../../host/render-error.js";
import { jobValue } from "../store/stored-values.js";
import type { JobContext } from "./job-context.js";
import { attemptOf, indexOf, roundOf } from "./job-requests.js";
import type { JobSpec } from "./job-spec.js";
import { type Attempt, type Member, memberKeyOf, type StopCause } from "./member.js";
import { type Exit, parseOldExit } from "./member-errors.js";

/** A member of a job, with one of its attempts. One that has not been placed has only an index. */
export interface MemberStatus
  extends Partial<Pick<Member<unknown>, "key" | "attempt" | "machine" | "devices">>,
    Exit {
  readonly index: number;
  /** `stopped`: it was aborted, or lost with its machine. */
  readonly state: "waiting" | "running" | "succeeded" | "failed" | "stopped";
  /** Why it failed or was stopped, or a warning about its success, such as that its result was not kept. */
  readonly error?: string;
  /** Why it was `stopped`, as in the `reason` of its signal. */
  readonly stoppedBy?: StopCause["kind"];
  /** This and `endedAt` are absent if the attempt ended under ganger 0.6 or earlier. */
  readonly startedAt?: Millis;
  readonly endedAt?: Millis;
}

/** An attempt of a member. Persisted as JSON. */
export interface MemberRecord extends Omit<MemberStatus, "index" | "attempt"> {
  /** The allocation key. */
  readonly key: string;
  /** When a recovery last started it again. Its time limit counts from then. */
  readonly restartedAt?: Millis;
  /** JSON text. */
  readonly result?: string;
}

/** The attempts of a job that has ended. Stores of earlier versions lack one or both. */
export interface EndedRecords {
  /** The last attempt of each member. */
  readonly members?: readonly MemberRecord[];
  readonly earlier?: readonly MemberRecord[];
}

/** Limits on results and errors, in characters of JSON, since thousands of jobs are retained. */
export const maxResultLength = 16_384;
const maxJobLength = 1_048_576;
/** A job may restart without end. It keeps this many earlier attempts, or ten for each member. */
const maxEarlier = 1000;
const maxEarlierErrorLength = 200;

/**
 * The attempts of a job's members. Each is stored when it ends. When the job ends,
 * all records move into its progress.
 */
export class MemberRecords {
  /** By rank. */
  private readonly latest = new Map<number, MemberRecord>();
  private readonly earlier: MemberRecord[];
  /** By allocation key, the last segment of its stored key. Up to ganger 0.6, that was the rank. */
  private readonly storedSuffixes = new Map<string, string>();

  constructor(
    private readonly spec: JobSpec,
    private readonly context: Pick<JobContext, "outbox" | "timers" | "warnings">,
    { members = [], earlier = [] }: EndedRecords,
  ) {
    for (const record of members) this.latest.set(indexOf(record.key), record);
    this.earlier = [...earlier];
  }

  /** One status for each member, by rank. */
  get statuses(): MemberStatus[] {
    return Array.from({ length: this.spec.members }, (_, index) => {
      const record = this.latest.get(index);
      return record === undefined ? { index, state: "waiting" } : this.statusOf(record);
    });
  }

  /** One status for each attempt, by its number and then by rank. */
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

  /** Continues with the stored attempts of a job that has not ended, and is in this round. */
  recover(stored: ReadonlyMap<string, MemberRecord>, round: number): void {
    for (const [suffix, record] of [...stored].sort(([, a], [, b]) => byAttempt(a, b))) {
      this.storedSuffixes.set(record.key, suffix);
      this.set(record);
      if (record.state === "succeeded" && roundOf(record.key) < round) this.supersede(record);
    }
  }

  /** @param mustStore  recovery could not read this start from the allocation */
  recordStart({ key, machine, devices }: Attempt, startedAt: Millis, mustStore: boolean): void {
    if (this.storedSuffixes.has(key)) return;
    const hasDevices = Object.keys(devices).length > 0;
    this.set(
      { key, machine, ...(hasDevices && { devices }), state: "running", startedAt },
      mustStore,
    );
  }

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

  /** @param isLast  the job ends in the same call, so the attempt need not be stored */
  recordSuccess(attempt: Attempt, isLast: boolean): void {
    const outcome = encodeResult(attempt.result, this.maxLength);
    if (outcome.error) this.context.warnings.report(outcome.error, ` (job "${this.spec.id}")`);
    this.recordEnd(attempt, { state: "succeeded", ...outcome }, !isLast);
  }

  /** The whole job runs again, so its successes no longer count. */
  restart(): void {
    for (const record of this.latest.values())
      if (record.state === "succeeded") this.supersede(record);
  }

  /** Returns all records, for the caller to persist. */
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
    const exit = rest.startedAt === undefined && parseOldExit(rest.error);
    const names = { key: memberKeyOf(this.spec, key), attempt: attemptOf(key) };
    return { index: indexOf(key), ...rest, ...exit, ...names, devices };
  }

  private recordEnd(attempt: Attempt, outcome: Omit<MemberRecord, "key">, mustStore = true): void {
    const { key, endedAt: at = this.context.timers.now() } = attempt;
    const running = this.latest.get(indexOf(key));
    // The clock may have been set back meanwhile.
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

/** A result with its agent's warning, such as that it could not be encoded. */
export class WarnedResult {
  constructor(
    readonly value: unknown,
    readonly error: string,
  ) {}
}

/** A result as JSON text, or why it is not kept. The member has succeeded either way. */
export function encodeResult(
  value: unknown,
  maxLength: number,
): Pick<MemberRecord, "result" | "error"> {
  if (value === undefined) return {};
  if (value instanceof WarnedResult)
    return { error: value.error, ...encodeResult(value.value, maxLength) };
  const tooLong = new RangeError();
  let left = maxLength;
  // Gives up early, because a member may resolve to something huge. A buffer is measured before
  // JSON.stringify turns it into an array.
  const measure = (_: string, item: unknown): unknown => {
    if (typeof item === "string") left -= item.length;
    else if (item !== undefined) left -= 1;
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
