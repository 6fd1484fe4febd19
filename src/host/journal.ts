// The journal lets a scheduler survive a crash. It writes each call to a store before listeners get
// its response (it is then *delivered*). From time to time it writes the whole state as a
// *snapshot*, which replaces the calls before it, and so has to wait until they are delivered.
//
// `recover` reads the snapshot, and has two ways to apply the calls after it:
// - Each call is stored with its *changes*, a diff of the state. Applying them is fast, and also
//   restores decisions that have no effect, such as reservations. The final state comes from them.
// - A *replay* runs the call's requests again, and keeps to its recorded effects. It detects
//   damage, rebuilds the responses to deliver again, and gives the state if there are no usable
//   changes.
//
// For example, of 500 stored calls whose last one was not delivered, 499 are applied by their
// changes alone, and the last is also replayed. Of 50 calls, all are replayed.

import { must } from "../core/base/fail.js";
import { changeProfile, type ProfileSettings } from "../core/change-profile.js";
import { collect } from "../core/contract/collect.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { UpdateResponse } from "../core/contract/response.js";
import type { SchedulerState } from "../core/model/state.js";
import { Replayer } from "../protocol/replay/replayer.js";
import { countSoundCalls } from "../protocol/replay/sound-calls.js";
import { applyChanges, encodeChanges } from "../protocol/replay/state-changes.js";
import { restoreAsStored } from "../protocol/restore.js";
import { upgradeState } from "../protocol/snapshot/upgrade-state.js";
import { snapshot } from "../protocol/snapshot.js";
import { asApplied, checkSettings } from "./storable.js";
import { type Call, isPromiseLike, type Notes, type Store } from "./store.js";
import { StoreFault } from "./store-fault.js";

/** What a scheduler resumes from. */
export interface Recovered {
  /** The state after the last stored call, with the settings of this start. */
  readonly state: SchedulerState;
  /** The last responses, which listeners may not have received. */
  readonly undelivered: readonly UpdateResponse[];
  readonly notes: ReadonlyMap<string, string>;
}

/**
 * From this many calls on, recovery skips the replay where it can, and ends with a snapshot. Fewer
 * calls are all replayed, which shows whether this version decides as the recording one did. If so,
 * no snapshot is needed; a host that never calls `stop` would otherwise add one at each start.
 */
const longRecovery = 100;

/**
 * The write-ahead log of one scheduler. Call `recover` first, and `markDelivered` whenever nothing
 * is left to do.
 */
export class Journal {
  private callsSinceSnapshot = 0;
  private isDelivered = true;
  /** The writes of an asynchronous store that `takePending` has not handed out. */
  private pending: Promise<unknown> | undefined;
  private hasFailed = false;
  /**
   * True if the store has no snapshot, or one from which this version would not replay exactly or
   * quickly.
   */
  private needsSnapshot = false;
  /** The state that the store holds, which the changes of the next call refer to. */
  private stored: SchedulerState | undefined;

  constructor(
    private readonly store: Store,
    private readonly snapshotEvery: number,
  ) {}

  /**
   * Restores the latest snapshot and applies the decisions recorded since. Throws a `StoreFault`,
   * and writes nothing, if the store is damaged.
   *
   * @param initial  the state for an empty store
   * @param settings  override those of the stored state
   */
  recover(initial: SchedulerState, settings: ProfileSettings, callbacks: HostCallbacks): Recovered {
    const kept = this.store.load();
    if (isPromiseLike(kept)) {
      throw new TypeError(
        "a store's `load` must be synchronous: read the contents when opening it",
      );
    }
    const { snapshot: pieces, calls, untold, notes } = kept;
    const start = pieces === null ? initial : this.restore(pieces);
    // Earlier versions recorded no changes, and a custom store may drop them.
    const changes = calls.flatMap((call) => call.changes ?? []);
    const hasChanges = changes.length === calls.length;
    const deliveredCount = Math.max(0, calls.length - untold);
    // In a long journal, the first calls need no replay, as far as they are delivered and show no
    // sign of damage. If their changes cannot be applied, no call is skipped.
    const soundCount =
      hasChanges && calls.length >= longRecovery
        ? countSoundCalls(start, calls.slice(0, deliveredCount))
        : 0;
    const patched = applyChanges(start, changes.slice(0, soundCount), start);
    const base = patched ?? start;
    const patchedCount = patched === undefined ? 0 : soundCount;
    // The replay needs a state in this version's form, whereas the recorded changes apply to `base`
    // as it was stored.
    const replayer = new Replayer(upgradeState(base), callbacks);
    const undelivered: UpdateResponse[] = [];
    for (const [index, call] of calls.entries()) {
      if (index < patchedCount) continue;
      const response = this.replay(replayer, call);
      if (index >= deliveredCount)
        undelivered.push(collect({ ...response, effects: call.effects }));
    }
    const recorded = hasChanges
      ? applyChanges(base, changes.slice(patchedCount), replayer.state)
      : undefined;
    this.stored = recorded ?? replayer.state;
    const state = changeProfile(upgradeState(this.stored), settings);
    checkSettings(state);
    this.callsSinceSnapshot = calls.length;
    this.isDelivered = undelivered.length === 0;
    // `state` is the very object `replayer.state` unless the recorded changes, new settings or an
    // upgrade of old rows have made it differ from the replay.
    this.needsSnapshot =
      pieces === null ||
      calls.length >= longRecovery ||
      recorded === undefined ||
      state !== replayer.state ||
      replayer.difference !== null;
    if (this.needsSnapshot && this.isDelivered) this.saveSnapshot(state);
    return { state, undelivered, notes };
  }

