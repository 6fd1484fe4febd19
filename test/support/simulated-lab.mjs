// A pool on a clock that jumps from timer to timer. It takes `openPool` as an argument, so that the
// tests run it on the source, and test/bench/healthy-week.mjs on any build.
import { setImmediate as turn } from "node:timers/promises";

export const [second, minute, hour] = [1000, 60_000, 3_600_000];

const root = {
  name: "root",
  submitacl: "*",
  properties: { "fairshare.halflife": "7d" },
  childtemplate: { properties: { "priority.policy": "fence" } },
};
/** Those of `serve --fair-share`. */
const queues = {
  partitions: [
    { name: "default", placementrules: [{ name: "user", create: true }], queues: [root] },
  ],
};

/** Numbers from 0 to 1. */
export function randomOf(seed) {
  let state = (seed * 2_654_435_761) % 2_147_483_647;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}

/** The runs of a grid. A bad setting fails after 15 to 25 s, and a good one takes about `meanMs`. */
export function gridOf(length, isBad, meanMs, random = randomOf(1)) {
  return Array.from({ length }, (_, n) => ({
    fails: isBad(n),
    ms: Math.round(isBad(n) ? (15 + 10 * random()) * second : meanMs * (0.5 + random())),
  }));
}

/** Every job fails after `brokenMs` on what `broken` lists: a machine "m1", or a GPU "m1:0". */
export async function simulatedLab(
  openPool,
  { machines = 1, gpus = 4, broken = [], brokenMs = 10 * second, ...options } = {},
) {
  const [timers, runs, warnings] = [new Set(), [], []];
  let now = 0;
  const after = (ms, fire) => {
    const timer = { at: now + ms, fire };
    timers.add(timer);
    return () => timers.delete(timer);
  };
  const start = ({ job, index, machine, devices: { gpu = [] }, signal }) =>
    new Promise((resolve, reject) => {
      const run = runs[Number(job)];
      const places = [machine, ...gpu.map((it) => `${machine}:${it}`)];
      const isBroken = places.some((it) => broken.includes(it));
      if (index === 0) run.starts += 1;
      run.waitMs ??= now - run.submittedAt;
      const fail = () => reject(new Error(run.error));
      after(isBroken ? brokenMs : run.ms, isBroken || run.fails ? fail : resolve);
      signal.addEventListener("abort", fail);
    });
  const pool = await openPool({
    clock: { now: () => now, after },
    start,
    queues,
    warn: (line) => warnings.push(line),
    machines: Array.from({ length: machines }, (_, n) => ({
      name: `m${n + 1}`,
      capacity: { gpu: gpus, vcore: gpus },
      labels: { host: `m${n + 1}` },
    })),
    ...options,
  });
  const submit = async ({ ms, fails = false, error = "exit 1", user = "u1", ...more }) => {
    const run = { ms, fails, error, user, starts: 0, submittedAt: now };
    const id = `${runs.push(run) - 1}`;
    run.job = await pool.submit({ id, user, each: { gpu: 1 }, data: "train", ...more });
    run.job.ended.then(
      () => Object.assign(run, { tookMs: now - run.submittedAt }),
      () => undefined,
    );
    return run;
  };
  const pass = async (ms, isDone = () => false) => {
    for (const end = now + ms; ;) {
      for (let n = 0; n < 4; n++) await turn();
      if (isDone()) return;
      const next = [...timers].reduce((a, b) => (b.at < a.at ? b : a), { at: Infinity });
      now = Math.max(now, Math.min(next.at, end));
      if (next.at > end) return;
      timers.delete(next);
      next.fire();
    }
  };
  return {
    pool,
    runs,
    warnings,
    now: () => now,
    submit,
    submitAll: (jobs, more) => Promise.all(jobs.map((job) => submit({ ...job, ...more }))),
    pass,
    finish: (some = runs) => pass(1000 * hour, () => some.every(({ job }) => job.isOver)),
    /** The good jobs that have failed. */
    lost: () => runs.filter(({ fails, job }) => !fails && job.state === "failed").length,
    /** How often a GPU or a machine was closed to everyone. */
    closures: () => warnings.filter((line) => line.includes("is quarantined")).length,
  };
}
