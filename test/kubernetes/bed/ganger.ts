import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import type { Bed } from "./start-bed.js";

const built = resolve(import.meta.dirname, "../../../dist/cli/main.js");

/**
 * Starts `ganger kubernetes` on a bed; it logs to `NAME.log` in the folder.
 *
 * @param bed  with `program`, the path of another build's `cli/main.js`
 * @param name  the replica; one that starts again by the same name takes over at once
 */
export function startGanger(
  { program = built, ...bed }: Pick<Bed, "kubeconfig" | "start"> & { program?: string },
  name = "ganger",
  ...args: string[]
): ChildProcess {
  const all = [program, "kubernetes", "--kubeconfig", bed.kubeconfig];
  if (!args.includes("--listen")) all.push("--listen", "127.0.0.1:0");
  return bed.start(name, "/usr/bin/env", [`POD_NAME=${name}`, process.execPath, ...all, ...args]);
}

/** Ends a process, and returns when it is gone. */
export async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, "exit");
  child.kill(signal);
  await gone;
}
