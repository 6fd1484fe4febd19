// Runs commands on this computer, one per core. They keep running if this program is killed, and
// its next run reconnects to them:
//
//   node docs/examples/pool/commands.ts runs "make all" "sleep 60; date"
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { argv } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type Member, notRunning, openPool, type Pool } from "ganger/host";
import { sqliteStore } from "ganger/sqlite";

/**
 * Wraps a command, and writes its process id, output and exit code to files. The pid file is
 * created exclusively, so a second start with the same key does nothing.
 */
const script = `set -C; echo $$ > "$0.pid" || exit
  set +C; sh -c "$1" > "$0.log" 2>&1; echo $? > "$0.tmp"; mv "$0.tmp" "$0.end"`;

/** A pool of one machine, this one, whose members are commands: `{ data: "make all" }`. */
export function openCommands(
  folder: string,
  cores = availableParallelism(),
): Promise<Pool<string>> {
  mkdirSync(folder, { recursive: true });
  const pathOf = ({ key }: Member<string>) => join(folder, key);
  return openPool<string>({
    machines: [{ name: "here", capacity: { vcore: cores } }],
    store: sqliteStore(join(folder, "pool.db")),
    start: async (member) => {
      const options = { detached: true, stdio: "ignore" } as const;
      const shell = spawn("sh", ["-c", script, pathOf(member), member.data], options);
      await new Promise((resolve, reject) => shell.on("spawn", resolve).on("error", reject));
      shell.unref();
      await watch(pathOf(member), member.signal);
    },
    attach: async (member) => {
      if (read(`${pathOf(member)}.pid`) === undefined) return notRunning;
      await watch(pathOf(member), member.signal);
    },
  });
}

/** Resolves when a command succeeds; rejects when it fails or was killed. */
async function watch(path: string, signal: AbortSignal): Promise<void> {
  for (let lost = 0; lost < 20;) {
    const end = read(`${path}.end`);
    if (end === "0") return;
    if (end !== undefined) throw new Error(`exit ${end}`);
    const pid = Number(read(`${path}.pid`) || 0);
    if (pid > 0 && signal.aborted) signalGroup(pid, "SIGTERM");
    lost = pid > 0 && signalGroup(pid, 0) ? 0 : lost + 1;
    await sleep(50);
  }
  throw new Error("it was killed");
}

/** Signals a process group. Returns false if it no longer exists. */
function signalGroup(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-pid, signal);
  } catch {
    return false;
  }
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8").trim();
  } catch {
    return undefined;
  }
}

if (import.meta.main) {
  const [folder = "runs", ...commands] = argv.slice(2);
  const pool = await openCommands(folder);
  for (const data of commands) await pool.submit({ each: { vcore: 1 }, data });
  await pool.idle();
  for (const { id, state, why } of pool.jobs) console.log(id, state, why);
  await pool.close();
}
