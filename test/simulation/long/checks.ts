// What has to happen while jobs keep arriving. Each check runs after every call of a long seed.
import { hour, minute } from "../scenario.js";
import { graceCap } from "./generate.js";
import { competes, fits, type Job, type Jobs, kindOf } from "./jobs.js";

type Verify = (check: string, complaint: string | false) => void;
type Excuse = (check: string) => void;
const inHours = (seconds: number) => `${(seconds / hour).toFixed(1)} h`;
const isService = ({ spec }: Job) =>
  spec.isService || (spec.limit === undefined && !(spec.runs < 24 * hour));

/** A day until it ages, the end of a suspension or pause, and a drain for each other aged job. */
const longestWait = 60 * hour;

/** Promise 8: a job starts within a bound after the last start of work that outranks it. */
function noStarvation(jobs: Jobs, verify: Verify, excuse: Excuse) {
  const outrankedAt = new Map<Job, number>();
  const outranks = (other: Job, job: Job) =>
    other.spec.queue === job.spec.queue
      ? ((other.spec.priority ?? 0) - (job.spec.priority ?? 0) || job.spec.at - other.spec.at) >=
          0 && competes(other, job)
      : jobs.isOwner(other);
  // Smaller shares go first until a job ages: under reclaim they pass it, and otherwise their backlog
  // reserves before it. It does not age while the earlier jobs of its leaf start, even on other
  // nodes: those use the leaf's share, and they run out.
  const reclaims = jobs.scenario.queues[0].properties?.["fairshare.reclaim"] === "enabled";
  const shareOf = ({ spec: { queue } }: Job) => {
    const { properties } = jobs.scenario.queues.find(({ path }) => path === queue);
    const running = jobs.running.filter(({ spec }) => spec.queue === queue);
    const gpus = running.reduce((sum, { placed, gpu }) => sum + placed.size * gpu, 0);
    return gpus / Number(properties?.["fairshare.weight"] ?? 1);
  };
  const isBehindBacklog = (job: Job) =>
    jobs.waiting.some(
      (other) =>
        other.spec.queue !== job.spec.queue &&
        competes(other, job) &&
        shareOf(other) < shareOf(job),
    );
  const usesItsShare = ({ spec: other }: Job, job: Job) =>
    other.queue === job.spec.queue && other.at < job.spec.at && (reclaims || isBehindBacklog(job));
  return () => {
    const withServices = jobs.freeBeside(jobs.running.filter(isService));
    const { waiting } = jobs;
    // A job that waits for a service is excused, and so are those of its leaf.
    const stuck = waiting.filter((job) => !fits(job, withServices)).map(({ spec }) => spec.queue);
    for (const job of waiting) {
      if (
        stuck.includes(job.spec.queue) ||
        jobs.isShutOut(job) ||
        jobs.started.some((other) => outranks(other, job) || usesItsShare(other, job))
      )
        outrankedAt.set(job, jobs.now);
      const waited = jobs.now - Math.max(job.askedAt, outrankedAt.get(job) ?? 0);
      // Of the jobs of a leaf that compete, only the first can be expected to start.
      if (
        waited > longestWait / 2 &&
        !waiting.some((other) => other !== job && outranks(other, job))
      )
        verify("8-starved", waited > longestWait && `${job.spec.id} has waited ${inHours(waited)}`);
      else if (jobs.now - job.askedAt > longestWait / 2) excuse("8-starved");
    }
  };
}

/**
 * Promise 9: a job that fits waits about a day at most for holders that do not start. Each smaller
 * kind of holder may take a day of its own.
 */
