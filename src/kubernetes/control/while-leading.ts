import type { Lease } from "./lease.js";
import { pauseFor } from "./pause.js";

const periodMs = 2_000;

/**
 * Acquires the lease, renews it while `work` runs, and then releases it.
 *
 * @param signal  requests a shutdown
 * @param work  must end soon after its own signal fires, on shutdown or when the lease is lost.
 * That signal can be late, so each write must check `lease.isHeld`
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
  // A rejection is rethrown below, once the work has stopped.
  renewing.catch(() => {});
  try {
    await work(AbortSignal.any([signal, lost.signal]));
  } finally {
    ended.abort();
    await renewing;
    await lease.release();
  }
}

async function renew(lease: Lease, ended: AbortSignal, pause: typeof pauseFor): Promise<void> {
  for (; lease.isHeld && !ended.aborted; await pause(periodMs, ended)) await lease.acquireOrRenew();
}
