import { printLoadError } from "../input/load-queues.js";
import { loadRun } from "../input/load-run.js";
import { type Io, warn } from "../io.js";
import type { Runs } from "./arguments.js";

/**
 * Checks all inputs and settings before the first run.
 *
 * @returns the exit code, or undefined if they are valid
 */
export function checkFiles({ workload, settings }: Runs, io: Io): number | undefined {
  const warnings = new Set<string>();
  for (const own of settings) {
    const run = loadRun({ workload, settings: own, seed: undefined });
    if (!run.ok) return printLoadError(run, io);
    for (const warning of run.warnings) warnings.add(warning);
  }
  warn(io, warnings);
  return undefined;
}
