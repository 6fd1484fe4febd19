import { join } from "node:path";
import { runAgent } from "../../bullmq/agent.js";
import { optional } from "../../core/base/optional.js";
import type { AgentArguments } from "./arguments.js";
import type { Service } from "./run.js";
import { detectMachine, gpuWatchOf, renderOffer, runnerOf } from "./this-machine.js";

/** Runs `ganger pool agent` until it is stopped. */
export async function offerMachine(args: AgentArguments, { log, stopped }: Service): Promise<void> {
  if (args.database === undefined)
    throw new Error(
      "an agent needs --database or GANGER_DATABASE_URL; on one machine, serve is enough",
    );
  const machine = detectMachine(args.machine, log);
  // Machines may share a home directory.
  const logFolder = join(args.dir, "logs", `${args.pool}.${encodeURIComponent(machine.name)}`);
  const gpus = gpuWatchOf(machine, args.machine);
  await gpus.open();
  const agent = await runAgent({
    connection: args.database,
    prefix: args.pool,
    warn: log,
    machine,
    gpus,
    run: runnerOf(args.machine),
    stopMs: args.machine.killAfter,
    logFolder,
    ...args.machine.logs,
    ...optional("heartbeatTimeout", args.heartbeatTimeout),
  });
  log(`${renderOffer(machine)}; logs are in ${logFolder}`);
  await stopped;
  gpus.close();
  await agent.close();
}
