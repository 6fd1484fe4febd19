import type { Obstacle } from "../../src/core/model/obstacle.js";
import { Recorder } from "../../src/report/page/recorder.js";
import type { QueueSample, Sample } from "../../src/report/sample.js";
import { Random } from "../../src/sim/random.js";
import { createNode } from "../../src/sim/run/requests.js";
import type { JobRecord, RunRecord } from "../../src/sim/run/run-record.js";
import type { StayEnd } from "../../src/sim/run/stay.js";
import type { Job, Workload } from "../../src/sim/workload.js";
import { aJob, aRun } from "./a-run.js";

/** The inputs of a report. */
export interface Lab {
  readonly run: RunRecord;
  readonly recorder: Recorder;
  readonly samples: readonly Sample[];
}

/** The size of a synthetic run. */
export interface LabSize {
  readonly nodes: number;
  readonly jobs: number;
  /** The most members that a job has; absent: 32. */
  readonly widest?: number;
  /** The random seed. */
  readonly seed?: number;
}

const gpus = 8;
const minute = 60_000;
const queues = ["root.vision", "root.speech", "root.robots", "root.students", "root.batch"];
const [vision = "", speech = "", robots = ""] = queues;
const widths = [1, 1, 1, 2, 4, 8, 16, 32];

/**
 * A made-up run on nodes with 8 GPUs each: no scheduler has seen it, but it looks like one, and
 * equal sizes give equal runs. The first job has a name that wants to be markup.
 */
export function aLab({ nodes, jobs, widest = 32, seed = 1 }: LabSize): Lab {
  const random = new Random(seed);
  const workload = aWorkload(nodes, jobs, Math.min(widest, nodes), random);
  const recorder = new Recorder(workload);
  recorder.onCall(0, workload.nodes.map(createNode));
  const freeAt = new Float64Array(nodes * gpus);
  const records = workload.jobs.map((job) => place(job, freeAt, recorder, random));
  const capacity = nodes * gpus;
  const run = aRun(records, { workload: workload.name, nodes, capacity });
  return { run, recorder, samples: samplesOf(records, capacity) };
}

function aWorkload(nodes: number, count: number, widest: number, random: Random): Workload {
  const draw = (max: number) => random.within({ min: 0, max });
  const mean = widths.reduce((sum, width) => sum + Math.min(width, widest), 0) / widths.length;
  const pace = (1.1 * 45 * minute * mean) / (nodes * gpus);
  const jobs = Array.from({ length: count }, (_, i): Job => {
    const members = Math.min(widths[draw(widths.length - 1)] ?? 1, widest);
    return {
      id: i === 0 ? "<img src=x onerror=alert(1)></script>" : `job-${i}`,
      queue: queues[Math.min(draw(4), draw(4))] ?? "",
      user: `user-${draw(20)}`,
      submitAt: Math.round(i * pace),
      gang: members > 1,
      groups: [
        { name: "worker", members, size: { gpu: 1 }, runsForMs: 5 * minute + draw(80 * minute) },
      ],
      placeholderTimeoutMs: null,
      style: "Hard",
    };
  });
  const bounds = new Map([
    [vision, { guaranteed: { gpu: nodes * 3 }, max: { gpu: nodes * 6 } }],
    [speech, { guaranteed: { gpu: nodes * 2 } }],
    [robots, { max: { gpu: nodes * 2 } }],
  ]);
  const leaves = queues.map((path) => ({ name: path.slice(5), ...bounds.get(path) }));
  return {
    name: "a lab of <b>five</b> teams",
    config: { partitions: [{ name: "default", root: { name: "root", queues: leaves } }] },
    nodes: Array.from({ length: nodes }, (_, i) => ({
      id: `gpu-${i + 1}`,
      capacity: { gpu: gpus },
    })),
    jobs,
    resource: "gpu",
  };
}

/** Picks, among random ranges of GPUs, the one that is free first. */
function place(job: Job, freeAt: Float64Array, { onStay }: Recorder, random: Random): JobRecord {
  const [group] = job.groups;
  if (group === undefined) throw new Error("a job has a group");
  const { members, runsForMs } = group;
  const tries = Array.from({ length: 12 }, () => {
    const first = random.within({ min: 0, max: Math.floor(freeAt.length / members) - 1 }) * members;
    const free = freeAt.subarray(first, first + members);
    return { first, free, at: free.reduce((latest, at) => Math.max(latest, at), job.submitAt) };
  });
  const best = tries.reduce((a, b) => (b.at < a.at ? b : a));
  const luck = random.within({ min: 0, max: 199 });
  const end: StayEnd =
    luck === 0 ? "evicted" : luck === 1 ? "lost" : luck === 2 ? "failed" : "ended";
  const from = best.at + (job.gang ? 2000 : 0);
  const to = from + (end === "ended" ? runsForMs : Math.round(runsForMs / 3));
  for (let i = 0; i < members; i++) {
    const nodeID = `gpu-${Math.floor((best.first + i) / gpus) + 1}`;
    const since = Math.max(best.free[i] ?? 0, job.submitAt);
    const stay = { job, group, nodeID };
    if (job.gang) {
      onStay({ ...stay, placeholder: true, from: since, worksFrom: from, to: from, end: "ended" });
    }
    onStay({ ...stay, placeholder: false, from, worksFrom: from, to, end });
  }
  best.free.fill(to);
  return aJob(job.id, {
    queue: job.queue,
    user: job.user,
    gang: job.gang,
    members,
    amount: members,
    broken: end === "ended" ? 0 : members,
    submittedAt: job.submitAt,
    startedAt: from,
    endedAt: to,
    attempts: luck < 3 ? 2 : 1,
  });
}

function samplesOf(records: readonly JobRecord[], capacity: number): Sample[] {
  const last = records.reduce((latest, { endedAt }) => Math.max(latest, endedAt ?? 0), 0);
  const kinds: Obstacle["kind"][] = ["no-node", "account-full", "start-gate", "earlier-gang"];
  return Array.from({ length: 240 }, (_, i) => {
    const at = Math.round((last * i) / 239);
    const standing = new Map<string, QueueSample>();
    const waiting = new Map<Obstacle["kind"], number>();
    let all = 0;
    for (const { queue, submittedAt, startedAt, endedAt, members } of records) {
      if (submittedAt > at || (endedAt ?? 0) <= at) continue;
      const { used, pending } = standing.get(queue) ?? { used: 0, pending: 0 };
      const runs = (startedAt ?? 0) <= at;
      const now = { used: used + (runs ? members : 0), pending: pending + (runs ? 0 : members) };
      standing.set(queue, { ...now, entitled: capacity / 5 });
      all += runs ? members : 0;
      const kind = kinds[members % kinds.length] ?? "no-node";
      if (!runs) waiting.set(kind, (waiting.get(kind) ?? 0) + members);
    }
    const stranded = waiting.size > 0 ? Math.round((capacity - all) / 3) : 0;
    return { at, capacity, used: all, stranded, queues: standing, waiting };
  });
}
