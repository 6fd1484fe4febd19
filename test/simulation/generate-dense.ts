// Missed wake-ups need many jobs that are blocked, started and ended in the same call. A dense
// scenario is a large one whose jobs, most of them with limits, arrive and end on a coarse grid.
import type { dice } from "../batch/support/cluster.js";
import { minute, type Scenario } from "./scenario.js";

type Dice = ReturnType<typeof dice>;

const grid = 10 * minute;

/** What may legally postpone a firm start time. The feature `firmStarts` turns these off. */
const postponingFeatures = [
  ..."guarantees priorities withinQueue newer fairShareReclaim consolidation dueOrder".split(" "),
  ..."requiredNodes lostNodes drainedNodes shrinkingNodes reloads quotaPreemption".split(" "),
  ..."failures replacements placeholders minResources edits stoppingMembers modern".split(" "),
  "nodeReservations",
  "updates",
  "drivers",
];

/** Their searches are expensive among many jobs, so a dense seed has one of them at most. */
const costlyFeatures = ["trees", "podFilters", "devices", "consolidation"];

/** The features that a dense seed does without. */
export function listDropped({ pick }: Dice, isFirm: boolean): string[] {
  const kept = pick(...costlyFeatures);
  return [...costlyFeatures.filter((name) => name !== kept), ...(isFirm ? postponingFeatures : [])];
}

export function makeDense(scenario: Scenario, random: Dice, features: string[]): void {
  const { int, pick, oneIn } = random;
  const isFirm = features.includes("firmStarts");
  scenario.dense = true;
  scenario.jobs = scenario.jobs.filter(({ every }) => !every).filter(({ id }) => id !== "large");
  for (const job of scenario.jobs) {
    job.at = oneIn(10) ? job.at : Math.round(job.at / grid) * grid;
    job.runs = int(1, 6) * grid;
    job.limit = job.runs * pick(1, 1, 1, 1, 2, 3, isFirm ? 1 : 0.5);
    if (oneIn(6) && !isFirm) job.limit = undefined;
  }
  scenario.jobs.sort((a, b) => a.at - b.at);
  if (features.includes("nodeReservations")) useNodeReservations(scenario, random);
  if (!isFirm) return;
  scenario.firmStarts = true;
  // A node that joins has every reservation planned again, even if no job can use it.
  for (const i of [0, 1, 2])
    scenario.events.push({ kind: "join", at: int(1, 80) * minute, node: `spare${i}` });
}

/** Gives jobs slightly different amounts of memory, of which nodes lack about half the time. */
export function varySizes({ nodes, jobs, events }: Scenario, { int }: Dice): void {
  for (const { size } of [...nodes, ...events.filter((event) => "size" in event)])
    size.memory = size.gpu * 1088;
  for (const { size } of jobs.flatMap(({ groups }) => groups))
    if (size.gpu) size.memory = size.gpu * (1024 + 16 * int(0, 7));
}

/** In YuniKorn's profiles single asks reserve whole nodes, and gangs wait at a start gate. */
function useNodeReservations(scenario: Scenario, { int, pick, oneIn }: Dice): void {
  const startGate = pick("off", "quota", "quota", "fit");
  scenario.options = { profile: pick("classic", "modern"), choices: { startGate } };
  for (const { properties } of scenario.queues)
    if (oneIn(8)) properties["application.unschedasks.backoff"] = `${int(2, 4)}`;
  for (const job of scenario.jobs) {
    const { gang } = job;
    if (gang) job.gang = pick(undefined, undefined, gang, { placeholdersFor: pick(1, grid) });
    // A reservation is due two seconds after the ask.
    if (oneIn(4)) job.at += 2;
  }
}
