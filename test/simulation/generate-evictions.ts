import { type dice, range } from "../batch/support/cluster.js";
import { hour, minute, type Scenario } from "./scenario.js";

/** The percentage of seeds that have each feature. */
export const evictionFeatureOdds = {
  longGraces: 15,
  graceCaps: 15,
  smallBudget: 15,
  halfNodes: 20,
};

/** Adds plain choices of victims, long grace periods, caps on them, and a budget that runs out. */
export function addEvictionFeatures(
  { jobs, queues, nodes, large, dense }: Scenario,
  { pick, oneIn }: ReturnType<typeof dice>,
  features: string[],
): void {
  const leaves = queues
    .map(({ path }) => path)
    .filter((path) => queues.every((other) => !other.path.startsWith(`${path}.`)));
  if (features.includes("halfNodes") && !large && !dense) {
    // Once the cluster is empty, tasks fill it in half nodes. They differ only in age, so a small
    // job has a choice of victims. Every other one ends, so a whole node is free only in sum.
    const borrower = pick(...leaves);
    const owner = pick(...leaves.filter((leaf) => leaf !== borrower));
    const { properties } = queues.find(({ path }) => path === borrower);
    if (oneIn(2)) properties["preemption.consolidation"] ??= "always";
    const submit = (id: string, queue: string, at: number, gpu: number, runs: number) =>
      jobs.push({ id, queue, at: 30 * hour + at, groups: [{ count: 1, size: { gpu } }], runs });
    for (const i of range(nodes.reduce((sum, { size }) => sum + size.gpu / 4, 0)))
      submit(`half${i}`, borrower, i * 5 * minute, 4, (i % 2 ? 3 : 8) * hour);
    submit("small", owner, 2 * hour, 4, 20 * minute);
    submit("whole", owner, 6 * hour, 8, 20 * minute);
  }
  for (const job of features.includes("longGraces") ? jobs : [])
    if (!job.every && oneIn(2)) job.grace = pick(30 * minute, 3 * hour);
  for (const { path, properties } of queues) {
    if (features.includes("graceCaps") && leaves.includes(path))
      properties["preemption.maxgraceperiod"] = pick("150s", "1500s", undefined);
    if (features.includes("smallBudget")) properties["preemption.lostworkbudget"] = "0.02%";
  }
}
