import { defaultSettings, type SimulationSettings } from "../settings.js";
import type { Workload } from "../workload.js";
import type { WorkloadRead } from "../workload-read.js";

/**
 * The workload and the complete settings of a run. The caller's settings override those of a
 * reader's result, which override the defaults. Throws the error of a failed read.
 */
export function resolveInput(
  input: Workload | WorkloadRead,
  overrides: Partial<SimulationSettings>,
): [Workload, SimulationSettings] {
  const given = Object.fromEntries(
    Object.entries(overrides).filter(([, value]) => value !== undefined),
  );
  if (!("ok" in input)) return [input, { ...defaultSettings, ...given }];
  const { seed } = overrides;
  const read = input.ok && input.withSeed && seed !== undefined ? input.withSeed(seed) : input;
  if (!read.ok) throw new Error(`the workload cannot be simulated: ${read.message}`);
  return [read.workload, { ...defaultSettings, ...read.settings, ...given }];
}
