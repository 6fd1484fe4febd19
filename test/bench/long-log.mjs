// A log of jobs on 1,024 nodes of 8 cores under the profile `classic`, in one FIFO queue without a
// maximum. Jobs wider than a node are placeholder gangs.
import * as measured from "./built.mjs";
import { playLog } from "./long-log/play-log.mjs";
import { readSwf } from "./long-log/read-swf.mjs";
import { seededLog } from "./long-log/seeded-log.mjs";
import { isOverBudget, stoppedAfter } from "./measure.mjs";

const seed = 2;

/** @param log  a file in Standard Workload Format; absent: a generated log */
export function longLog({ log, jobs, gate }) {
  const chosen = first(jobs, log === undefined ? seededLog(seed) : readSwf(log));
  if (chosen.length === 0) throw new Error(`${log} has no jobs in Standard Workload Format`);
  const slices = [];
  const { shim, scheduler } = playLog(measured, chosen.values(), gate, (one) => slices.push(one));
  const isComplete = shim.done === chosen.length;
  if (!isComplete && !isOverBudget()) throw new Error(`${shim.unfinished} jobs have not ended`);
  const growth = slices.map(({ msPerJob }, i) => ({
    name: `CPU per job, slice ${i + 1} of 50,000 jobs`,
    value: msPerJob,
    unit: "ms",
  }));
  const figures = [
    { name: "CPU per job", value: scheduler.cpuMs / shim.done, unit: "ms" },
    ...growth,
    { name: "gangs started", value: shim.gangs, unit: "" },
    { name: "gangs timed out", value: shim.timeouts, unit: "" },
    { name: "most jobs pending", value: shim.mostWaiting, unit: "" },
    { name: "peak heap", value: scheduler.mostHeap / 2 ** 20, unit: "MiB" },
  ];
  const stopped = isComplete ? undefined : stoppedAfter(shim.done, chosen.length, "jobs");
  return figures.map((figure) => ({ ...figure, stopped }));
}

function first(count, jobs) {
  const found = [];
  for (const job of jobs) {
    if (found.push(job) === count) break;
  }
  return found;
}
