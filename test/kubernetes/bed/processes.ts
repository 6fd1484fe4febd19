import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { mkdtemp, readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The processes of one bed and the folder that they share. None of them outlives us. */
export interface Processes {
  readonly folder: string;
  /** Starts a program; what it says goes to `NAME.log` in the folder. */
  start(name: string, program: string, args: readonly string[]): ChildProcess;
  /** Freezes the program that was started under a name for the duration of `work`. */
  whilePaused(name: string, work: () => Promise<void>): Promise<void>;
  /** Ends all that still run and removes the folder. `GANGER_BED_LOGS` keeps its logs. */
  stop(): Promise<void>;
}

/** Makes a folder, and a guard that ends what is started even where we are killed. */
export async function openProcesses(): Promise<Processes> {
  const folder = await mkdtemp(join(tmpdir(), "ganger-bed-"));
  const keptLogs = process.env["GANGER_BED_LOGS"] ?? "";
  const guard = spawn("sh", [join(import.meta.dirname, "guard.sh"), folder, keptLogs], {
    stdio: ["pipe", "ignore", "inherit"],
    detached: true,
  });
  const over = once(guard, "exit");
  const children = new Map<string, ChildProcess>();
  return {
    folder,
    async whilePaused(name, work) {
      children.get(name)?.kill("SIGSTOP");
      await work().finally(() => children.get(name)?.kill("SIGCONT"));
    },
    start(name, program, args) {
      const log = openSync(join(folder, `${name}.log`), "a");
      const child = spawn(program, args, { stdio: ["ignore", log, log] });
      closeSync(log);
      children.set(name, child);
      guard.stdin.write(`+ ${child.pid}\n`);
      child.on("exit", () => guard.stdin.writable && guard.stdin.write(`- ${child.pid}\n`));
      return child;
    },
    async stop() {
      guard.stdin.end();
      await over;
    },
  };
}

/**
 * Waits until `isReady` says so; a refused connection is a no. Throws with the last words of the
 * process where that has ended, or after three minutes.
 */
export async function waitFor(
  { folder }: Pick<Processes, "folder">,
  name: string,
  child: ChildProcess,
  isReady: () => Promise<boolean>,
): Promise<void> {
  const end = Date.now() + 180_000;
  while (!(await isReady().catch(() => false))) {
    if (child.exitCode !== null || child.signalCode !== null || Date.now() > end) {
      const log = await readFile(join(folder, `${name}.log`), "utf8");
      throw new Error(`${name} does not start:\n${log.slice(-2000)}`);
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Free loopback ports. */
export async function findPorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => {
    const address = server.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  });
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}
