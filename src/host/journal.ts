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
  readonly state: SchedulerState;
  /** The last responses, which listeners may not have received. */
  readonly undelivered: readonly UpdateResponse[];
  readonly notes: ReadonlyMap<string, string>;
}

/**
 * From this many calls on, recovery applies their changes without scheduling, and ends with a
 * snapshot. Fewer are replayed, which shows whether an upgrade calls for one: a host that never
 * calls `stop` would otherwise add a snapshot at each start.
 */
const longRecovery = 100;

/** The write-ahead log of one scheduler: persists its calls in a store and takes snapshots. */
export class Journal {
  private callsSinceSnapshot = 0;
  private isDelivered = true;
  /** The writes of an asynchronous store that `takePending` has not handed out. */
  private pending: Promise<unknown> | undefined;
  private hasFailed = false;
  /** The store has no snapshot, or one from which this version would not replay exactly. */
  private needsSnapshot = false;
  /** The state that the store holds, which the changes of the next call refer to. */
  private stored: SchedulerState | undefined;

  /** @param snapshotEvery  the number of calls between two snapshots */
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
    const soundCount =
      hasChanges && calls.length >= longRecovery
        ? countSoundCalls(start, calls.slice(0, deliveredCount))
        : 0;
    const patched = applyChanges(start, changes.slice(0, soundCount), start);
    const base = patched ?? start;
    const patchedCount = patched === undefined ? 0 : soundCount;
    // The recorded changes apply to the state as it was stored. Only the core gets an upgraded one.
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
    this.needsSnapshot =
      pieces === null ||
      calls.length >= longRecovery ||
      recorded === undefined ||
      state !== replayer.state ||
      replayer.difference !== null;
    // A snapshot replaces the calls before it, so it has to wait until they are delivered.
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

  /** Ends with a snapshot, so that the next start has nothing to replay. */
  close(state: SchedulerState): void {
    try {
      if (this.isDelivered && !this.hasFailed && this.callsSinceSnapshot > 0)
        this.saveSnapshot(state);
    } finally {
      if (this.pending === undefined) this.write(() => this.store.close());
      else this.pending = this.pending.finally(() => this.store.close());
    }
  }

  /** The writes in progress, which the caller must await before it makes another. */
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
