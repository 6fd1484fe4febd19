// A pool knows more about a job than its scheduler does: the name, the declared size, the outcome,
// and the time in which the job waited for other jobs. It keeps these in the notes of its store.

import type { Millis } from "../../core/base/time.js";
import { shortenError } from "../../host/render-error.js";
import { publicNameOf } from "../../pool/job/public-name.js";
import { taskGroupsOf } from "../../pool/job/task-groups.js";
import { decodeJobs, type StoredJob } from "../../pool/store/stored-values.js";
import { renderSome } from "../../query/render-amount.js";
import type { StayEnd } from "../../sim/run/stay.js";
import { renderJobName } from "../reported-job.js";
import type { DeclaredJob } from "./past-job.js";

/**
 * Reads the jobs that a pool retains, by id. The notes of any other shim have none.
 *
 * @param beginsAt  the time of the first call, which is time 0 of the report
 */
export function readPoolJobs(
  notes: ReadonlyMap<string, string>,
  beginsAt: Millis,
): Map<string, DeclaredJob> {
  const jobs = new Map(decodeOwnJobs(notes).map((job) => [job.spec.id, job]));
  return new Map([...jobs].map(([id, job]) => [id, declare(job, jobs, beginsAt)]));
}

/** Decodes a pool's jobs, and ignores the notes that another shim keeps under the same keys. */
function decodeOwnJobs(notes: ReadonlyMap<string, string>): StoredJob[] {
  try {
    return decodeJobs(notes).filter(({ spec }) => spec.number > 0 && spec.submittedAt >= 0);
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

function declare(
  { spec, progress }: StoredJob,
  jobs: ReadonlyMap<string, StoredJob>,
  beginsAt: Millis,
): DeclaredJob {
  const { id, user, gang } = spec;
  const { queue = spec.queue, startedAt, endedAt, ending, isBlocked, members = [] } = progress;
  const awaited = (isBlocked ? (spec.after ?? []) : [])
    .flatMap((other) => jobs.get(other) ?? [])
    .filter((other) => other.progress.endedAt === null)
    .map(({ spec }) => renderJobName({ id: spec.id, name: publicNameOf(spec) }));
  // The pool releases each member that it stops as failed, so `podEnds` corrects two cases: all
  // members of a job that has succeeded count as `ended`, and cancelled members as `dropped`.
  const end: StayEnd = ending?.state === "succeeded" ? "ended" : "dropped";
  const stopped = members.filter((each) => end === "ended" || each.stoppedBy === "cancelled");
  const isOver = endedAt !== null && ending !== null && ending.state !== "waiting";
  const why = shortenError(ending?.why ?? "");
  return {
    ...{ id, user, gang, queue },
    name: publicNameOf(spec),
    groups: taskGroupsOf(spec).map(({ name, members, each }) => ({ name, members, size: each })),
    submitAt: spec.submittedAt - beginsAt,
    startedAt: startedAt === undefined ? undefined : startedAt - beginsAt,
    end: isOver ? { state: ending.state, why, at: endedAt - beginsAt } : undefined,
    blockedBy: awaited.length > 0 ? renderSome(awaited, 3) : undefined,
    podEnds: new Map(stopped.map(({ key }) => [key, end])),
    keepsSuccesses: spec.restart === "member",
  };
}
