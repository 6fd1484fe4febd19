// What the benchmarks share: requests in bulk, CPU time and its budget.
import { existsSync, readFileSync } from "node:fs";
import { advance } from "./built.mjs";

export const key = (prefix, i) => `${prefix}${String(i).padStart(7, "0")}`;
/** Two sibling queues with FAIR leaves. */
export const two = [
  { name: "a", applicationSortPolicy: "fair" },
  { name: "b", applicationSortPolicy: "fair" },
];

const ugi = { user: "u", groups: ["g"] };

export function configOf(...queues) {
  return { partitions: [{ name: "default", root: { name: "root", submitAcl: "*", queues } }] };
}

export function nodes(count, total) {
  return Array.from({ length: count }, (_, i) => ({
    kind: "node",
    nodeID: key("n", i),
    action: "CREATE",
    schedulableResource: total,
  }));
}

export function application(applicationID, queueName, more = {}) {
  return { kind: "addApplication", applicationID, queueName, ugi, ...more };
}

export function asks(applicationID, count, resourceAsk, more = {}) {
  return Array.from({ length: count }, (_, i) => ({
    kind: "ask",
    applicationID,
    allocationKey: key("k", i),
    resourceAsk,
    ...more,
  }));
}

/** The processor time that the process has used since `process.cpuUsage()` said `before`. */
export function cpuMsSince(before) {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

const threadStatistics = "/proc/thread-self/schedstat";
const hasThreadStatistics = existsSync(threadStatistics);

/** The CPU time of the main thread so far, without V8's other threads. NaN except on Linux. */
export function mainThreadMs() {
  if (!hasThreadStatistics) return Number.NaN;
  return Number.parseInt(readFileSync(threadStatistics, "utf8"), 10) / 1e6;
}

const budget = { seconds: Number.POSITIVE_INFINITY, since: process.cpuUsage() };

/** Starts the CPU budget of this process, or starts it again after preparations. */
export function startBudget(seconds = budget.seconds) {
  budget.seconds = seconds;
  budget.since = process.cpuUsage();
}

export function isOverBudget() {
  return cpuMsSince(budget.since) > budget.seconds * 1000;
}

/** How far a run got within its budget. */
export function stoppedAfter(done, wanted, things) {
  return `${done.toLocaleString("en")} of ${wanted.toLocaleString("en")} ${things}`;
}

/** Calls `advance` until nothing is left to do, or the budget is spent. */
export function drain(state, maxSteps, requests = []) {
  const released = [];
  let placed = 0;
  let more = true;
  const before = process.cpuUsage();
  for (let calls = 1, left = requests; more; calls++, left = []) {
    const step = advance(state, { requests: left, maxSteps }, state.now);
    state = step.state;
    more = step.response.more;
    placed += step.response.newAllocations.length;
    for (const release of step.response.releasedAllocations) released.push(release);
    // Reading the CPU time after every call would show in the figures.
    if (calls % 50 === 0 && isOverBudget()) break;
  }
  return { state, placed, released, cpuMs: cpuMsSince(before), isStopped: more };
}

/** The figure for a result of `drain`. */
export function perPlacement(name, { placed, cpuMs, isStopped }) {
  const stopped = isStopped ? `${placed.toLocaleString("en")} placements` : undefined;
  return { name, value: (cpuMs * 1000) / placed, unit: "us", stopped };
}

/** The fastest of up to `runs` runs of `drain`. A stopped run counts only if it is the first. */
export function best(runs, run) {
  let fastest;
  for (let i = 0; i < runs && !(fastest && isOverBudget()); i++) {
    const { placed, cpuMs, isStopped } = run();
    if (!fastest || (!isStopped && cpuMs < fastest.cpuMs)) fastest = { placed, cpuMs, isStopped };
  }
  return fastest;
}
