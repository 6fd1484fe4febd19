import type { Ask } from "../../core/model/application/ask.js";
import { avoidTag, encodeAvoidance } from "./avoid-machines.js";
import type { JobController } from "./job-controller.js";
import { ask, withdraw } from "./job-requests.js";

/** Asks for attempts of members that share their failure history. */
export function sendAsks(job: JobController, keys: readonly string[]): void {
  const avoidance = avoidanceOf(job, keys[0] ?? "");
  const tags = avoidance === undefined ? undefined : { [avoidTag]: avoidance };
  const { outbox, launcher } = job.context;
  outbox.send(keys.map((key) => ask(job.spec, key, tags, launcher.gracePeriodMs)));
}

/** The value of `avoidTag` for a retry; undefined if the member has failed nowhere. */
export function avoidanceOf(job: JobController, key: string): string | undefined {
  const { spec, retries, attempts, remaining } = job;
  const machines = retries?.failedMachines(key) ?? [];
  if (retries === undefined || machines.length === 0) return undefined;
  const runningOn = spec.gang ? [...attempts.values()].map(({ machine }) => machine) : [];
  const mayWait = retries.mayWait(key);
  const demand = { spec, members: spec.gang ? remaining : 1, runningOn, mayWait };
  return encodeAvoidance(machines, demand, job.context.partition());
}

/** Decides again whether pending retries should wait for machines they have not failed on. */
export function reviewAvoidance(job: JobController, asks?: Iterable<Ask>): void {
  if (job.retries === undefined || job.progress.ending !== null) return;
  const { spec, context } = job;
  let avoidance: string | undefined;
  for (const { key, shape } of asks ?? job.application?.asks.rows() ?? []) {
    if (avoidance === undefined || !spec.gang) avoidance = avoidanceOf(job, key);
    if (avoidance === undefined || avoidance === shape.tags[avoidTag]) continue;
    const again = ask(spec, key, { [avoidTag]: avoidance }, context.launcher.gracePeriodMs);
    context.outbox.send([withdraw(spec, key), again]);
  }
}
