// `runProcess` runs one member of a job as a command, usually in an agent. An agent that is killed
// or hangs could not stop its commands, so it does not start them itself:
//
//   agent (this file)  ->  supervisor (`supervisor.ts`, one per member)  ->  the command
//
// Orders and reports travel over Node's IPC channel, and the command's output over the supervisor's
// stdout and stderr.
//
// Each order carries the end of the agent's `Lease`. The supervisor kills the command if that time
// passes, because the scheduler will then start the member elsewhere.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Millis } from "../../core/base/time.js";
import { decodeDuration, isStringArray } from "../../host/option-checks.js";
import { Warnings } from "../../protocol/warnings.js";
import { ExitError, NonRetryableError } from "../job/member-errors.js";
import { runContexts } from "./agent-members.js";
import { atMost } from "./at-most.js";
import type { AgentMember } from "./attempt.js";
import { environmentOf } from "./environment.js";
import { preferredPort } from "./ports.js";
import { ProcessTree, tagVariable } from "./process-tree.js";
import type { Order, Report } from "./supervision.js";

/** The options of `runProcess`. */
export interface ProcessOptions {
  /** The program and its arguments. Default: the job's `data`, with its `cwd` and `env`. */
  readonly command?: readonly string[];
  /** Variables to add to the agent's environment. A value of undefined removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /**
   * The working directory. Default: the job's `cwd` if `command` is absent, or else the agent's.
   */
  readonly cwd?: string;
  /** The time between SIGTERM and SIGKILL, as a duration or in ms. Default `"10s"`. */
  readonly killAfter?: string | Millis;
}

const warnings = new Warnings();
/** How many characters from the end of the output the error of a failed command quotes. */
const tailLength = 1000;
const leftoverWarning =
  "processes that outlived the command were stopped, so their output may be incomplete";
/**
 * The supervisor's program, which Node reads from stdin. The files are read as this module loads,
 * since an installation may replace them under a running agent.
 */
const supervisorCode = (async () => `import("${dataUrlOf("./supervisor.js")}")`)();
// A bundle may lack the file, which matters only once it runs a process.
supervisorCode.catch(() => undefined);

/** Encodes a module of this folder as a `data:` URL, with its relative imports encoded likewise. */
function dataUrlOf(name: string): string {
  const text = readFileSync(new URL(name, import.meta.url), "utf8");
  const whole = text.replaceAll(/(?<= from ")\.\/[^"]+/g, dataUrlOf);
  return `data:text/javascript;base64,${Buffer.from(whole).toString("base64")}`;
}

/**
 * Runs a member as a process, without a shell, on Linux or macOS. Its output goes to its log.
 * Settles once the process has exited, and rejects unless it has exited with 0 without being
 * aborted. A supervisor process stops it, with all its descendants, even if the agent dies or
 * hangs.
 */
