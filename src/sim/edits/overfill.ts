import { must } from "../../core/base/fail.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { Random } from "../random.js";
import { capacityOf, type Job, jobSize, type Workload } from "../workload.js";

/** The options of `overfill`. */
export interface Demand {
  /** Total requests as a multiple of the capacity, such as 1.3. */
  readonly share: number;
  /** The seed for sampling the jobs. Equal seeds give equal workloads. */
  readonly seed: number;
}

const hour = 3_600_000;

/**
 * Builds a workload that measures fragmentation. It samples jobs, first without and then with
 * replacement, until they request `share` of the capacity. All arrive at time 0 and run for an
 * hour. Nodes without the workload's resource are dropped.
 */
export function overfill(workload: Workload, { share, seed }: Demand): Workload {
  const { resource } = workload;
  const nodes = workload.nodes.filter(({ capacity }) => amountOf(capacity, resource) > 0);
  const most = share * capacityOf({ ...workload, nodes });
  const isWanted = workload.jobs.some((job) => amountOf(jobSize(job), resource) > 0);
  const drawn: Job[] = [];
  let wanted = 0;
  for (const job of isWanted ? draw(workload.jobs, new Random(seed)) : []) {
    wanted += amountOf(jobSize(job), resource);
    if (wanted > most) break;
    drawn.push(job);
  }
  const digits = String(drawn.length).length;
  const jobs = drawn.map((job, i) => atOnce(job, String(i + 1).padStart(digits, "0")));
  return { ...workload, nodes, jobs };
}

/** Yields a random permutation, then endless random samples. */
function* draw(jobs: readonly Job[], random: Random): Generator<Job> {
  const left = [...jobs];
  for (let last = left.pop(); last !== undefined; last = left.pop()) {
    const at = random.within({ min: 0, max: left.length });
    yield left[at] ?? last;
    if (at < left.length) left[at] = last;
  }
  for (;;) yield must(jobs[random.within({ min: 0, max: jobs.length - 1 })], "there are jobs");
}

function atOnce({ after: _, recordedWaitMs: _wait, ...job }: Job, number: string): Job {
  const groups = job.groups.map((group) => ({ ...group, runsForMs: hour }));
  return { ...job, id: `${number}-${job.id}`, submitAt: 0, groups };
}
