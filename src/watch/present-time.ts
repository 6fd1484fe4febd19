import type { Millis } from "../core/base/time.js";
import type { SchedulerState } from "../core/model/state.js";
import { systemClock } from "../host/clock.js";

/** A state this close to the system's time is taken to follow it. */
const maxLagMs = 90 * 24 * 3_600_000;

/** The time of a state is that of its last call. On the system clock, more has passed since. */
export function presentTimeOf({ now }: SchedulerState): Millis {
  const systemNow = systemClock.now();
  return systemNow - now < maxLagMs ? Math.max(now, systemNow) : now;
}
