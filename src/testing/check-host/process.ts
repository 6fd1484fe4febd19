import type { Clock } from "../../host/clock.js";
import type { Call, Store } from "../../host/store.js";
import type { Pods } from "../fake-pods.js";

/** The environment that `checkHost` gives a shim. */
export interface HostWorld {
  /** The simulated clock. The shim must use it for all times and timers. */
  readonly clock: Required<Clock>;
  /** The only state that survives a crash. */
  readonly store: Store;
  /** The fake pods that the shim starts and stops. */
  readonly pods: Pods;
}

/**
 * A simulated process that may crash after any store write or pod operation. Later operations have
 * no effect, and it receives no more notifications.
 */
export class HostProcess {
  readonly world: HostWorld;
  /** How many more operations succeed; Infinity until a crash is planned. */
  private left = Number.POSITIVE_INFINITY;

  /** @param onPersisted called with each persisted call, before its response is delivered */
  constructor({ clock, store, pods }: HostWorld, onPersisted: (call: Call) => void) {
    const act = (operation: () => void): void => {
      if (!this.isAlive) return;
      this.left -= 1;
      operation();
    };
    const hear = (news: () => void): void => {
      if (this.isAlive) news();
    };
    this.world = {
      clock: { now: clock.now, after: (ms, run) => clock.after(ms, () => hear(run)) },
      store: {
        load: () => store.load(),
        append: (call, notes) =>
          act(() => {
            store.append(call, notes);
            onPersisted(call);
          }),
        markTold: () => act(() => store.markTold()),
        saveSnapshot: (pieces) => act(() => store.saveSnapshot(pieces)),
        close: () => act(() => store.close()),
      },
      pods: {
        started: pods.started,
        start: (pod) => act(() => pods.start(pod)),
        stop: (pod) => act(() => pods.stop(pod)),
        onGone: (listener) => pods.onGone((pod) => hear(() => listener(pod))),
      },
    };
  }

  get isAlive(): boolean {
    return this.left > 0;
  }

  /** Plans a crash after this many further operations, unless an earlier one is planned. */
  crashAfter(operations: number): void {
    this.left = Math.min(this.left, operations);
  }
}
