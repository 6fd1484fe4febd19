// Plays a log in virtual time: the scheduler is called at each instant at which something happens.
import { configOf, cpuMsSince, isOverBudget, nodes } from "../measure.mjs";
import { coresPerNode, LogShim } from "./log-shim.mjs";

const nodeCount = 1024;
const sliceOfJobs = 50_000;
const never = Number.POSITIVE_INFINITY;
const dayMs = 86_400_000;

/**
 * Plays jobs, in the order of their submission, until all have ended, nothing runs any more, or
 * the CPU budget is spent.
 *
 * @param core  `advance` and `createState` of the build that is played
 * @param onSlice  is told what each 50,000 jobs cost
 */
export function playLog(core, jobs, startGate, onSlice) {
  const shim = new LogShim();
  const scheduler = new TimedScheduler(core, startGate);
  const slices = new Slices(shim, scheduler, onSlice);
  shim.requests.push(...nodes(nodeCount, { vcore: coresPerNode * 1000 }));
  settle(shim, scheduler, 0);
  let busyAt = 0;
  for (let job = jobs.next(); !job.done || shim.living > 0;) {
    const now = Math.min(job.done ? never : job.value.at, shim.nextEnd, scheduler.wakeAt);
    if (!job.done || shim.nextEnd !== never) busyAt = now;
    if (now === never || now > busyAt + dayMs || isOverBudget()) break;
    shim.endJobs(now);
    for (; !job.done && job.value.at <= now; job = jobs.next()) shim.submit(job.value);
    settle(shim, scheduler, now);
    slices.note();
  }
  return { shim, scheduler };
}

/** Calls the scheduler until neither side has anything more to say at this instant. */
function settle(shim, scheduler, now) {
  let more = false;
  do {
    const requests = more ? [] : shim.requests;
    if (!more) shim.requests = [];
    const response = scheduler.advance(requests, now);
    shim.hear(response, now);
    more = response.more;
  } while (more || shim.requests.length > 0);
}

/** The present state, and what it took to get there. */
class TimedScheduler {
  wakeAt = never;
  calls = 0;
  cpuMs = 0;
  mostHeap = 0;
  #advance;
  #state;

  constructor({ advance, createState }, startGate) {
    this.#advance = advance;
    this.#state = createState({
      profile: "classic",
      config: configOf({ name: "q" }),
      choices: { startGate },
    });
  }

  advance(requests, now) {
    const before = process.cpuUsage();
    const { state, response } = this.#advance(this.#state, { requests }, now);
    this.cpuMs += cpuMsSince(before);
    this.#state = state;
    this.wakeAt = response.wakeAt ?? never;
    this.calls += 1;
    if (this.calls % 1000 === 1) {
      this.mostHeap = Math.max(this.mostHeap, process.memoryUsage().heapUsed);
    }
    return response;
  }
}

/** Tells what each slice of the jobs has cost, so that growth can be seen. */
class Slices {
  #done = 0;
  #ms = 0;

  constructor(shim, scheduler, tell) {
    this.shim = shim;
    this.scheduler = scheduler;
    this.tell = tell;
  }

  note() {
    const { done } = this.shim;
    const { cpuMs } = this.scheduler;
    if (done - this.#done < sliceOfJobs) return;
    this.tell({ msPerJob: (cpuMs - this.#ms) / (done - this.#done) });
    this.#done = done;
    this.#ms = cpuMs;
  }
}
