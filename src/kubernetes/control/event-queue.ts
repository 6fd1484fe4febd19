import { renderAmount } from "../../query/render-amount.js";
import type { Overcommitment } from "../cache/overcommitted-nodes.js";
import { quote } from "../objects/parsing/quote.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { type Api, ApiError } from "./api.js";
import { warningAbout } from "./event.js";
import { pauseFor } from "./pause.js";

/** When an event queue may write. */
export interface EventQueueOptions {
  /** False while more important requests are under way. */
  readonly mayWrite: () => boolean;
  /** Drops the events that are left. */
  readonly signal: AbortSignal;
  /** How many events of each type may wait. Default: 5,000. */
  readonly capacity?: number;
}

type QueuedEvent = () => { readonly metadata: { readonly namespace: string } };

/** The pause after each event, which keeps them below 50 a second. */
const intervalMs = 20;
/** The pause after the server has shown that it is overloaded. */
const overloadMs = 1000;

/**
 * Writes informational events one at a time, and only between bindings. An event costs the API
 * server about as much as a binding, so under load the oldest are dropped. None is retried.
 */
export class EventQueue {
  private readonly warnings = new Set<QueuedEvent>();
  private readonly others = new Set<QueuedEvent>();
  private wake: (() => void) | undefined;

  constructor(
    private readonly api: Api,
    private readonly options: EventQueueOptions,
  ) {
    options.signal.addEventListener("abort", () => this.wake?.());
  }

  /** Queues the `Scheduled` event of a pod that has been bound. */
  addScheduled({ namespace, name, uid }: PodFacts, nodeName: string): void {
    const at = Date.now();
    // It is built when it is written, which is not while bindings are under way.
    this.add(this.others, () => {
      const message = `Assigned ${namespace}/${name} to ${nodeName}`;
      const event = warningAbout({ kind: "Pod", namespace, name, uid }, "Scheduled", message, at);
      return { ...event, type: "Normal", metadata: { namespace, name: `${uid}.scheduled` } };
    });
  }

  /** Queues a warning about a node. Events of cluster-scoped objects are kept in `default`. */
  addOvercommitted(nodeName: string, message: string): void {
    // `kubectl describe node` finds the events whose subject has the node's name as its UID.
    const subject = { kind: "Node", name: nodeName, uid: nodeName } as const;
    const event = warningAbout(subject, "Overcommitted", message, Date.now());
    const metadata = { namespace: "default", generateName: `${nodeName.slice(0, 200)}-` };
    this.add(this.warnings, () => ({ ...event, metadata }));
  }

  /** Writes events until the signal fires. */
  async run(): Promise<void> {
    const { mayWrite, signal } = this.options;
    while (!signal.aborted) {
      const events = this.warnings.size > 0 ? this.warnings : this.others;
      const [event] = events;
      if (event === undefined) {
        await new Promise<void>((resolve) => {
          this.wake = resolve;
        });
      } else if (mayWrite()) {
        events.delete(event);
        await this.write(event());
      }
      await pauseFor(intervalMs, signal);
    }
  }

  private add(events: Set<QueuedEvent>, event: QueuedEvent): void {
    const { capacity = 5000 } = this.options;
    if (events.add(event).size > capacity) {
      const [oldest = event] = events;
      events.delete(oldest);
    }
    this.wake?.();
    this.wake = undefined;
  }

  private async write(event: ReturnType<QueuedEvent>): Promise<void> {
    const { signal } = this.options;
    try {
      const path = `/api/v1/namespaces/${event.metadata.namespace}/events`;
      await this.api.request("POST", path, event, { signal });
    } catch (fault) {
      if (!(fault instanceof ApiError)) throw fault;
      const { status, retryAfterMs } = fault;
      if (status === null || status === 429 || status >= 500)
        await pauseFor(Math.max(overloadMs, retryAfterMs), signal);
    }
  }
}

/** Describes an overcommitted node, for the log and for its event. */
export function renderOvercommitment(found: Overcommitment): string {
  const { nodeName, type, requested, allocatable } = found;
  const amounts = `${renderAmount(type, requested)} of ${renderAmount(type, allocatable, "down")}`;
  const causes = "another scheduler has bound pods to it at the same time, or it has lost capacity";
  const finding = `node ${quote(nodeName)} is overcommitted: its pods request ${amounts} ${type}`;
  return `${finding}; usually ${causes}`;
}
