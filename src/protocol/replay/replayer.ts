import { type Advance, advance } from "../../core/advance.js";
import { type Applied, applyRecorded } from "../../core/apply-recorded.js";
import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Input } from "../../core/contract/input.js";
import type { SchedulerState } from "../../core/model/state.js";
import { type Difference, findDifference } from "./difference.js";
import { isRecordedEffect } from "./recorded-effect.js";

/** A call in a store or a trace. */
export interface RecordedCall extends Input {
  readonly at: Millis;
  /** Undefined in a trace that holds only requests. */
  readonly effects: readonly unknown[] | undefined;
}

/** A recorded call has requests or effects that no version could have written. */
export class MalformedCall extends Error {}

/**
 * Rebuilds the state after recorded calls, with exactly the recorded decisions.
 *
 * Reservations and backoffs emit no effect. To recover them too, the result of `advance` is used
 * for as long as it matches the record. From the first difference on, only the record is applied:
 * discarding a result costs a rebuild of the index, which is too slow to repeat for every call.
 */
export class Replayer {
  /** Where this version, with these callbacks, would first have decided differently. */
  difference: Difference | null = null;
  /** Recorded effects that are malformed, or that allocate an unknown ask or on an unknown node. */
  readonly unapplied: unknown[] = [];

  constructor(
    public state: SchedulerState,
    /** The callbacks of the next call. They are dropped once they have thrown. */
    public host?: HostCallbacks | undefined,
  ) {}

  apply(call: RecordedCall): Advance {
    const { effects } = call;
    const next =
      effects === undefined
        ? advance(this.state, call, call.at, this.host)
        : (this.tryAdvance(call, effects) ?? this.followRecord(call, effects));
    this.state = next.state;
    return next;
  }

  private tryAdvance(call: RecordedCall, effects: readonly unknown[]): Advance | undefined {
    if (this.difference !== null) return undefined;
    try {
      const next = advance(this.state, call, call.at, this.host);
      this.difference = findDifference(call.at, effects, next.response.effects);
      return this.difference === null ? next : undefined;
    } catch (error) {
      this.difference = { at: call.at, recorded: null, given: JSON.stringify(String(error)) };
      return undefined;
    }
  }

  private followRecord(call: RecordedCall, effects: readonly unknown[]): Advance {
    const readable = { ...call, effects: effects.filter(isRecordedEffect) };
    if (readable.effects.length < effects.length) {
      this.unapplied.push(effects.find((effect) => !isRecordedEffect(effect)));
    }
    const applied = this.applyReadable(readable);
    for (const allocation of applied.unapplied) this.unapplied.push(allocation);
    return applied;
  }

  private applyReadable(call: Parameters<typeof applyRecorded>[1]): Applied {
    try {
      return applyRecorded(this.state, call, this.host);
    } catch (cause) {
      if (this.host === undefined) {
        throw new MalformedCall(`the call at ${call.at} is malformed`, { cause });
      }
      // After a restart, a callback may throw for an ask that its host no longer knows.
      this.host = undefined;
      return this.applyReadable(call);
    }
  }
}
