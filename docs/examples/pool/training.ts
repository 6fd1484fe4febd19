// Runs a launcher and two workers as child processes, which start and stop together:
//
//   node docs/examples/pool/training.ts python3 train.py
import { spawn } from "node:child_process";
import { type Member, NonRetryableError, openPool } from "ganger/host";

/**
 * Runs a member's command. It settles only after the process has exited, because the pool then
 * gives its resources to the next job. A command that has children must pass SIGTERM on to them.
 */
export async function runProcess(member: Member<string[]>, killAfterMs = 10_000): Promise<void> {
  const { data, signal } = member;
  const [command, ...args] = data;
  const env = {
    ...process.env,
    ROLE: member.taskGroup,
    RANK: String(member.index),
    WORLD_SIZE: String(member.members),
    MASTER_ADDR: member.peers[0],
  };
  const child = spawn(command, args, { env, stdio: "inherit" });
  let timer: NodeJS.Timeout | undefined;
  const stop = () => {
    child.kill("SIGTERM");
    timer = setTimeout(() => child.kill("SIGKILL"), killAfterMs);
  };
  signal.addEventListener("abort", stop);
  let cause: NodeJS.ErrnoException | undefined;
  child.on("error", (error) => {
    cause = error;
  });
  await new Promise((resolve) => child.on("close", resolve));
  signal.removeEventListener("abort", stop);
  clearTimeout(timer);
  if (cause?.code === "ENOENT") throw new NonRetryableError("no such command", { cause });
  if (child.exitCode !== 0)
    throw new Error(`exit ${child.signalCode ?? child.exitCode}`, { cause });
}

if (import.meta.main) {
  const machines = [{ name: "localhost", capacity: { vcore: 5, memory: "4Gi" } }];
  const pool = await openPool({ machines, start: runProcess });
  const job = await pool.submit({
    taskGroups: [
      { name: "launcher", each: { vcore: 0.5 } },
      { name: "worker", members: 2, each: { vcore: 2, memory: "1.5Gi" } },
    ],
    retries: 2,
    data: process.argv.slice(2),
  });
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => job.cancel());
  for await (const { state, why } of job) console.log(state, why);
  await pool.close();
  process.exitCode = job.state === "succeeded" ? 0 : 1;
}
