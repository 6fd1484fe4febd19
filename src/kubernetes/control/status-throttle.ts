// Decides which pending pods get their status written now. Thousands of pending reasons can change
// every second, and writing them all would overload the API server.
//
// Two limits apply:
// 1. A pod is due only some time after its last write. `triggers` gives that delay by what has
//    changed.
// 2. A token bucket limits the total rate. At 20 pods a second, it holds at most 100 tokens. If
//    more pods are due than it has tokens, the most urgent ones go first, and the rest stay due.

import { ascending, inOrder, type Order } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { WaitingPod } from "../reconcile/reports/waiting-pods.js";

/** A status update that is due. */
export interface StatusUpdate {
  readonly pod: WaitingPod;
  /** How often this kind of reason has been written, including this time. */
  readonly times: number;
  /** Whether nothing was written about the pod before. */
  readonly isFirst: boolean;
}

interface WriteRecord {
  /** The reason that was last written. Null: nothing yet. */
  written: Pick<
    WaitingPod,
    "kind" | "wantsNode" | "sentence" | "nominatedNodeName" | "backlogKey"
  > | null;
  /** When that was. Before the first write: when the pod was first seen pending. */
  writtenAt: Millis;
  /** When it was last seen waiting. */
  seenAt: Millis;
  /** How often each kind of reason has been written, for the count of its event. */
  readonly timesByKind: Map<string, number>;
}

interface Due {
  readonly pod: WaitingPod;
  readonly record: WriteRecord;
  /** The index of its trigger in `triggers`. Lower is more urgent. */
  readonly rank: number;
}

/**
 * What causes a write, the most urgent first, each with its delay after the last write. Only the
 * first trigger that applies to a pod counts.
 */
const triggers: readonly { readonly is: Trigger; readonly afterMs: Millis }[] = [
  // Other schedulers must know of a nomination before the victims are gone.
  { is: (pod, written) => written?.nominatedNodeName !== pod.nominatedNodeName, afterMs: 0 },
  // The first write waits a second, because most pods are bound at once and need no condition.
  { is: (_, written) => written === null, afterMs: 1_000 },
  {
    is: (pod, written) => written?.kind !== pod.kind && !staysFarBack(pod, written),
    afterMs: 5_000,
  },
  { is: (pod, written) => written?.wantsNode !== pod.wantsNode, afterMs: 5_000 },
  // Only details differ.
  {
    is: (pod, written) => written?.sentence !== pod.sentence && !staysFarBack(pod, written),
    afterMs: 30_000,
  },
  // An unchanged reason is written again, because its event expires after an hour.
  { is: () => true, afterMs: 30 * 60_000 },
];

type Trigger = (pod: WaitingPod, written: WriteRecord["written"]) => boolean;

/**
 * Whether a pod is as far back in its queue as at its last write. A new reason is then not worth a
 * write: reasons state what is in use, so any start can change those of a whole backlog.
 */
function staysFarBack({ backlogKey }: WaitingPod, written: WriteRecord["written"]): boolean {
  return backlogKey !== undefined && backlogKey === written?.backlogKey;
}

/** A record is dropped when its pod has not been pending for this long. */
const retentionMs = 60_000;

/** By default, the bucket holds the tokens that are earned in this time. */
export const burstPeriodMs = 5000;

const byPrecedence = inOrder<Due>(
  ascending((due) => due.rank),
  ascending((due) => (due.pod.backlogKey === undefined ? 0 : 1)),
  ascending((due) => due.record.writtenAt),
  ascending((due) => due.pod.uid),
);

/** Rate-limits the status updates of pending pods. */
export class StatusThrottle {
  /** By pod UID. */
  private readonly records = new Map<string, WriteRecord>();
  /** How many updates may be sent now. It starts with those of one second. */
  private tokens: number;
  /** When tokens were last added; null before the first call. */
  private filledAt: Millis | null = null;

  /**
   * @param perSecond  the sustained rate, in pods
   * @param burstSize  the most tokens that the bucket holds
   */
  constructor(
    private readonly perSecond: number,
    private readonly burstSize = (perSecond * burstPeriodMs) / 1000,
  ) {
    this.tokens = perSecond;
  }

  /** Chooses the updates to send now, among all pending pods. They are recorded as written. */
  choose(pods: Iterable<WaitingPod>, now: Millis): readonly StatusUpdate[] {
    const earned = ((now - (this.filledAt ?? now)) / 1000) * this.perSecond;
    this.tokens = Math.min(this.burstSize, this.tokens + earned);
    this.filledAt = now;
    const chosen = new FirstItems(byPrecedence, Math.floor(this.tokens));
    for (const pod of pods) {
      const due = this.findDue(pod, now);
      if (due !== undefined) chosen.offer(due);
    }
    this.tokens -= chosen.items.length;
    for (const [uid, { seenAt }] of this.records) {
      if (now - seenAt > retentionMs) this.records.delete(uid);
    }
    return chosen.items.map((due) => recordWrite(due, now));
  }

  /** Makes a failed update due again after a delay, by recording an empty sentence as written. */
  retry({ uid, kind, wantsNode }: WaitingPod): void {
    const record = this.records.get(uid);
    if (record !== undefined) record.written = { kind, wantsNode, sentence: "" };
  }

  private findDue(pod: WaitingPod, now: Millis): Due | undefined {
    const record = this.records.getOrInsertComputed(pod.uid, () => ({
      written: null,
      writtenAt: now,
      seenAt: now,
      timesByKind: new Map(),
    }));
    record.seenAt = now;
    const { written, writtenAt } = record;
    const rank = triggers.findIndex(({ is }) => is(pod, written));
    const isDue = now - writtenAt >= (triggers[rank]?.afterMs ?? 0);
    return isDue ? { pod, record, rank } : undefined;
  }
}

function recordWrite({ pod, record }: Due, now: Millis): StatusUpdate {
  const { kind } = pod;
  const isFirst = record.written === null;
  const times = (record.timesByKind.get(kind) ?? 0) + 1;
  record.timesByKind.set(kind, times);
  record.written = pod;
  record.writtenAt = now;
  return { pod, times, isFirst };
}

/** Keeps the first `count` items in an order, without sorting all that are offered. */
class FirstItems<Item> {
  readonly items: Item[] = [];

  constructor(
    private readonly order: Order<Item>,
    private readonly count: number,
  ) {}

  offer(item: Item): void {
    const { items, order, count } = this;
    const last = items.at(-1);
    // A full list without a last item has a `count` of 0.
    if (items.length >= count && (last === undefined || order(last, item) <= 0)) return;
    const at = items.findIndex((other) => order(item, other) < 0);
    items.splice(at < 0 ? items.length : at, 0, item);
    if (items.length > count) items.pop();
  }
}
