import type { Millis } from "../core/base/time.js";
import type { NewAllocation } from "../core/contract/response.js";
import type { Clock } from "../host/clock.js";
import { Random, type Span } from "../sim/random.js";

/** A pod as identified in effects. `arrival` is unique; ids and keys may be reused. */
export type Pod = Pick<
  NewAllocation,
  "partitionName" | "applicationID" | "allocationKey" | "arrival" | "nodeID"
>;

/** A started pod and its status. */
export interface StartedPod extends Pod {
  /** How often the pod was started. More than once is a bug in the shim. */
  readonly starts: number;
  /** Whether it was asked to stop while running. */
  readonly wasStopped: boolean;
  /** Whether it has terminated. */
  readonly hasEnded: boolean;
}

/** The pod operations available to a shim. */
export interface Pods {
  /** All pods ever started, including terminated ones, by arrival number. */
  readonly started: ReadonlyMap<number, StartedPod>;
  /** Starts a pod on its node. */
  readonly start: (pod: Pod) => void;
  /** Asks a pod to stop, which takes time. Has no effect if it is not running. */
  readonly stop: (pod: Pick<Pod, "arrival">) => void;
  /** Subscribes to pod terminations, whether requested or not. */
  readonly onGone: (listener: (pod: Pod) => void) => void;
}

/** Options of `FakePods`. */
export interface PodManners {
  /** The random seed. Default 1. */
  readonly seed?: number;
  /** The range of ms until a pod stops, and again until that is reported. Default 0. */
  readonly delay?: Span;
  /** The percentage of terminations that are reported twice. Default 0. */
  readonly toldTwice?: number;
  /** The range of ms until a pod exits by itself. Default: it runs until it is stopped. */
  readonly runsFor?: Span;
}

const atOnce: Span = { min: 0, max: 0 };

/** Simulated pods. Equal seeds give equal behaviour. */
export class FakePods implements Pods {
  readonly started = new Map<number, StartedPod>();
  private readonly listeners: ((pod: Pod) => void)[] = [];
  private readonly random: Random;

  constructor(
    private readonly clock: Required<Clock>,
    private readonly manners: PodManners = {},
  ) {
    this.random = new Random(manners.seed ?? 1);
  }

  /** The running pods, including terminating ones. */
  get running(): readonly StartedPod[] {
    return [...this.started.values()].filter(({ hasEnded }) => !hasEnded);
  }

  readonly start = (pod: Pod): void => {
    const { partitionName, applicationID, allocationKey, arrival, nodeID } = pod;
    const starts = (this.started.get(arrival)?.starts ?? 0) + 1;
    const named = { partitionName, applicationID, allocationKey, arrival, nodeID };
    this.started.set(arrival, { ...named, starts, wasStopped: false, hasEnded: false });
    const { runsFor } = this.manners;
    if (runsFor !== undefined) this.after(runsFor, () => this.end(pod));
  };

  readonly stop = ({ arrival }: Pick<Pod, "arrival">): void => {
    const pod = this.started.get(arrival);
    if (pod === undefined || pod.hasEnded || pod.wasStopped) return;
    this.started.set(arrival, { ...pod, wasStopped: true });
    this.after(this.manners.delay, () => this.end(pod));
  };

  readonly onGone = (listener: (pod: Pod) => void): void => {
    this.listeners.push(listener);
  };

  /** Makes a pod exit by itself. */
  end({ arrival }: Pick<Pod, "arrival">): void {
    const pod = this.started.get(arrival);
    if (pod === undefined || pod.hasEnded) return;
    this.started.set(arrival, { ...pod, hasEnded: true });
    const isToldTwice = this.random.within({ min: 1, max: 100 }) <= (this.manners.toldTwice ?? 0);
    this.after(this.manners.delay, () => this.tell(pod));
    if (isToldTwice) this.after(this.manners.delay, () => this.tell(pod));
  }

  /** Terminates all pods on a node without a notification. */
  loseNode(nodeID: string): void {
    for (const pod of this.running) {
      if (pod.nodeID === nodeID) this.started.set(pod.arrival, { ...pod, hasEnded: true });
    }
  }

  private tell(pod: Pod): void {
    for (const listener of this.listeners) listener(pod);
  }

  private after(span: Span = atOnce, run: () => void): void {
    const ms: Millis = this.random.within(span);
    if (ms === 0) run();
    else this.clock.after(ms, run);
  }
}
