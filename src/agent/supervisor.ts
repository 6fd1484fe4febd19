// The parent process of one member. An agent that is killed or hangs cannot stop its members, and
// they would keep their devices while the scheduler starts them elsewhere.
import { spawn } from "node:child_process";
import { statSync } from "node:fs";
import { Socket } from "node:net";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { monotonicNow } from "./lease.js";
import { ProcessTree, signalGroup, tagVariable, treePollMs } from "./process-tree.js";
import type { Order, Report } from "./supervision.js";

let member:
  | { readonly pid: number; readonly tree: ProcessTree; readonly killAfterMs: number }
  | undefined;
let stopped: Promise<void> | undefined;
let leaseTimer: NodeJS.Timeout | undefined;

function stop(): void {
  if (member === undefined) process.exit();
  stopped ??= terminate(member);
}

/**
 * Resolves when all processes have ended, or had their time. A launcher passes SIGTERM on, and a
 * second one could interrupt a checkpoint, so the other process groups get it only once the first is empty.
 */
async function terminate({ pid, tree, killAfterMs }: NonNullable<typeof member>): Promise<void> {
  const killAt = monotonicNow() + killAfterMs;
  const signalled = new Set<number>();
  for (let groups = [pid, ...tree.scan()]; groups.length > 0; groups = tree.scan()) {
    for (const group of groups.includes(pid) ? [pid] : groups) {
      if (!signalled.has(group)) signalGroup(group, "SIGTERM");
      signalled.add(group);
    }
    if (monotonicNow() >= killAt) return tree.kill();
    await sleep(treePollMs);
  }
}

function finish(report: Report): void {
  process.send?.(report, () => process.exit());
}

/** If the agent dies, the output is dropped: a broken pipe would end the member's checkpoint. */
function relay(output: Readable, fd: number): Promise<unknown> {
  const agent = new Socket({ fd, readable: false }).on("error", () => undefined);
  output.pipe(agent);
  return new Promise((resolve) => agent.on("close", () => resolve(output.resume())));
}

function start({ command, env, cwd, killAfterMs, tag }: NonNullable<Order["start"]>): void {
  const [program = "", ...words] = command;
  if (cwd && !statSync(cwd, { throwIfNoEntry: false })?.isDirectory())
    return finish({
      error: `there is no directory ${JSON.stringify(cwd)} on this machine (ENOENT)`,
    });
  const child = spawn(program, words, {
    env: { ...env, [tagVariable]: tag },
    cwd,
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  child.on("error", ({ code }: NodeJS.ErrnoException) => {
    const missing = program.includes("/") ? "was not found" : "is not on the PATH";
    const problem = code === "ENOENT" ? missing : "cannot be run";
    finish({ error: `the program ${JSON.stringify(program)} ${problem} (${code})` });
  });
  const { pid } = child;
  if (pid === undefined) return;
  process.send?.({ pid } satisfies Report, () => undefined);
  const tree = new ProcessTree(tag);
  tree.add(pid);
  member = { pid, tree, killAfterMs };
  const relayed = Promise.all([relay(child.stdout, 1), relay(child.stderr, 2)]);
  child.on("exit", async (code, signal) => {
    // Its exit code does not show whether it finished or gave up.
    const exit = stopped === undefined ? (signal ?? code) : "after SIGTERM";
    await stopped;
    // Children that are left behind would keep the devices too.
    await tree.kill();
    // A daemon that was not found may keep the pipes open.
    await Promise.race([relayed, sleep(2000)]);
    finish({ exit });
  });
}

process.on("message", (order: Order) => {
  const remainingMs = (order.killAt ?? Infinity) - monotonicNow();
  clearTimeout(leaseTimer);
  if (remainingMs < Infinity)
    leaseTimer = setTimeout(() => member?.tree.kill(), Math.max(remainingMs, 0));
  if (order.stop) stop();
  if (order.start === undefined) return;
  try {
    if (remainingMs > 0) start(order.start);
    else finish({ error: "its agent's lease ended before it was started" });
  } catch (error) {
    finish({ error: String(error) });
  }
});
for (const event of ["disconnect", "SIGTERM", "SIGINT"]) process.on(event, stop);
