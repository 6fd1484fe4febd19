import { ApiError } from "./api.js";
import { BackOff } from "./back-off.js";
import { pauseFor } from "./pause.js";

/** How long to go on, and who hears of it. */
export interface RetryOptions {
  /** Hears what went wrong before it is tried again. */
  readonly onFault: (fault: ApiError) => void;
  /** Ends it. */
  readonly signal: AbortSignal;
}

/** Asks the server again and again until it answers; undefined where the signal fires first. */
export async function retry<Answer>(
  attempt: () => Promise<Answer>,
  { onFault, signal }: RetryOptions,
): Promise<Answer | undefined> {
  const backOff = new BackOff();
  while (!signal.aborted) {
    try {
      return await attempt();
    } catch (fault) {
      if (!(fault instanceof ApiError)) throw fault;
      onFault(fault);
      await pauseFor(backOff.fail(fault.retryAfterMs), signal);
    }
  }
  return undefined;
}
