import { fork } from "node:child_process";
import { once } from "node:events";
import type { Millis } from "../core/base/time.js";
import type { Member } from "../host/pool/member.js";
import { NonRetryableError } from "../host/pool/member-errors.js";
import { decodeDuration, isStringArray } from "../host/pool/option-checks.js";
import { Warnings } from "../protocol/warnings.js";
import { atMost } from "./database.js";
import { leases } from "./lease.js";
import type { AgentMember } from "./messages.js";
import { type Order, type Report, signalGroup } from "./supervision.js";

/** The options of `runProcess`. */
export interface ProcessOptions {
  /** The program and its arguments. Default: the job's `data`. */
  readonly command?: readonly string[];
  /** Added to the agent's environment. Undefined removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string;
  /** The time between SIGTERM and SIGKILL. Default `"10s"`. */
  readonly killAfter?: string | Millis;
}

const warnings = new Warnings();
const tailLength = 1000;

/**
 * Runs a member as a process, without a shell, on Linux or macOS. Its output goes to its log.
 * Settles once the process has exited, and rejects unless it has exited with 0 without being
 * aborted. A supervisor process kills it, with its process group, even if the agent dies or hangs.
 */
export async function runProcess(
  member: AgentMember<unknown>,
  options: ProcessOptions = {},
): Promise<void> {
  const known = { command: true, env: true, cwd: true, killAfter: true } as const;
  warnings.checkOptions("runProcess", options, known);
  const { command = member.data as readonly string[], cwd, killAfter = "10s" } = options;
  if (!isStringArray(command) || !command[0] || command.join().includes("\0"))
    throw new NonRetryableError('a command must be an array of strings, such as ["echo", "hi"]');
  const killAfterMs = decodeDuration("killAfter", killAfter, 0);
  const env = { ...process.env, ...environmentOf(member), ...options.env };
  member.signal.throwIfAborted();
  let tail = "";
  const { exit, error } = await supervise(member, { command, env, cwd, killAfterMs }, (text) => {
    tail = (tail + text).slice(-tailLength);
  });
  // A process that saves a checkpoint on SIGTERM and exits with 0 has not finished its work.
  member.signal.throwIfAborted();
  if (error !== undefined) throw new Error(error);
  if (exit !== 0) throw new Error([`exit ${exit}`, tail.trim()].filter(Boolean).join(": "));
}

async function supervise(
  { signal, log }: AgentMember<unknown>,
  start: NonNullable<Order["start"]>,
  onStderr: (text: string) => void,
): Promise<Report> {
  // In a session of its own, it outlives a signal to the agent's process group.
  const supervisor = fork(new URL("./supervisor.js", import.meta.url), {
    detached: true,
    execArgv: [],
    env: { ...process.env, NODE_OPTIONS: undefined },
    stdio: ["ignore", "pipe", "pipe", "ipc"],
  });
  const lease = leases.get(signal);
  const send = (order: Order): unknown =>
    supervisor.send({ ...order, killAt: lease?.killAt }, () => undefined);
  const [renew, stop] = [(): unknown => send({}), (): unknown => send({ stop: true })];
  const report: Report = {};
  supervisor.on("message", (message) => Object.assign(report, message));
  supervisor.stdout?.setEncoding("utf8").on("data", log);
  supervisor.stderr?.setEncoding("utf8").on("data", log).on("data", onStderr);
  const closed = new Promise((resolve) => supervisor.on("close", resolve));
  const gone = Promise.all([once(supervisor, "exit"), once(supervisor, "disconnect")]);
  lease?.listeners.add(renew);
  signal.addEventListener("abort", stop);
  try {
    if (supervisor.pid !== undefined) send({ start });
    await gone;
  } finally {
    lease?.listeners.delete(renew);
    signal.removeEventListener("abort", stop);
  }
  const isReported = report.exit !== undefined || report.error !== undefined;
  if (!isReported) signalGroup(report.pid, "SIGKILL");
  // A daemon that has left the process group may keep the pipes open.
  await atMost(2000, closed);
  for (const pipe of [supervisor.stdout, supervisor.stderr]) pipe?.destroy();
  return isReported ? report : { error: "the supervisor of its process was killed" };
}

/** The first three are the names that `torch.distributed` reads. */
function environmentOf(member: Member<unknown>): NodeJS.ProcessEnv {
  const { index, members, peers, devices } = member;
  return {
    RANK: String(index),
    WORLD_SIZE: String(members),
    MASTER_ADDR: peers[0],
    CUDA_VISIBLE_DEVICES: (devices["gpu"] ?? devices["nvidia.com/gpu"] ?? []).map(gpuAt).join(),
    GANGER_JOB: member.job,
    GANGER_KEY: member.key,
    GANGER_ATTEMPT: String(member.attempt),
    GANGER_MACHINE: member.machine,
    GANGER_FLAVOR: member.flavor,
    GANGER_TASK_GROUP: member.taskGroup,
  };
}

/** An agent that may use only some GPUs, such as `"4,5"`, numbers those: its first is then 4. */
function gpuAt(index: number): string {
  const visible = process.env["CUDA_VISIBLE_DEVICES"];
  const gpu = visible ? visible.split(",")[index] : String(index);
  if (gpu) return gpu;
  throw new Error(`the agent offers more GPUs than its CUDA_VISIBLE_DEVICES=${visible} lists`);
}
