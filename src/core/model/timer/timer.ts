import { compare, type Order } from "../../base/order.js";
import type { Millis } from "../../base/time.js";

/**
 * What a timer is about: the placeholders of an application, the placeholder asks that its gang
 * still waits for, the deadline of its start, its patience, what is kept for it, its state, the
 * record of one that ended, or that of one that was rejected, the queues that are to go, or one
 * that has more than its max. At most one of each kind exists per subject.
 */
export type TimerKind =
  | "placeholder"
  | "asks"
  | "start"
  | "patience"
  | "claim"
  | "state"
  | "expiry"
  | "rejection"
  | "cleanup"
  | "quota"
  | "grace";

/** A promise kept in the state: at `dueAt` something happens to the subject. */
export interface Timer {
  readonly kind: TimerKind;
  /** An application id, the key of a finished record, or a queue; empty for the clean-up. */
  readonly subject: string;
  readonly dueAt: Millis;
  /** That of the application: who was added first fires first. Queues, 0, are before all. */
  readonly sequence: number;
}

const rank: Readonly<Record<TimerKind, number>> = {
  placeholder: 0,
  asks: 1,
  start: 2,
  patience: 3,
  claim: 4,
  state: 5,
  expiry: 6,
  rejection: 7,
  cleanup: 8,
  quota: 9,
  grace: 10,
};

/** The key of a timer in its table; a kind has no blank, so no two timers share one. */
export function timerKey(kind: TimerKind, subject: string): string {
  return `${kind} ${subject}`;
}

/** Which timer fires first. Written out for speed. Source: A-03. */
export const firingOrder: Order<Timer> = (a, b) =>
  a.dueAt - b.dueAt ||
  a.sequence - b.sequence ||
  rank[a.kind] - rank[b.kind] ||
  compare(a.subject, b.subject);
