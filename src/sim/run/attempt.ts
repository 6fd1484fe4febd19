import type { Millis } from "../../core/base/time.js";
import type { Job, MemberPlan } from "../workload.js";
import { Completions } from "./completions.js";

/**
 * The progress of one attempt of a simulated job. Each submission begins a new attempt, so nothing
 * here outlasts a restart of the whole job. A hold or a suspension continues the same attempt.
 */
export class Attempt {
  /** How many placeholders have been placed. */
  reserved = 0;
  /** Whether its members were created, which follows the placing of any placeholders. */
  created = false;
  /** How many members are pending. */
  missing: number;
  /** How many members have not succeeded. */
  unfinished: number;
  /** How many members were unfinished at the submission, or at the latest suspension. */
  entrants: number;
  /** How many times a member has been placed. */
  placements = 0;
  /** The total run time of the members that have succeeded. */
  finishedMs: Millis = 0;
  /** Whether it continues without gang scheduling after a timeout (style Soft). */
  isResuming = false;
  /** Whether its gang has started running. */
  hasStarted = false;
  /** What a suspension has left of its run-time limit, with the cost of resuming. */
  limitLeftMs: Millis | undefined;
  /** The groups with more completions than members. Undefined if there are none. */
  readonly completions: Map<MemberPlan, Completions> | undefined;

  constructor(job: Job, members: number) {
    this.missing = members;
    this.unfinished = members;
    this.entrants = members;
    for (const group of job.groups) {
      if (job.gang || (group.completions ?? 0) <= group.members) continue;
      this.completions ??= new Map();
      this.completions.set(group, new Completions(group));
    }
  }

  get isWaiting(): boolean {
    return this.missing === this.entrants;
  }
}
