import { setTimeout as sleep } from "node:timers/promises";

/** Waits for `ms`, or until the signal fires. */
export async function pauseFor(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).catch(() => {});
}
