import type { SimulationSettings } from "../../../src/sim/settings.js";
import { defaultSettings } from "../../../src/sim/settings.js";
import type { Job, MemberPlan, Workload } from "../../../src/sim/workload.js";
import { aConfig } from "../../../src/testing/a-config.js";

/** So many minutes, in ms. */
export const minutes = (count: number): number => count * 60_000;

/** One member with one GPU that runs for ten minutes, unless told otherwise. */
export function aJob(
  id: string,
  { members = 1, runsForMs = minutes(10), size = { gpu: 1 }, ...rest }: Partial<Job & MemberPlan>,
): Job {
  return {
    id,
    queue: "root.a",
    user: "ann",
    submitAt: 0,
    gang: members > 1,
    groups: [{ name: "worker", members, size, runsForMs }],
    placeholderTimeoutMs: null,
    style: "Hard",
    ...rest,
  };
}

/** Two nodes with two GPUs each, unless told otherwise. */
export function aWorkload(jobs: readonly Job[], rest: Partial<Workload> = {}): Workload {
  const nodes = ["n1", "n2"].map((id) => ({ id, capacity: { gpu: 2 } }));
  return { name: "a workload", config: aConfig(), nodes, jobs, resource: "gpu", ...rest };
}

/** Placeholder gangs. No delays, except a backoff of one minute. */
export const promptly: SimulationSettings = {
  ...defaultSettings,
  profile: "classic",
  startGate: "fit",
  confirmDelay: { min: 0, max: 0 },
  createDelay: { min: 0, max: 0 },
  backOff: { min: minutes(1), max: minutes(1) },
};
