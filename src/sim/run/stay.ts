import type { Millis } from "../../core/base/time.js";
import type { Job, JobSeen } from "../workload.js";

/**
 * How a pod left its node. `ended`: it succeeded, or a member replaced the placeholder. `evicted`:
 * it was preempted. `lost`: its node failed. `failed`: the pod failed. `dropped`: it was removed
 * with its job, or was an unused placeholder. `standing`: it was still there at the end.
 */
export type StayEnd = "ended" | "evicted" | "lost" | "failed" | "dropped" | "standing";

/** An allocation interval: the time that one pod spent on a node. */
export interface StayOf<Owner extends JobSeen> {
  /** The job to which the pod belonged. */
  readonly job: Owner;
  /** The pod's task group, which gives its size. */
  readonly group: Owner["groups"][number];
  /** Whether the pod was a placeholder. */
  readonly placeholder: boolean;
  /** The node that the pod was on. */
  readonly nodeID: string;
  /** When the pod was placed, in ms since the start of the run. */
  readonly from: Millis;
  /** When the pod left the node, in ms since the start of the run. */
  readonly to: Millis;
  /** When the pod started running, together with its gang. It equals `to` if the pod never ran. */
  readonly worksFrom: Millis;
  /** How the pod left the node. */
  readonly end: StayEnd;
}

/** The allocation interval of a simulated pod. */
export type Stay = StayOf<Job>;
