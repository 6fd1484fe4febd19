import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../core/base/time.js";

/**
 * Waits for a step that may hang during an outage, for at most `ms`. Ignores the step's failure.
 */
export async function atMost(ms: Millis, step: Promise<unknown> | undefined): Promise<void> {
  const done = new AbortController();
  await Promise.race([step, sleep(ms, undefined, done)]).catch(() => undefined);
  done.abort();
}