function noLockedCapacity(jobs: Jobs, verify: Verify) {
  const fitsSince = new Map<Job, number>();
  const blockedAt = new Map<Job, number>();
  return () => {
    const { waiting, now } = jobs;
    const free = jobs.freeBeside(jobs.running);
    const holders = jobs.started.filter((job) => blockedAt.has(job));
    const blocked = waiting.filter((job) => !fits(job, free) || jobs.isShutOut(job));
    for (const job of blocked) blockedAt.set(job, now);
    const kinds = new Set(blocked.map(kindOf)).size;
    for (const job of waiting) {
      const since = fitsSince.get(job) ?? now;
      const isProgress = holders.some((other) => blockedAt.get(other) >= since);
      if (blockedAt.get(job) === now || isProgress) fitsSince.delete(job);
      else fitsSince.set(job, since);
      if (now - since < hour || !fitsSince.has(job)) continue;
      const isTooLong = now - since > 26 * hour * Math.max(1, kinds);
      verify("9-locked", isTooLong && `${job.spec.id} has fitted for ${inHours(now - since)}`);
    }
  };
}

/**
 * Promises 9 and 12: a job that ends before any holder could start is backfilled. A start time that
 * a pass has postponed still counts, until an hour after it.
 */
function dueBackfill(jobs: Jobs, verify: Verify, excuse: Excuse) {
  // Only a leaf's own overruns may cost it that.
  const honest = ({ spec: { queue } }: Job) =>
    jobs.scenario.jobs.every((spec) => spec.queue !== queue || !(spec.limit < spec.runs));
  // A service is expected to end after a day, or not at all. Any end may be predicted for other
  // work without a limit.
  const endOf = (job: Job) => job.startedAt + (job.spec.limit ?? (isService(job) ? 24 * hour : 0));
  const startOf = (job: Job, running: Job[]) =>
    [jobs.now, ...running.map(endOf).sort((a, b) => a - b)].find((at, i) =>
      fits(job, jobs.freeBeside(running.filter((other) => i === 0 || endOf(other) > at))),
    ) ?? Infinity;
  /** By kind of job, the start times that the start of other work has postponed. */
  let passed: { kind: string; from: number; to: number }[] = [];
  /** What ran after the previous call. */
  let before: { job: Job; startedAt: number; endAt: number }[] = [];
  return () => {
    const { waiting, running, started, now } = jobs;
    const kinds = new Map(waiting.map((job) => [kindOf(job), job]));
    passed = passed.filter(({ kind, to }) => kinds.has(kind) && now < to + hour);
    for (const [kind, job] of started.length > 0 ? kinds : []) {
      // Any start of the call may be the pass.
      const times = [...started.keys(), started.length].map((i) =>
        startOf(
          job,
          running.filter((other) => started.indexOf(other) < i),
        ),
      );
      const earlier = times.filter((at) => at < times.at(-1));
      // Work beyond its limit is expected to run on, at most for as long again. The start time from
      // before the pass may have waited for the pass's own victim.
      const overdue = before.filter(({ endAt }) => endAt <= now);
      const victims = before.filter(({ job }) => job.isStopping && !running.includes(job));
      const to = Math.max(
        ...earlier,
        ...overdue.map(({ startedAt }) => 2 * now - startedAt),
        ...victims.map(({ endAt }) => endAt),
      );
      if (earlier.length > 0) passed.push({ kind, from: earlier[0], to });
    }
    before = running.map((job) => ({ job, startedAt: job.startedAt, endAt: endOf(job) }));
    if (waiting.length === 0) return;
    if (now - jobs.lastEvictionAt <= graceCap + minute) return excuse("9-backfill");
    const free = jobs.freeBeside(running);
    const fitting = waiting.filter((job) => fits(job, free) && !jobs.isShutOut(job));
    const ends = running.map(endOf).sort((a, b) => a - b);
    // A job that fits may hold other nodes than those which a reservation denies it.
    const hasPools = [...kinds.values()].some(
      ({ spec, pools }) => spec.filters || pools.length > 1,
    );
    const holders = [...kinds.values()].filter((job) => hasPools || !fits(job, free));
    const firstStart = ends.find((at) => {
      const then = jobs.freeBeside(running.filter((job) => endOf(job) > at));
      return holders.some((job) => fits(job, then));
    });
    const until = Math.min(firstStart ?? 0, ...passed.map(({ from }) => from));
    const missed = fitting.find((job) => now + job.spec.limit <= until && honest(job));
    verify("9-backfill", missed !== undefined && `${missed.spec.id} fits and ends in time`);
  };
}