export async function runProcess(
  member: AgentMember<unknown>,
  options: ProcessOptions = {},
): Promise<void> {
  const known = { command: true, env: true, cwd: true, killAfter: true } as const;
  warnings.checkOptions("runProcess", options, known);
  // The job's `cwd` and `env` apply only to its own command. Variables such as PATH would otherwise
  // let a job replace a command that the agent has chosen.
  const job = options.command === undefined ? member : undefined;
  const { command = member.data as readonly string[], cwd = job?.cwd, killAfter = "10s" } = options;
  if (!isStringArray(command) || !command[0] || command.join().includes("\0"))
    throw new NonRetryableError('a command must be an array of strings, such as ["echo", "hi"]');
  const killAfterMs = decodeDuration("killAfter", killAfter, 0);
  // The port on which rank 0 listens for its peers.
  const port =
    Number(process.env["MASTER_PORT"]) ||
    ((await runContexts.get(member.signal)?.port()) ?? preferredPort(member.key));
  const env = {
    ...process.env,
    ...(cwd && { PWD: resolve(cwd) }),
    ...environmentOf(member, port),
    ...job?.env,
    ...options.env,
  };
  const code = await supervisorCode;
  member.signal.throwIfAborted();
  let tail = "";
  const { exit, hasLeftovers, error } = await supervise(
    code,
    member,
    { command, env, cwd, killAfterMs },
    (text) => {
      tail = (tail + text).slice(-tailLength);
    },
  );
  // The command had succeeded before the stop, which reached only its leftover processes.
  if (exit === 0 && member.signal.aborted) throw new ExitError("exit 0", { exitCode: 0 });
  // A process that saves a checkpoint on SIGTERM and exits with 0 has not finished its work.
  member.signal.throwIfAborted();
  if (error !== undefined) throw new Error(error);
  if (exit === 0 && hasLeftovers) {
    // The warning starts on a line of its own.
    member.log(`${/[^\n]$/.test(tail) ? "\n" : ""}ganger: ${leftoverWarning}\n`);
    runContexts.get(member.signal)?.warn(leftoverWarning);
  }
  if (exit === 0) return;
  const message = [`exit ${exit}`, tail.trim()].filter(Boolean).join(": ");
  if (typeof exit === "number") throw new ExitError(message, { exitCode: exit });
  throw new ExitError(message, exit?.startsWith("SIG") ? { signal: exit } : {});
}

/**
 * Runs a command under a new supervisor, and resolves to the supervisor's report once all processes
 * have ended. Meanwhile it forwards the output, the renewals of the lease, and an abort.
 */
async function supervise(
  code: string,
  { signal, log }: AgentMember<unknown>,
  start: Omit<NonNullable<Order["start"]>, "tag">,
  onStderr: (text: string) => void,
): Promise<Report> {
  const { lease, owner = "" } = runContexts.get(signal) ?? {};
  const tag = `${owner}/${crypto.randomUUID()}`;
  // In a session of its own, the supervisor outlives a signal to the agent's process group. The
  // argument "-" makes Node read the program from stdin, and the next is a label for `ps`.
  const supervisor = spawn(process.execPath, ["-", "ganger-supervisor"], {
    detached: true,
    env: { ...process.env, NODE_OPTIONS: undefined, [tagVariable]: `${owner}/supervisor` },
    stdio: ["pipe", "pipe", "pipe", "ipc"],
  });
  supervisor.stdin?.on("error", () => undefined).end(code);
  const send = (order: Order): unknown =>
    supervisor.send({ ...order, killAt: lease?.killAt }, () => undefined);
  const renew = (): unknown => send({});
  const stop = (): unknown => send({ stop: true });
  const report: Report = {};
  supervisor.on("message", (message) => Object.assign(report, message));
  supervisor.stdout?.setEncoding("utf8").on("data", log);
  supervisor.stderr?.setEncoding("utf8").on("data", log).on("data", onStderr);
  const closed = new Promise((resolve) => supervisor.on("close", resolve));
  // Once the channel is disconnected too, no message can follow.
  const gone = Promise.all([once(supervisor, "exit"), once(supervisor, "disconnect")]);
  lease?.listeners.add(renew);
  signal.addEventListener("abort", stop);
  try {
    if (supervisor.pid !== undefined) send({ start: { ...start, tag } });
    await gone;
  } finally {
    lease?.listeners.delete(renew);
    signal.removeEventListener("abort", stop);
  }
  const isReported = report.exit !== undefined || report.error !== undefined;
  if (!isReported) {
    // The supervisor was killed, so kill its command here. The tag finds the processes even if the
    // supervisor has not reported the process id.
    const tree = new ProcessTree(tag);
    tree.add(report.pid);
    await tree.kill();
  }
  // The rest of the output may still be on its way.
  await atMost(2000, closed);
  for (const pipe of [supervisor.stdout, supervisor.stderr]) pipe?.destroy();
  return isReported ? report : { error: "the supervisor of its process was killed" };
}
