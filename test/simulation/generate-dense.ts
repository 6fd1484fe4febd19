// Missed wake-ups need many jobs that are blocked, started and ended in the same call. A dense
// scenario is a large one whose jobs, most of them with limits, arrive and end on a coarse grid.
import type { dice } from "../batch/cluster.js";
import { minute, type Scenario } from "./scenario.js";

const grid = 10 * minute;

/** What may legally postpone a firm start time. The feature `firmStarts` turns these off. */
const postponingFeatures = [
  ..."guarantees priorities withinQueue newer fairShareReclaim consolidation dueOrder".split(" "),
  ..."requiredNodes lostNodes drainedNodes shrinkingNodes reloads quotaPreemption".split(" "),
  ..."failures replacements placeholders minResources edits stoppingMembers modern".split(" "),
];

/** Their searches are expensive among many jobs, so a dense seed has one of them at most. */
const costlyFeatures = ["trees", "podFilters", "devices", "consolidation"];

/** The features that a dense seed does without. */
export function listDropped({ pick }: ReturnType<typeof dice>, isFirm: boolean): string[] {
  const kept = pick(...costlyFeatures);
  return [...costlyFeatures.filter((name) => name !== kept), ...(isFirm ? postponingFeatures : [])];
}

export function makeDense(scenario: Scenario, random: ReturnType<typeof dice>, isFirm: boolean) {
  const { int, pick, oneIn } = random;
  scenario.dense = true;
  scenario.jobs = scenario.jobs.filter(({ every }) => !every).filter(({ id }) => id !== "large");
  for (const job of scenario.jobs) {
    job.at = oneIn(10) ? job.at : Math.round(job.at / grid) * grid;
    job.runs = int(1, 6) * grid;
    job.limit = job.runs * pick(1, 1, 1, 1, 2, 3, isFirm ? 1 : 0.5);
    if (oneIn(6)) job.limit = undefined;
  }
  scenario.jobs.sort((a, b) => a.at - b.at);
  if (!isFirm) return;
  scenario.firmStarts = true;
  // A node that joins has every reservation planned again, even if no job can use it.
  for (const i of [0, 1, 2])
    scenario.events.push({ kind: "join", at: int(1, 80) * minute, node: `spare${i}` });
}
