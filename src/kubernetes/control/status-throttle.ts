import { ascending, inOrder, type Order } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { WaitingPod } from "../mapping/waiting-pods.js";

/** Something to write about a pod. */
export interface StatusUpdate {
  readonly pod: WaitingPod;
  /** How often this kind of obstacle has been written about, this time included. */
  readonly times: number;
  /** Nothing was written about the pod before. */
  readonly isFirst: boolean;
}

/** What people were last told of a pod. */
interface WriteRecord {
  /** Null: nothing yet. */
  written: Pick<WaitingPod, "kind" | "wantsNode" | "sentence" | "nominatedNodeName"> | null;
  /** When; before the first time: since when it waits. */
  writtenAt: Millis;
  /** When it was last seen waiting. */
  seenAt: Millis;
  readonly timesByKind: Map<string, number>;
}

interface Due {
  readonly pod: WaitingPod;
  readonly record: WriteRecord;
  /** The place of its reason in `reasons`. */
  readonly rank: number;
}

/** Why to write about a pod, the most urgent first, and how long after the last time at least. */
const reasons: readonly { readonly is: Reason; readonly afterMs: Millis }[] = [
  // Other schedulers must know of a nomination before the victims are gone.
  { is: (pod, written) => written?.nominatedNodeName !== pod.nominatedNodeName, afterMs: 0 },
  // Most pods are placed at once, and nobody needs to read why they waited.
  { is: (_, written) => written === null, afterMs: 1_000 },
  { is: (pod, written) => written?.kind !== pod.kind, afterMs: 5_000 },
  { is: (pod, written) => written?.wantsNode !== pod.wantsNode, afterMs: 5_000 },
  // Only details differ.
  { is: (pod, written) => written?.sentence !== pod.sentence, afterMs: 30_000 },
  // Events expire after an hour.
  { is: () => true, afterMs: 30 * 60_000 },
];

type Reason = (pod: WaitingPod, written: WriteRecord["written"]) => boolean;

/** A pod that has not waited for so long is remembered no more. */
const retentionMs = 60_000;

const byPrecedence = inOrder<Due>(
  ascending((due) => due.rank),
  ascending((due) => due.record.writtenAt),
  ascending((due) => due.pod.uid),
);

/**
 * Chooses which pods to write about, so that ten thousand that wait do not drown the API server.
 * The better reason goes first, then who was left untold for longest.
 */
export class StatusThrottle {
  private readonly records = new Map<string, WriteRecord>();
  private allowance: number;
  private filledAt: Millis | null = null;

  /**
   * @param perSecond  how many pods may be written about in a second
   * @param atOnce  how many of them may be saved up
   */
  constructor(
    private readonly perSecond: number,
    private readonly atOnce = 5 * perSecond,
  ) {
    this.allowance = perSecond;
  }

  /** What to write now. It counts as told. */
  choose(pods: Iterable<WaitingPod>, now: Millis): readonly StatusUpdate[] {
    const earned = ((now - (this.filledAt ?? now)) / 1000) * this.perSecond;
    this.allowance = Math.min(this.atOnce, this.allowance + earned);
    this.filledAt = now;
    const chosen = new First(byPrecedence, Math.floor(this.allowance));
    for (const pod of pods) {
      const due = this.findDue(pod, now);
      if (due !== undefined) chosen.offer(due);
    }
    this.allowance -= chosen.items.length;
    for (const [uid, { seenAt }] of this.records) {
      if (now - seenAt > retentionMs) this.records.delete(uid);
    }
    return chosen.items.map((due) => note(due, now));
  }

  /** What was to be told did not arrive: it is chosen again, but not at once. */
  retry({ uid, kind, wantsNode }: WaitingPod): void {
    const record = this.records.get(uid);
    if (record !== undefined) record.written = { kind, wantsNode, sentence: "" };
  }

  private findDue(pod: WaitingPod, now: Millis): Due | undefined {
    let record = this.records.get(pod.uid);
    if (record === undefined) {
      record = { written: null, writtenAt: now, seenAt: now, timesByKind: new Map() };
      this.records.set(pod.uid, record);
    }
    record.seenAt = now;
    const { written, writtenAt } = record;
    const rank = reasons.findIndex(({ is }) => is(pod, written));
    const isDue = now - writtenAt >= (reasons[rank]?.afterMs ?? 0);
    return isDue ? { pod, record, rank } : undefined;
  }
}

/** Remembers that something is told. */
function note({ pod, record }: Due, now: Millis): StatusUpdate {
  const { kind } = pod;
  const isFirst = record.written === null;
  const times = (record.timesByKind.get(kind) ?? 0) + 1;
  record.timesByKind.set(kind, times);
  record.written = pod;
  record.writtenAt = now;
  return { pod, times, isFirst };
}

/** The first few in an order, found without sorting all of them. */
class First<Item> {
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
