import type { Table } from "../base/table.js";
import type { Millis } from "../base/time.js";
import type { Partition } from "./partition/partition.js";
import type { Queue, QueueSettings } from "./queue/queue.js";
import { fitsQuota, type Quota } from "./resources/quota.js";
import { amountOf, typesOf } from "./resources/resources.js";
import { isDeeplyEqual } from "./resources/sparse/equality.js";
import { hasType } from "./resources/sparse/sparse.js";
import { quotaTimer } from "./timer/quota-timer.js";
import { type Timer, timerKey } from "./timer/timer.js";

type Rules = Pick<Partition, "queues" | "preemption">;

/** Returns the timers of a partition after a reload, with those of quota preemption updated. */
export function quotaTimersUnder(before: Partition, after: Rules, now: Millis): Table<Timer> {
  const edit = before.timers.edit();
  for (const queue of before.queues.rows()) {
    const settings = after.queues.get(queue.path)?.settings;
    const key = timerKey("quota", queue.path);
    const old = enforcementOf(before, queue.settings);
    const known = isAbove(queue, old) ? before.timers.get(key)?.dueAt : undefined;
    const next = settings && enforcementOf(after, settings);
    const dueFrom = next && isAbove(queue, next) ? dueFromUnder(old, next, known, now) : undefined;
    if (dueFrom === undefined) edit.delete(key);
    else edit.set(key, quotaTimer(queue.path, dueFrom, now));
  }
  return edit.done();
}

/** A queue's maximum, and when preemption enforces it. */
interface Enforcement {
  readonly max: Quota | null;
  /** How long the queue may exceed its maximum; 0: indefinitely. */
  readonly delay: Millis;
}

function enforcementOf(
  { preemption }: Rules,
  { max, quotaPreemptionDelay }: QueueSettings,
): Enforcement {
  return { max, delay: preemption.quotaEnabled ? quotaPreemptionDelay : 0 };
}

/** Whether a queue exceeds a maximum that is enforced. Only then does it need a timer. */
function isAbove({ allocated }: Queue, { max, delay }: Enforcement): boolean {
  return delay > 0 && max !== null && !fitsQuota(max, allocated);
}

/**
 * Returns the earliest time for quota preemption in a queue that exceeds its maximum; undefined:
 * never. A timer that runs, due at `known`, only moves by the change of the delay. A new one starts
 * if the maximum was lowered, or if it is unchanged and was not enforced before.
 */
function dueFromUnder(
  old: Enforcement,
  next: Enforcement,
  known: Millis | undefined,
  now: Millis,
): Millis | undefined {
  if (known !== undefined) return known + next.delay - old.delay;
  const isSame = isDeeplyEqual(old.max?.max ?? null, next.max?.max ?? null);
  const starts = isSame ? old.delay === 0 : isLowered(old.max, next.max);
  return starts ? now + next.delay : undefined;
}

/** Whether any type has a lower maximum than before, or is newly limited. */
function isLowered(old: Quota | null, next: Quota | null): boolean {
  const max = next?.max ?? {};
  return typesOf(max).some(
    (type) =>
      !hasType(old?.max ?? null, type) || amountOf(max, type) < amountOf(old?.max ?? {}, type),
  );
}
