// What a policy sees of one job, and does to it. It may hold a waiting job, or suspend a running
// one. Either way the attempt continues, and `resume` submits the job again.

import { optional } from "../../core/base/optional.js";
import { endOfTime, type Millis } from "../../core/base/time.js";
import type { AddApplication } from "../../core/contract/input.js";
import type { Job } from "../workload.js";
import type { JobRun } from "./job-run.js";
import { removeJob } from "./requests.js";

/**
 * A job's state as a policy sees it. A number means that the job runs, and is its start time. A job
 * is `absent` while it has no pods or no attempt is under way, as during a backoff.
 */
export type Phase = "absent" | "waiting" | Millis;

/**
 * Returns a job's phase. A job that restarts on capacity that is kept for it counts as running,
 * although its members are pending, because a hold would give up that capacity.
 */
export function phaseOf(run: JobRun): Phase {
  if (!run.isAlive || run.pods.size === 0) return "absent";
  return run.attempt.isWaiting && !run.isRestarting ? "waiting" : run.placedAt;
}

/** Implements `workedMs` of a policy's snapshot. */
export function workedMsOf({ attempt, pods, checkpointMs, members }: JobRun): Millis {
  let sum = attempt.finishedMs;
  // A pending pod has not restored the shared checkpoint yet, but that work counts too.
  for (const pod of pods)
    sum += Math.max(pods.progressOf(pod), Math.min(checkpointMs, pod.group.runsForMs));
  return sum / members;
}

/** Hides a job from the scheduler by removing its application. The pods stay, for `resume`. */
export function hold(run: JobRun): void {
  if (run.isHeld) return;
  const { world } = run.context;
  run.isHeld = true;
  run.submission = null;
  run.history.waitClock?.noteHold(world.now);
  world.send(removeJob(run.job));
}

/**
 * Stops a running job, and holds it. Each placed member is replaced by a pending pod that keeps all
 * its progress. Once placed again, that pod is idle for `costMs` before it runs.
 */
export function suspend(run: JobRun, costMs: Millis): void {
  const { attempt, pods } = run;
  hold(run);
  run.isRestarting = false;
  attempt.entrants = attempt.unfinished;
  // As in Kubernetes, a suspension resets a Job's `activeDeadlineSeconds`.
  for (const each of attempt.completions?.values() ?? []) each.deadlineAt = null;
  // All placed members are marked first, which takes them out of an elastic gang's minimum, so that
  // the suspension counts as one eviction of the whole gang.
  const placed = run.listPlaced();
  for (const { key } of placed) pods.markPreempted(key);
  for (const pod of placed) {
    const savedMs = pods.progressOf(pod);
    // A gang that restarts whole resumes from one shared checkpoint, so that must keep the work.
    if (run.sharesCheckpoint()) run.checkpointMs = Math.max(run.checkpointMs, savedMs);
    pods.remove(pod, "evicted");
    const next = run.replace(pod, pod.moves + 1, savedMs);
    next.resumeMs = costMs;
    // The new pod inherits the random failure: one that is due after 60 minutes, of which 40 have
    // run, is now due after 20.
    if (pod.failsInMs !== null) next.failsInMs = pod.failsInMs - (savedMs - pod.restoredMs);
  }
  attempt.limitLeftMs = limitLeftOf(run);
}

/**
 * The run-time limit that a suspended job declares: with a limit of 60 minutes, 40 done and a cost
 * of 2, that is 22. The pod with the most time left decides.
 */
function limitLeftOf({ job: { runTimeLimitMs }, pods }: JobRun): Millis | undefined {
  if (runTimeLimitMs === undefined) return undefined;
  // A limit must be at least 1 ms.
  let leftMs = 1;
  for (const { restoredMs, resumeMs } of pods)
    leftMs = Math.max(leftMs, Math.max(0, runTimeLimitMs - restoredMs) + resumeMs);
  return Math.min(Math.ceil(leftMs), endOfTime);
}

/** Submits the application and the asks of a held job again, at this position in its queue. */
export function resume(
  run: JobRun,
  position: Pick<AddApplication, "sortKey" | "submittedAt">,
): void {
  run.isHeld = false;
  const limit = optional("runTimeLimitMs", run.attempt.limitLeftMs);
  run.context.world.send({ ...run.application(remainderOf(run)), ...position, ...limit });
  for (const pod of run.pods) run.askFor(pod);
}

/**
 * Returns a job without the members that had succeeded before a suspension, so that a resumed gang
 * does not wait for them. Each group's minimum falls by one for each such member.
 */
function remainderOf(run: JobRun): Job {
  if (run.attempt.entrants >= run.members) return run.job;
  const pods = Map.groupBy(run.pods.listMembers(), ({ group }) => group);
  const groups = [...pods].map(([group, { length: members }]) => {
    // For example, a group of 8 with a minimum of 6 has 5 members left. Its minimum becomes 3.
    const surplus = group.members - (group.minMember ?? group.members);
    return { ...group, members, minMember: Math.max(0, members - surplus) };
  });
  return { ...run.job, groups };
}
