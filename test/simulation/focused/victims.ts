// A job that only one rule of eviction can start, among victims that differ only in age. The seeds
// take the rules in turn.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { type Dice, drawReplay, equalNodes, jobOf } from "./parts.js";

const rules = [guarantee, fairShare, consolidation, priority, newer, sweep];

export function generateVictims(seed: number): Scenario {
  const random = dice(seed);
  const scenario: Scenario = {
    nodes: equalNodes(random.int(2, 3)),
    queues: ["root", "root.a", "root.b"].map((path) => ({ path, properties: {} })),
    jobs: [],
    events: [],
    replays: [drawReplay(random)],
  };
  rules[seed % rules.length](scenario, random);
  if (random.oneIn(3))
    scenario.queues[1].properties["preemption.minruntime"] = `${random.int(80, 180) * minute}s`;
  return scenario;
}

/** Tasks of `root.a` fill the cluster within the first hour. */
function fill({ nodes, jobs }: Scenario, gpu: number): void {
  for (const i of range((nodes.length * 8) / gpu))
    jobs.push(jobOf(`task${i}`, "root.a", { at: i * 10 * minute, gpu, runs: 6 * hour }));
}

function contend(scenario: Scenario, { int, pick }: Dice, queue: string, priority?: number): void {
  const gpu = pick(4, 8);
  fill(scenario, gpu);
  scenario.jobs.push(
    jobOf("late", queue, { at: int(70, 120) * minute, gpu, runs: hour, priority }),
  );
}

function guarantee(scenario: Scenario, random: Dice): void {
  scenario.queues[2].guaranteed = { gpu: 8 };
  contend(scenario, random, "root.b");
  if (random.oneIn(2))
    scenario.events.push({ kind: "update", at: hour, job: "task0", savedAgo: 0 });
}

function fairShare(scenario: Scenario, random: Dice): void {
  scenario.queues[0].properties["fairshare.reclaim"] = "enabled";
  scenario.queues[2].properties["fairshare.weight"] = random.pick("1", "3", "8");
  contend(scenario, random, "root.b");
}

function priority(scenario: Scenario, random: Dice): void {
  scenario.queues[1].properties["preemption.withinqueue"] = "enabled";
  contend(scenario, random, "root.a", 5);
}

/** Every other task ends, so that a whole node is free only in sum. */
function consolidation(scenario: Scenario, { int, pick }: Dice): void {
  const { nodes, queues, jobs } = scenario;
  const mode = pick("always", "guaranteed");
  queues[1].properties["preemption.consolidation"] = mode;
  queues[1].guaranteed = { gpu: 4 * nodes.length };
  if (mode === "guaranteed") queues[2].guaranteed = { gpu: 8 };
  fill(scenario, 4);
  for (const job of jobs.filter((_, i) => i % 2)) job.runs = hour;
  jobs.push(jobOf("whole", "root.b", { at: int(115, 150) * minute, runs: hour }));
}

/** A later job passes before the older one reserves, and then uses up part of the guarantee. */
function newer({ nodes, queues, jobs }: Scenario, { int }: Dice): void {
  const count = nodes.length - 1;
  queues[1].properties["preemption.withinqueue"] = "newer";
  queues[1].guaranteed = { gpu: 8 };
  queues[2].guaranteed = { gpu: 8 * count };
  jobs.push(
    jobOf("service", "root.b", { count }),
    jobOf("first", "root.a", { gpu: 4, runs: int(20, 80) * minute }),
    jobOf("older", "root.a", { at: minute, runs: hour }),
    jobOf("newer", "root.a", { at: int(2, 9) * minute, gpu: int(1, 4), runs: 6 * hour }),
  );
}

/** Many small tasks of an owner choose between as many old ones and a gang, young or not. */
function sweep({ nodes, queues, jobs }: Scenario, { int, pick }: Dice): void {
  const count = nodes.length - 1;
  queues[2].guaranteed = { gpu: 8 };
  const tasks = { count: 4, gpu: 2, gang: undefined };
  jobs.push(
    jobOf("old", "root.a", { ...tasks, runs: 9 * hour }),
    jobOf("large", "root.a", {
      count,
      at: pick(minute, 5 * hour - (80 / count) * minute),
      runs: 9 * hour,
    }),
    jobOf("sweep", "root.b", { ...tasks, at: 5 * hour + int(0, 10) * minute, runs: hour }),
  );
}