  /** Persists a call that led to `state`. Its response may be delivered only afterwards. */
  append(call: Call, notes: Notes, state: SchedulerState): void {
    const changes = encodeChanges(must(this.stored, "recovery precedes the first call"), state);
    this.isDelivered = false;
    this.write(() => this.store.append({ ...call, changes }, notes));
    this.stored = state;
    this.callsSinceSnapshot += 1;
  }

  /** Records that all responses are delivered, and takes a snapshot if one is due. */
  markDelivered(state: SchedulerState): void {
    this.write(() => this.store.markTold());
    this.isDelivered = true;
    if (this.needsSnapshot || this.callsSinceSnapshot >= this.snapshotEvery) {
      this.saveSnapshot(state);
    }
  }

  /**
   * Closes the store. First it writes a snapshot if it can, so that the next start has nothing to
   * replay.
   */
  close(state: SchedulerState): void {
    try {
      if (this.isDelivered && !this.hasFailed && this.callsSinceSnapshot > 0)
        this.saveSnapshot(state);
    } finally {
      if (this.pending === undefined) this.write(() => this.store.close());
      else this.pending = this.pending.finally(() => this.store.close());
    }
  }

  /**
   * Hands out the writes in progress, which the caller must await before it makes another.
   * Undefined if there are none, as always with a synchronous store.
   */
  takePending(): Promise<unknown> | undefined {
    const { pending } = this;
    this.pending = undefined;
    return pending;
  }

  private write(operation: () => unknown): void {
    const result = this.pending === undefined ? operation() : this.pending.then(operation);
    if (!isPromiseLike(result)) return;
    this.pending = Promise.resolve(result).catch((error: unknown) => {
      this.hasFailed = true;
      throw error;
    });
  }

  /** Reads a snapshot, without upgrading its rows. */
  private restore(pieces: Iterable<string>): SchedulerState {
    const restored = restoreAsStored(pieces);
    if (restored.ok) return restored.state;
    const [issue] = restored.issues;
    const where = issue?.line == null ? "" : `, line ${issue.line}`;
    throw this.damaged(`snapshot${where}: ${issue?.message}`);
  }

  private replay(replayer: Replayer, call: Call): UpdateResponse {
    let response: UpdateResponse;
    try {
      response = replayer.apply(asApplied(call)).response;
    } catch (cause) {
      throw this.damaged(`the call at ${call.at} is malformed`, { cause });
    }
    if (replayer.unapplied.length === 0) return response;
    const effect = JSON.stringify(replayer.unapplied[0]);
    throw this.damaged(`the call at ${call.at} has an effect that cannot be applied: ${effect}`);
  }

  private damaged(detail: string, options?: ErrorOptions): StoreFault {
    return new StoreFault(
      `${this.store.displayName ?? "the store"} is damaged: ${detail}`,
      options,
    );
  }

  private saveSnapshot(state: SchedulerState): void {
    this.write(() => this.store.saveSnapshot(snapshot(state)));
    this.stored = state;
    this.callsSinceSnapshot = 0;
    this.needsSnapshot = false;
  }
}
