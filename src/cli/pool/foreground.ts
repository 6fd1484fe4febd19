import { atMost } from "../../agent/at-most.js";
import type { Channel, PoolClient } from "../../bullmq/client.js";
import { findArrayID } from "../../bullmq/job-overview.js";
import type { JobStatus } from "../../host/pool/job.js";
import { renderError } from "../../host/pool/member-errors.js";
import { exitCodes, type Io, printError, printResult, warn } from "../io.js";
import type { SubmitArguments } from "./arguments.js";
import { awaitJobs } from "./await-jobs.js";
import { inBatches } from "./change-jobs.js";
import { watchDoubts } from "./doubts.js";
import { printLogs } from "./logs.js";
import { pause } from "./pause.js";
import type { Shutdown } from "./shutdown.js";
import { lastReplyMs, submit } from "./submit.js";

const firstDoubtMs = 30_000;

/** @internal Runs `submit --wait`, and returns the exit code. If it ends early, it cancels its jobs. */
export async function runInForeground(
  client: PoolClient,
  channel: Channel,
  args: SubmitArguments,
  shutdown: Shutdown,
  io: Io,
): Promise<number> {
  const { signal } = shutdown;
  const report = (message: string): void => warn(io, [message]);
  const sent: { id: string }[] = [];
  const send: PoolClient["submit"] = (job) => {
    // make and npx forward a signal that this process gets too, which must not leave a job behind.
    shutdown.ignoresRepeats = true;
    if (job.id) sent.push({ id: job.id });
    return client.submit(job);
  };
  const submitted = submit({ ...client, submit: send }, args, report, signal);
  shutdown.beforeClose = async () => {
    const reported = submitted.catch(
      (error) => shutdown.received && printError(io, renderError(error)),
    );
    await atMost(sent.length > 0 ? 30_000 : lastReplyMs + 1000, reported);
    await cancelSent(client, sent, channel, io);
  };
  const jobs = [(await submitted).status].flat();
  void pause(channel, firstDoubtMs, signal).then(() => watchDoubts(channel, jobs, report, signal));
  const ended = await printOutput(channel, jobs, io, signal);
  shutdown.beforeClose = undefined;
  if (ended.every(({ state }) => state === "succeeded")) return exitCodes.ok;
  const errors = { ...io, stdout: io.stderr };
  return awaitJobs(client, ended, (lines) => printResult(errors, false, {}, lines));
}

/** Follows rank 0 of each new job in turn, and returns their last statuses. */
async function printOutput(
  channel: Channel,
  jobs: readonly JobStatus[],
  io: Io,
  signal: AbortSignal,
): Promise<JobStatus[]> {
  const raw = !process.stdout.isTTY;
  const args = { action: "submit", rank: 0, attempt: undefined, follow: true, raw } as const;
  const ended: JobStatus[] = [];
  for (const job of jobs) {
    const latest = job === jobs[0] ? job : await channel.call({ kind: "job", id: job.id });
    ended.push((latest && (await printLogs(channel, latest, args, io, signal))) ?? job);
    signal.throwIfAborted();
  }
  return ended;
}

/** Last first. It looks no job up, so that the requests reach a database even while no scheduler runs. */
async function cancelSent(
  client: PoolClient,
  jobs: readonly { id: string }[],
  channel: Channel,
  io: Io,
): Promise<void> {
  const cancelOne = (id: string): Promise<void> =>
    client.cancel(id).catch(({ message }: Error) => {
      if (!message.startsWith("there is no job"))
        throw new Error(`job ${findArrayID(id) ?? id} may still run: ${message}`);
    });
  await inBatches([...jobs].reverse(), cancelOne, channel.batchSize).catch((error: Error) =>
    printError(io, error.message),
  );
}
