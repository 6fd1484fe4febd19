// Each completion of a Job is a pod that waits by itself. In a workload with very many of them, a
// pod runs a batch of completions instead. While no other job arrives, giving up the node between
// them would change little. An arrival ends each batch after its current completion, and while several
// jobs remain, a batch lasts at most a tenth of the age of the newest.

import type { Millis } from "../../core/base/time.js";
import type { Job, MemberPlan } from "../workload.js";
import type { JobHistory } from "./job-history.js";
import type { JobRun } from "./job-run.js";
import type { Pod } from "./pods.js";

/** A workload with up to this many completions has no batches. A larger one has about this many. */
const maxBatches = 20_000;

/** Decides the batch sizes for all jobs of a run. */
export class Batches {
  /** The most completions in one batch. With 0 or 1, there are no batches. */
  readonly maxSize: number;
  /** Jobs that may not have ended, the newest first. */
  private arrivals: JobHistory<Job>[] = [];

  constructor(jobs: readonly Job[]) {
    let total = 0;
    for (const { groups } of jobs) for (const group of groups) total += group.completions ?? 0;
    this.maxSize = Math.ceil(total / maxBatches);
  }

  noteArrival(history: JobHistory<Job>): void {
    this.arrivals = [history, ...this.arrivals.filter(({ outcome }) => outcome === "unfinished")];
  }

  /** Returns how many completions a pod of the job `own` may run in a row from now. */
  sizeFor(own: JobHistory<Job>, completionMs: Millis, now: Millis): number {
    const other = this.arrivals.find((each) => each !== own && each.outcome === "unfinished");
    const ageMs = other ? now - Math.max(other.submittedAt, own.submittedAt) : Infinity;
    return Math.min(this.maxSize, Math.floor(ageMs / 10 / completionMs));
  }
}

/** The completions of one group, in one attempt. */
export class Completions {
  /** The run time of each completion. */
  readonly eachMs: Millis;
  /** The run time of the group if no pod waits. */
  readonly leastMs: Millis;
  /** How many completions have no pod yet. */
  left: number;
  /** When the group's deadline expires; null while the deadline is not running. */
  deadlineAt: Millis | null = null;

  constructor({ members, completions = members, runsForMs, deadlineMs = Infinity }: MemberPlan) {
    this.eachMs = Math.max(1, Math.round((runsForMs * members) / completions));
    this.leastMs = Math.min(deadlineMs, Math.ceil(completions / members) * this.eachMs);
    this.left = completions - members;
  }

  /**
   * Gives a starting pod its batch, and returns the batch's run time. It takes at most an equal
   * share of the completions that are left.
   */
  begin(pod: Pod, run: JobRun): Millis {
    const { world, batches } = run.context;
    this.startDeadline(pod.group, run);
    const size = batches.sizeFor(run.history, this.eachMs, world.now);
    const added = Math.min(size - pod.completions, Math.floor(this.left / pod.group.members));
    if (added > 0) this.resize(pod, pod.completions + added);
    return pod.completions * this.eachMs;
  }

  /** Takes back the completions that a running pod has not begun, and schedules its earlier end. */
  shorten(pod: Pod, run: JobRun): void {
    const { world } = run.context;
    const progressMs = run.pods.progressOf(pod);
    const begun = Math.max(1, Math.ceil(progressMs / this.eachMs));
    if (pod.worksSince === null || begun >= pod.completions) return;
    this.resize(pod, begun);
    // The event for the old end will find no pod.
    const leftMs = begun * this.eachMs - progressMs;
    world.schedule(world.now + leftMs, () => run.finishPods([pod]));
  }

  /**
   * Creates the pod for the next completion, after `pod` has succeeded. Returns whether a completion
   * was left. The new pod starts without a checkpoint.
   */
  askForNext(pod: Pod, run: JobRun): boolean {
    if (this.left === 0) return false;
    this.left -= 1;
    const next = run.pods.addAgain(pod);
    // Each completion gets all its attempts, so no earlier pod counts as a loss.
    next.moves = pod.tries;
    // The ask goes into the call after the release. On Kubernetes, the Job controller reacts to the
    // same success as the scheduler, so the scheduler sees the free node before the new pod.
    run.context.world.defer(() => {
      if (run.pods.has(next) && !run.isHeld) run.askFor(next);
    });
    return true;
  }

  /** The part of a pod's progress that an interruption cannot undo. */
  finishedIn(pod: Pod, progressMs: Millis): Millis {
    return Math.min(pod.completions - 1, Math.floor(progressMs / this.eachMs)) * this.eachMs;
  }

  /** Starts the group's deadline unless it runs. Its expiry ends all pods of the group for good. */
  private startDeadline(group: MemberPlan, run: JobRun): void {
    if (group.deadlineMs === undefined || this.deadlineAt !== null) return;
    const { world } = run.context;
    this.deadlineAt = world.now + group.deadlineMs;
    world.schedule(this.deadlineAt, () => {
      // A suspension may have reset the deadline since this event was scheduled.
      if (this.deadlineAt !== world.now || run.isSettled) return;
      this.left = 0;
      run.finishPods(run.pods.listMembers().filter((pod) => pod.group === group));
    });
  }

  private resize(pod: Pod, count: number): void {
    this.left += pod.completions - count;
    pod.completions = count;
  }
}
