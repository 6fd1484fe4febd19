import { setTimeout as sleep } from "node:timers/promises";
import { type Channel, clientOf, openChannel, type PoolClient } from "../../bullmq/client.js";
import { decodeConnection } from "../../bullmq/connection-options.js";
import type { JobFilter } from "../../bullmq/messages.js";
import type { JobStatus } from "../../host/pool/job.js";
import type { MachineStatus } from "../../host/pool/machine-registry.js";
import { count } from "../../query/render-amount.js";
import { exitCodes, type Io, printResult, warn } from "../io.js";
import { escapeInJson } from "../service-log.js";
import type { ClientArguments } from "./arguments.js";
import { getJob } from "./find-job.js";
import { printLogs } from "./logs.js";
import { socketChannel } from "./socket.js";
import { submit } from "./submit.js";
import { renderJobs, renderMachines } from "./tables.js";

const timeoutMs = 30_000;

/** Prints lines, or with `--json` the data. */
type Print = (lines: readonly string[], data?: object) => void;

/** Runs a command that talks to a pool, and returns the exit code. */
export async function runClient(args: ClientArguments, io: Io): Promise<number> {
  const report = (message: string): void => warn(io, [message]);
  const print: Print = (lines, data) => {
    if (!args.json) return printResult(io, false, {}, lines);
    io.stdout.write(`${JSON.stringify(data, null, 2).split("\n").map(escapeInJson).join("\n")}\n`);
  };
  const { database: connection, pool: prefix } = args;
  const channel =
    connection === undefined
      ? socketChannel(args.dir)
      : await openChannel(decodeConnection("pool", { connection, prefix, warn: report }, {}));
  const client = clientOf(channel, timeoutMs, report);
  // Ctrl-C is how `logs --follow` usually ends, and would leave this client's queue in the database.
  let interrupted: Promise<never> | undefined;
  const interrupt = (signal: NodeJS.Signals): void => {
    interrupted = new Promise(
      () => void client.close().then(() => process.kill(process.pid, signal)),
    );
  };
  process.once("SIGINT", interrupt).once("SIGTERM", interrupt);
  try {
    switch (args.action) {
      case "submit": {
        const job = await submit(client, args.job, report);
        print([job.id], job);
        break;
      }
      case "jobs":
        await listJobs(client, args.filter, print, io);
        break;
      case "machines": {
        const machines = await client.machines();
        print(renderMachines(machines), machines);
        break;
      }
      case "explain": {
        const job = await getJob(client, args.target);
        print(renderState(job, await client.explain(job.id)));
        break;
      }
      case "logs":
        await printLogs(channel, await getJob(client, args.target), args, io);
        break;
      case "wait": {
        const job = await client.ended((await getJob(client, args.target)).id);
        print(renderState(job, job.why));
        return exitCodeOf(job);
      }
      case "cancel": {
        const { id, state, endedAt } = await getJob(client, args.target);
        if (endedAt === undefined) await client.cancel(id);
        else report(`job ${id} has already ended: ${state}`);
        break;
      }
      case "drain":
        await client.drainMachine(args.target);
        if (args.wait) await awaitEmpty(channel, args.target, print);
        break;
      case "resume":
        await client.reopenMachine(args.target);
        break;
      case "remove":
        await removeDeadMachine(client, args.target);
    }
    return exitCodes.ok;
  } finally {
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
    await (interrupted ?? client.close());
  }
}

async function listJobs(
  client: PoolClient,
  filter: JobFilter,
  print: Print,
  io: Io,
): Promise<void> {
  const { offset = 0, limit = 50 } = filter;
  const found = await client.jobs({ ...filter, limit: limit + 1 });
  const jobs = found.slice(-limit);
  print(renderJobs(jobs, Date.now()), jobs);
  if (found.length > limit) io.stderr.write(`There are older jobs: --offset ${offset + limit}\n`);
}

/** The reason may end in several lines of a process's output. */
function renderState({ id, state }: JobStatus, why: string): string[] {
  return `${id} ${state}: ${why.replaceAll("\n", "\n  ")}`.split("\n");
}

function exitCodeOf({ state, members }: JobStatus): number {
  if (state === "succeeded") return exitCodes.ok;
  const failed = state === "failed" ? members.find((member) => member.state === state) : undefined;
  return Number(/^exit (\d+)/.exec(failed?.error ?? "")?.[1]) || exitCodes.incomplete;
}

async function awaitEmpty(channel: Channel, name: string, print: Print): Promise<void> {
  for (let known = 0; ; await sleep(1000)) {
    const machines = await channel.call<MachineStatus[]>({ kind: "machines" });
    const { members = 0, isDrained = false } = machines.find((each) => each.name === name) ?? {};
    if (!isDrained) throw new Error(`machine "${name}" was resumed or removed meanwhile`);
    if (members === 0) return;
    if (members !== known) print([`waiting for ${count(members, "member")} on ${name}`]);
    known = members;
  }
}

async function removeDeadMachine(client: PoolClient, name: string): Promise<void> {
  const { state = "absent" } = (await client.machines()).find((each) => each.name === name) ?? {};
  if (state === "absent" || state === "unreachable") return client.removeMachine(name);
  throw new Error(`machine "${name}" is not down: drain it, and stop its agent`);
}
