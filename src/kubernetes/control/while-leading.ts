import type { Lease } from "./lease.js";
import { pauseFor } from "./pause.js";

const periodMs = 2_000;

/**
 * Waits until the lease is ours, works, and gives it back when the work has ended. It renews the
 * lease meanwhile.
 *
 * @param signal  that we shall stop
 * @param work  has to end soon after its own signal fires: we shall stop, or have lost the lease.
 *   That may be noticed a little late; what two must never do at once asks `lease.isHeld` first
 */
export async function whileLeading(
  lease: Lease,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
  pause = pauseFor,
): Promise<void> {
  for (await lease.acquireOrRenew(); !lease.isHeld; await lease.acquireOrRenew()) {
    await pause(periodMs, signal);
    if (signal.aborted) return;
  }
  const lost = new AbortController();
  const ended = new AbortController();
  const renewing = renew(lease, ended.signal, pause).finally(() => lost.abort());
  // A throw is heard of below, when the work has ended because of it.
  renewing.catch(() => {});
  try {
    await work(AbortSignal.any([signal, lost.signal]));
  } finally {
    ended.abort();
    await renewing;
    await lease.release();
  }
}

/** Until the lease is lost or no longer needed. */
async function renew(lease: Lease, ended: AbortSignal, pause: typeof pauseFor): Promise<void> {
  for (; lease.isHeld && !ended.aborted; await pause(periodMs, ended)) await lease.acquireOrRenew();
}
