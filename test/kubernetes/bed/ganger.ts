import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Bed } from "./start-bed.js";

const built = resolve(import.meta.dirname, "../../../dist/cli/main.js");

/** The `NODE_OPTIONS` that the chart of a built checkout sets, given its `dist/cli/main.js`. */
export function chartOptionsOf(program = built): string[] {
  const manifest = resolve(program, "../../../docs/kubernetes/deployment.yaml");
  const options = /name: NODE_OPTIONS.*\n\s*value: (.*)/.exec(readFileSync(manifest, "utf8"))?.[1];
  if (options === undefined) throw new Error(`${manifest} sets no NODE_OPTIONS`);
  return options.split(" ");
}

interface Launch extends Pick<Bed, "kubeconfig" | "start"> {
  /** The path of another build's `cli/main.js`. */
  readonly program?: string;
  /** Default: those of this checkout's chart. */
  readonly nodeOptions?: readonly string[];
}

/**
 * Starts `ganger kubernetes` on a bed; it logs to `NAME.log` in the folder.
 *
 * @param name  the replica; one that starts again by the same name takes over at once
 */
export function startGanger(
  { program = built, nodeOptions = chartOptionsOf(), ...bed }: Launch,
  name = "ganger",
  ...args: string[]
): ChildProcess {
  const all = [...nodeOptions, program, "kubernetes", "--kubeconfig", bed.kubeconfig];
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
