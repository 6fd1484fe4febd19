import type { Millis } from "../../core/base/time.js";
import type { Job, JobSeen } from "../workload.js";

/**
 * How a pod left its node. `ended`: it succeeded, or a member replaced the placeholder. `evicted`:
 * it was preempted. `lost`: its node failed. `failed`: the pod failed. `dropped`: it was removed
 * with its gang, or was an unused placeholder. `standing`: it was still there at the end.
 */
export type StayEnd = "ended" | "evicted" | "lost" | "failed" | "dropped" | "standing";

/** An allocation interval: the time that one pod spent on a node. */
export interface StayOf<Owner extends JobSeen> {
  readonly job: Owner;
  readonly group: Owner["groups"][number];
  readonly placeholder: boolean;
  readonly nodeID: string;
  readonly from: Millis;
  readonly to: Millis;
  /** When it started running, together with its gang; `to` if it never did. */
  readonly worksFrom: Millis;
  readonly end: StayEnd;
}

/** The allocation interval of a simulated pod. */
export type Stay = StayOf<Job>;
