import { closeSync } from "node:fs";
import { createRequire } from "node:module";
import { isatty } from "node:tty";
import { renderError } from "../../host/render-error.js";
import { exitCodes, type Io, printError } from "../io.js";
import { createLog } from "../output/service-log.js";
import type { PoolArguments } from "./arguments.js";

/** What `serve` and `agent` run with. */
export interface Service {
  readonly log: (message: string) => void;
  /** Aborted by SIGINT or SIGTERM. */
  readonly signal: AbortSignal;
  /** Resolves when `signal` is aborted. */
  readonly stopped: Promise<void>;
}

/** Runs a command of `ganger pool`, and returns the exit code. */
export async function runPool(args: PoolArguments, io: Io): Promise<number> {
  try {
    if (args.database !== undefined) expectPackages("pg", "bullmq");
    // Imported lazily, because a client does not need the scheduler.
    if (args.action === "serve") await (await import("./serve.js")).serve(args, startService(io));
    else if (args.action === "agent")
      await (await import("./agent.js")).offerMachine(args, startService(io));
    else return await (await import("./client.js")).runClient(args, io);
    return exitCodes.ok;
  } catch (error) {
    return printError(io, renderError(error).replace("BullMQ's database", "the database"));
  }
}

function expectPackages(...names: readonly string[]): void {
  try {
    for (const name of names) createRequire(import.meta.url).resolve(name);
  } catch {
    throw new Error(`a pool in a database needs packages: npm install ${names.join(" ")}`);
  }
}

function startService(io: Io): Service {
  const log = createLog(io, { logLevel: "info", logFormat: "text" });
  // A closed terminal sends SIGHUP, and Node does not inherit the setting of `nohup`.
  process.on("SIGHUP", () =>
    log("info", "ignoring SIGHUP, as from a closed terminal; SIGTERM stops this process"),
  );
  // At its exit, Node restores the settings of an open terminal, and aborts if that has hung up.
  for (const fd of [0, 1, 2].filter(isatty))
    process.once("exit", () => isatty(fd) || closeSync(fd));
  const stop = new AbortController();
  const stopped = new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => resolve(stop.abort()));
  });
  return { log: (message) => log("info", message), signal: stop.signal, stopped };
}
