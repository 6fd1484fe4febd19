import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { findPorts } from "../bed/processes.js";
import type { Bed } from "../bed/start-bed.js";
import { manifests } from "../support/installed-cluster.js";

export const chart = join(manifests, "chart");
export const run = promisify(execFile);

/** Installs or upgrades the chart with some values, in the namespace `batch`. */
export async function helm(bed: Bed, command: string, values: object, ...more: string[]) {
  const file = join(bed.folder, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const options = ["--namespace=batch", `--kubeconfig=${bed.kubeconfig}`, `--values=${file}`];
  return (await run("helm", [command, "ganger", chart, ...options, ...more])).stdout;
}

/** A loopback address that nothing listens on. */
export async function freeAddress(): Promise<string> {
  const [port] = await findPorts(1);
  return `127.0.0.1:${port}`;
}
