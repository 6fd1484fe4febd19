import { readScenario } from "../../../src/sim/scenario/read-scenario.js";
import type { Workload } from "../../../src/sim/workload.js";

const rest = `
nodes: [{ name: n, count: 4, capacity: { gpu: 8, vcore: 16 } }]
defaults: { runTime: 10m, size: { vcore: 1 } }
`;

/** A scenario with these applications, one to a line, and with more lines below them. */
export function scenarioWith(applications: readonly string[], more = ""): string {
  const entries = applications.map((entry) => `  - { ${entry} }\n`).join("");
  return `applications:\n${entries}${more}${more.includes("nodes:") ? "" : rest}`;
}

/** What is made of such a scenario. */
export function workloadWith(applications: readonly string[], more = "", seed?: number): Workload {
  const read = readScenario(scenarioWith(applications, more), { seed });
  if (!read.ok) throw new Error(read.message);
  return read.workload;
}

/** What is said against such a scenario; empty: nothing. */
export function complaintWith(applications: readonly string[], more = ""): string {
  const read = readScenario(scenarioWith(applications, more));
  return read.ok ? "" : read.message;
}
