/**
 * {@link Scheduler} adds timers, listeners and persistence to the core. {@link openPool} runs jobs.
 *
 * @example
 * ```ts
 * import { Scheduler } from "ganger/host";
 * import { aConfig, aNode, anApplication, anAsk } from "ganger/testing";
 *
 * const scheduler = new Scheduler({ config: aConfig(), profile: "batch" });
 * scheduler.on("newAllocation", ({ nodeID }) => console.log(nodeID)); // n1
 * scheduler.submit([aNode("n1", "gpu=8"), anApplication("job"), anAsk("job", "a", "gpu=2")]);
 * scheduler.stop();
 * ```
 *
 * @module ganger/host
 */

export { cachedGroups, type GroupCache, type UserGroups } from "./cached-groups.js";
export { type Clock, systemClock } from "./clock.js";
export {
  type EventBatch,
  EventRing,
  /** @deprecated An internal helper, exported only for compatibility. */
  largestBatch,
} from "./event-ring.js";
export type { Amounts } from "./pool/amounts.js";
export { notRunning, type Workplace } from "./pool/executor.js";
export type { Job, JobChange, JobState } from "./pool/job.js";
export type { JobOptions } from "./pool/job-spec.js";
export type { Capacity, Machine, Room } from "./pool/machines.js";
export type { Member } from "./pool/member.js";
export { openPool, type PoolOptions } from "./pool/open-pool.js";
export type { Pool } from "./pool/pool.js";
export { Scheduler, type SchedulerEvents, type SchedulerOptions } from "./scheduler.js";
export type { Call, Kept, Notes, Store } from "./store.js";
