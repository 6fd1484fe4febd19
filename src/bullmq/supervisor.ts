// The parent process of one member. An agent that is killed or hangs cannot stop its members, and
// they would keep their devices while the scheduler starts them elsewhere.
import { spawn } from "node:child_process";
import { monotonicNow } from "./lease.js";
import { type Order, type Report, signalGroup } from "./supervision.js";

let pid: number | undefined;
let killAfterMs = 0;
let isStopping = false;
let leaseTimer: NodeJS.Timeout | undefined;

function kill(): void {
  signalGroup(pid, "SIGKILL");
}

function stop(): void {
  if (pid === undefined) process.exit();
  if (isStopping) return;
  isStopping = true;
  signalGroup(pid, "SIGTERM");
  setTimeout(kill, Math.min(killAfterMs, 2 ** 31 - 1));
}

function finish(report: Report): void {
  // Children that are left behind would keep the devices too.
  kill();
  process.send?.(report, () => process.exit());
}

function start({ command, env, cwd }: NonNullable<Order["start"]>): void {
  const [program = "", ...words] = command;
  const stdio = ["ignore", "inherit", "inherit"] as const;
  const child = spawn(program, words, { env, cwd, detached: true, stdio: [...stdio] });
  pid = child.pid;
  process.send?.({ pid } satisfies Report, () => undefined);
  child.on("error", ({ message }) => finish({ error: message }));
  child.on("exit", (code, signal) => {
    // Its exit code does not show whether it finished or gave up.
    finish({ exit: isStopping ? "after SIGTERM" : (signal ?? code) });
  });
}

process.on("message", (order: Order) => {
  const remainingMs = (order.killAt ?? Infinity) - monotonicNow();
  clearTimeout(leaseTimer);
  if (remainingMs < Infinity) leaseTimer = setTimeout(kill, Math.max(remainingMs, 0));
  if (order.stop) stop();
  if (order.start === undefined) return;
  killAfterMs = order.start.killAfterMs;
  try {
    if (remainingMs > 0) start(order.start);
    else finish({ error: "its agent's lease ended before it was started" });
  } catch (error) {
    finish({ error: String(error) });
  }
});
for (const event of ["disconnect", "SIGTERM", "SIGINT"]) process.on(event, stop);