/** Promises 6 and 12: nothing that a tenant declares delays an owner beyond the cap. */
function promptGuarantees(jobs: Jobs, verify: Verify) {
  const entitledSince = new Map<Job, number>();
  return () => {
    const [job] = jobs.waiting.filter((each) => jobs.isOwner(each));
    if (job === undefined) return;
    const { guaranteed } = jobs.scenario.queues.find(({ path }) => path === job.spec.queue);
    const used = jobs.running
      .filter((each) => jobs.isOwner(each))
      .reduce((sum, { gpu }) => sum + gpu, 0);
    if (used + job.count * job.gpu > guaranteed.gpu || jobs.isShutOut(job))
      return void entitledSince.delete(job);
    const waited = jobs.now - (entitledSince.get(job) ?? jobs.now);
    entitledSince.set(job, jobs.now - waited);
    verify(
      "12-guarantee",
      waited > graceCap + 2 * minute && `${job.spec.id} waits ${inHours(waited)}`,
    );
  };
}

/** While all weighted queues have a backlog, each gets its part, give or take one job. */
function weightedShares(jobs: Jobs, verify: Verify) {
  const queues = jobs.scenario.queues
    .map(({ path, properties }) => ({
      path,
      weight: Number(properties?.["fairshare.weight"]),
      gpus: 0,
      sum: 0,
    }))
    .filter(({ weight }) => weight > 0);
  const sumOf = (field: string) => queues.reduce((sum, queue) => sum + queue[field], 0);
  let [last, seconds] = [Infinity, 0];
  return () => {
    const { waiting, running, now } = jobs;
    const elapsed = Math.max(0, now - last);
    seconds += elapsed;
    for (const queue of queues) {
      queue.sum += queue.gpus * elapsed;
      queue.gpus = running.reduce(
        (sum, { spec, gpu }) => sum + (spec.queue === queue.path ? gpu : 0),
        0,
      );
    }
    last = queues.every(({ path }) => waiting.some(({ spec }) => spec.queue === path))
      ? now
      : Infinity;
    for (const { path, weight, sum } of seconds > 12 * hour ? queues : []) {
      const [used, fair] = [sum / seconds, (sumOf("sum") / seconds) * (weight / sumOf("weight"))];
      verify("8-weights", Math.abs(used - fair) > 8 && `${path} uses ${used} GPUs, not ${fair}`);
    }
  };
}

/** Promise 1 and K-04. The ordinary seeds check the rest of what is legal. */
function capacity(jobs: Jobs, verify: Verify) {
  return () => {
    const [node] = [...jobs.freeBeside(jobs.running)].find(([, free]) => free < 0) ?? [];
    verify("1-node", node !== undefined && `${node} is overfilled`);
    for (const job of jobs.started) {
      const used = job.pools.filter((pool) =>
        pool.some(({ id }) => [...job.placed.values()].includes(id)),
      );
      verify(
        "1-quota",
        jobs.exceedsUserLimit(job) && `${job.spec.id} exceeds the limit of its user`,
      );
      verify("1-window", jobs.isShutOut(job) && `${job.spec.id} runs into the window`);
      verify("2-flavor", used.length > 1 && `${job.spec.id} spans two flavors`);
    }
  };
}

/** The start times that a focused seed demands. */
function dueStarts(jobs: Jobs, verify: Verify) {
  return () => {
    for (const { id, due } of [...jobs.waiting, ...jobs.started].map(({ spec }) => spec))
      if (due) verify(due.check, jobs.now > due.at && `${id} was due at ${inHours(due.at)}`);
  };
}

export const checks = [
  dueStarts,
  capacity,
  noStarvation,
  noLockedCapacity,
  dueBackfill,
  promptGuarantees,
  weightedShares,
];
