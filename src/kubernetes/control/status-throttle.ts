import { ascending, inOrder, type Order } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { WaitingPod } from "../reconcile/reports/waiting-pods.js";

/** A status update that is due. */
export interface StatusUpdate {
  readonly pod: WaitingPod;
  /** How often this kind of reason has been written, including this time. */
  readonly times: number;
  /** Nothing was written about the pod before. */
  readonly isFirst: boolean;
}

/** What was last written for a pod. */
interface WriteRecord {
  /** Null: nothing yet. */
  written: Pick<
    WaitingPod,
    "kind" | "wantsNode" | "sentence" | "nominatedNodeName" | "backlogKey"
  > | null;
  /** Before the first write: when the pod was first seen pending. */
  writtenAt: Millis;
  /** When it was last seen waiting. */
  seenAt: Millis;
  readonly timesByKind: Map<string, number>;
}

interface Due {
  readonly pod: WaitingPod;
  readonly record: WriteRecord;
  /** The index into `reasons`. */
  readonly rank: number;
}

/** Reasons for a write in order of precedence, each with its delay after the last write. */
const triggers: readonly { readonly is: Trigger; readonly afterMs: Millis }[] = [
  // Other schedulers must know of a nomination before the victims are gone.
  { is: (pod, written) => written?.nominatedNodeName !== pod.nominatedNodeName, afterMs: 0 },
  // Most pods are bound at once and need no condition.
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
  // Events expire after an hour.
  { is: () => true, afterMs: 30 * 60_000 },
];

type Trigger = (pod: WaitingPod, written: WriteRecord["written"]) => boolean;

/** Any start can change the reasons of a whole backlog, as they state what is in use. */
function staysFarBack({ backlogKey }: WaitingPod, written: WriteRecord["written"]): boolean {
  return backlogKey !== undefined && backlogKey === written?.backlogKey;
}

/** A record is dropped when its pod has not been pending for this long. */
const retentionMs = 60_000;

/** A burst has the updates of this long. */
export const burstPeriodMs = 5000;

const byPrecedence = inOrder<Due>(
  ascending((due) => due.rank),
  ascending((due) => (due.pod.backlogKey === undefined ? 0 : 1)),
  ascending((due) => due.record.writtenAt),
  ascending((due) => due.pod.uid),
);

/**
 * Rate-limits status updates, so that thousands of pending pods do not overload the API server.
 * Updates go by the precedence of their reason, then to the first jobs of the queues, then by age.
 */
export class StatusThrottle {
  private readonly records = new Map<string, WriteRecord>();
  private tokens: number;
  private filledAt: Millis | null = null;

  /**
   * @param perSecond  the sustained rate, in pods
   * @param burstSize  the burst size
   */
  constructor(
    private readonly perSecond: number,
    private readonly burstSize = (perSecond * burstPeriodMs) / 1000,
  ) {
    this.tokens = perSecond;
  }

  /** The updates to send now. They are recorded as written. */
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

  /** Makes a failed update due again after a delay. */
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

/** Records an update as written. */
function recordWrite({ pod, record }: Due, now: Millis): StatusUpdate {
  const { kind } = pod;
  const isFirst = record.written === null;
  const times = (record.timesByKind.get(kind) ?? 0) + 1;
  record.timesByKind.set(kind, times);
  record.written = pod;
  record.writtenAt = now;
  return { pod, times, isFirst };
}

/** The first few in an order, found without sorting all of them. */
class FirstItems<Item> {
  readonly items: Item[] = [];

  constructor(
    private readonly order: Order<Item>,
    private readonly count: number,
  ) {}

  offer(item: Item): void {
    const { items, order, count } = this;
    const last = items.at(-1);
    if (items.length >= count && (last === undefined || order(last, item) <= 0)) return;
    const at = items.findIndex((other) => order(item, other) < 0);
    items.splice(at < 0 ? items.length : at, 0, item);
    if (items.length > count) items.pop();
  }
}
