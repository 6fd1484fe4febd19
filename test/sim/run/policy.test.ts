import { describe, expect, test } from "vitest";
import { renderSummary, summarize } from "../../../src/report/index.js";
import { type Job, type Policy, simulate, type Workload } from "../../../src/sim/index.js";
import { WaitClock } from "../../../src/sim/run/wait-split.js";
import { aConfig } from "../../../src/testing/a-config.js";
import { range } from "../../batch/support/cluster.js";
import { aJob, aWorkload, minutes, promptly } from "./a-workload.js";

const fcfs: Policy = ({ waiting }) => waiting.slice(0, 1);
const newestFirst: Policy = ({ waiting }) => waiting.reverse();
const newestOnly: Policy = ({ waiting }) => waiting.slice(-1);

/** It fills the cluster for ten minutes. */
const whole = (id: string, rest: Partial<Job> = {}) => aJob(id, { members: 4, ...rest });

const run = (workload: Workload, policy: Policy | undefined, settings = {}) =>
  simulate(workload, { ...promptly, profile: "batch", policy, ...settings });

/** The start of each job, in minutes. */
const startsOf = (...args: Parameters<typeof run>) =>
  run(...args).jobs.map(({ startedAt }) => startedAt && startedAt / minutes(1));

/** Each call of a policy, as "minute: waiting | running@start". */
function callsOf(workload: Workload, policy: Policy, settings = {}): string[] {
  const calls: string[] = [];
  const watched: Policy = (snapshot) => {
    const { now, waiting, running } = snapshot;
    const started = running.map(({ job, startedAt }) => `${job.id}@${startedAt / minutes(1)}`);
    calls.push(`${now / minutes(1)}: ${waiting.map(({ id }) => id)} | ${started}`.trim());
    return policy(snapshot);
  };
  run(workload, watched, settings);
  return calls;
}

describe("the order", () => {
  test.each([undefined, 0, -1e300, 1e300])("counts among jobs with the same key, %s", (sortKey) => {
    const jobs = ["a", "b", "c"].map((id) => whole(id, { sortKey }));
    expect(startsOf(aWorkload(jobs), newestFirst)).toEqual([20, 10, 0]);
  });

  test("counts between a job that was held and one that was not", () => {
    const jobs = ["a", "b", "c"].map((id) => whole(id));
    const policy: Policy = ({ now, waiting }) => waiting.filter(({ id }) => now > 0 || id !== "b");
    expect(startsOf(aWorkload(jobs), policy)).toEqual([0, 10, 20]);
  });

  test("of `waiting` follows the sort keys", () => {
    const jobs = [3, 1, 2].map((sortKey) => whole(`job-${sortKey}`, { sortKey }));
    expect(startsOf(aWorkload(jobs), fcfs)).toEqual([20, 0, 10]);
  });

  test.each([
    ["queues", { queue: "root.b" }],
    ["priorities", { priority: -1 }],
  ])("does not count between %s, but a hold does", (_, second) => {
    const jobs = [whole("a"), whole("b", second)];
    const workload = aWorkload(jobs, { config: aConfig("root.a", "root.b") });
    expect(startsOf(workload, newestFirst)).toEqual([0, 10]);
    expect(startsOf(workload, newestOnly)).toEqual([10, 0]);
  });
});

describe("a job that has not moved costs no request", () => {
  const count = 150;
  const scattered = ({ id }: Job) => (Number(id) * 7919) % 1009;

  test.each([
    ["scattered", scattered, 1000],
    ["scattered, with jobs that arrive together", scattered, 0.1],
    ["newest first", ({ id }: Job) => -Number(id), 1000],
  ])("in a fixed order: %s", (_, rank, intervalMs) => {
    const jobs = range(count).map((at) =>
      aJob(`${at}`, { size: { gpu: 2 }, submitAt: Math.floor(at * intervalMs) }),
    );
    const workload = aWorkload(jobs, { nodes: [{ id: "n1", capacity: { gpu: 2 } }] });
    const record = run(workload, ({ waiting }) => waiting.sort((a, b) => rank(a) - rank(b)));
    const [, ...later] = record.jobs.toSorted((a, b) => a.startedAt - b.startedAt).map(rank);
    expect(later).toEqual(later.toSorted((a, b) => a - b));
    expect(record.requests - run(workload, undefined).requests).toBeLessThan(2 * count);
  });

  test("when another goes from the back to the front", () => {
    const workload = aWorkload(range(9).map((at) => whole(`${at}`, { submitAt: at })));
    const isLate = (job: Job, now: number) => Number(job.id !== "8" || now < minutes(10));
    const record = run(workload, ({ now, waiting }) =>
      waiting.sort((a, b) => isLate(a, now) - isLate(b, now)),
    );
    expect(record.jobs[8].startedAt).toBe(minutes(10));
    expect(record.requests).toBe(run(workload, undefined).requests + 1);
  });
});

test("a job that moves to the front stays behind the tasks of a started job", () => {
  const tasks = aJob("tasks", { members: 8, gang: false });
  const later = [1, 2, 3].map((at) => aJob(`job-${at}`, { submitAt: at }));
  expect(startsOf(aWorkload([tasks, ...later]), newestFirst)).toEqual([10, 20, 20, 20]);
});

describe("a policy sees", () => {
  test("each submission, start and end", () => {
    const jobs = [whole("a"), whole("b", { submitAt: minutes(1) })];
    expect(callsOf(aWorkload(jobs), fcfs)).toEqual([
      "0: a |",
      "0:  | a@0",
      "1: b | a@0",
      "10: b |",
      "10:  | b@10",
      "20:  |",
    ]);
  });

  test("a dependent job from its submission, with that time", () => {
    const jobs = [whole("a"), whole("b", { after: { jobs: ["a"], thinkMs: minutes(2) } })];
    const seen: [string, number, number][] = [];
    run(aWorkload(jobs), ({ now, waiting }) => {
      for (const { id, submitAt } of waiting) seen.push([id, now, submitAt]);
      return waiting;
    });
    expect(seen.at(-1)).toEqual(["b", minutes(12), minutes(12)]);
  });

  test("a gang that lost a node as the same job, after its backoff", () => {
    const faults = [{ nodeID: "n1", at: minutes(5), backAfterMs: minutes(2) }];
    const jobs = new Set<Job>();
    const policy: Policy = ({ waiting }) => waiting.filter((job) => jobs.add(job));
    const calls = callsOf(aWorkload([whole("a")], { faults }), policy);
    expect(calls.slice(2)).toEqual(["5:  |", "6: a |", "7:  | a@7", "17:  |"]);
    expect([...jobs].map(({ submitAt }) => submitAt)).toEqual([0]);
  });

  test("a task as waiting if it loses its node after a restart", () => {
    const faults = ["n1", "n2"].map((nodeID) => ({
      nodeID,
      at: minutes(10) - 1,
      backAfterMs: null,
    }));
    const policy: Policy = ({ now, waiting }) => (now > 0 ? [] : waiting);
    const [job] = run(aWorkload([aJob("a", {})], { faults }), policy, { memberFailures: 1 }).jobs;
    expect(job.broken).toBeGreaterThan(1);
    expect(job.reason).toContain("the policy holds the job");
  });

  test("a job of tasks as running between its waves", () => {
    const calls = callsOf(aWorkload([aJob("a", { members: 8, gang: false })]), fcfs);
    expect(calls).toEqual(["0: a |", "0:  | a@0", "20:  |"]);
  });

  test("a rejected job only until the rejection", () => {
    const jobs = [whole("a", { queue: "root.none" }), whole("b"), whole("c", { user: "" })];
    const outcomes = run(aWorkload(jobs), fcfs).jobs.map(({ outcome }) => outcome);
    expect(outcomes).toEqual(["rejected", "done", "rejected"]);
  });
});

test("a policy that changes its input changes neither the workload nor the run", () => {
  const workload = aWorkload([whole("a"), whole("b")]);
  const before = structuredClone(workload);
  const record = run(workload, ({ waiting, running }) => {
    for (const job of waiting) {
      Object.assign(job, { id: "other", queue: "root.none" });
      Object.assign(job.groups[0].size, { gpu: 100 });
    }
    for (const each of running.splice(0)) Object.assign(each, { startedAt: -1 });
    return waiting.splice(0, 1);
  });
  expect(workload).toEqual(before);
  expect(record).toEqual(run(before, fcfs));
});

describe("a held job", () => {
  test("is named at the end of a run in which it never starts", () => {
    const jobs = [whole("a"), whole("b"), whole("c", { after: { jobs: ["b"], thinkMs: 0 } })];
    const record = run(aWorkload(jobs), ({ waiting }) => waiting.filter(({ id }) => id !== "b"));
    const reason = "members that were never placed: 4 of 4; the policy holds the job";
    expect(record.jobs.map((job) => job.reason)).toEqual([
      null,
      reason,
      "it was never submitted, because a dependency never ended",
    ]);
    expect(renderSummary(summarize(record))).toContain("the policy holds the job");
  });

  test("is reported in the queue that the placement rules choose", () => {
    const workload = aWorkload([whole("a", { queue: "" })], { config: aConfig("root.default") });
    expect(run(workload, () => []).jobs[0].queue).toBe("root.default");
  });

  test.each([false, true])("uses no attempt, with tellsRemoval %s", (tellsRemoval) => {
    const jobs = [0, 1, 2].map((at) => whole(`job-${at}`, { submitAt: minutes(at) }));
    const twins = [whole("twin", { submitAt: minutes(2) })];
    const settings = { maxAttempts: 1, choices: { tellsRemoval } };
    for (const job of run(aWorkload([...jobs, ...twins]), newestOnly, settings).jobs)
      expect(job).toMatchObject({ outcome: "done", attempts: 1, timeouts: 0 });
  });

  test("keeps its age, which breaks ties between queues", () => {
    const jobs = [
      whole("first"),
      whole("older", { submitAt: 1, queue: "root.b" }),
      whole("newer", { submitAt: 2 }),
    ];
    const policy: Policy = ({ waiting, running }) => (running.length > 0 ? [] : waiting.reverse());
    const workload = aWorkload(jobs, { config: aConfig("root.a", "root.b") });
    expect(startsOf(workload, policy)).toEqual([0, 10, 20]);
  });

  test("waits for the cause `other`", () => {
    const { jobs } = run(aWorkload([whole("a"), whole("b"), whole("c")]), fcfs);
    expect(jobs[2].waitSplit).toMatchObject({ other: minutes(10), clusterFull: minutes(10) });
  });

  test("does so also while causes are sampled", () => {
    const clock = new WaitClock();
    clock.add(0, { from: 0, until: 10, followsGap: true });
    clock.noteHold(10);
    expect(clock.causesOf(30).waitSplit).toMatchObject({ quota: 10, other: 20 });
  });
});

describe("under a policy that holds all but the newest job", () => {
  test("a job preempts for its guarantee, and the evicted task waits again", () => {
    const size = { gpu: 2 };
    const workload = aWorkload(
      [
        aJob("borrower", { size }),
        aJob("owner", { size, queue: "root.b", submitAt: minutes(1) }),
        aJob("late", { size, submitAt: minutes(2) }),
      ],
      {
        config: aConfig("root.a", "root.b guaranteed gpu=2"),
        nodes: [{ id: "n1", capacity: size }],
      },
    );
    const [borrower, owner, late] = run(workload, newestOnly).jobs;
    expect([owner.startedAt, late.startedAt]).toEqual([minutes(1.5), minutes(11.5)]);
    expect(borrower).toMatchObject({ evictions: 1, endedAt: minutes(31.5) });
  });

  test("a failed task restarts on its own capacity", () => {
    const size = { gpu: 2 };
    const jobs = [aJob("task", { size }), aJob("rival", { size, submitAt: 1 })];
    const workload = aWorkload(jobs, { nodes: [{ id: "n1", capacity: size }] });
    const settings = { memberFailures: 0.8 };
    const [task, rival] = run(workload, newestOnly, settings).jobs;
    expect(task.broken).toBeGreaterThan(0);
    expect([task, rival]).toEqual(run(workload, undefined, settings).jobs);
  });
});

describe("an error names the cause and the time", () => {
  const workload = aWorkload([whole("a"), whole("b", { submitAt: 500 })]);

  test.each([
    [{ profile: "classic" }, "needs the profile batch, got classic"],
    [{ startGate: "quota" }, "needs the start gate fit, got quota"],
    [{ choices: { startGate: "off" } }, "needs the start gate fit, got off"],
    [{ choices: { backfill: false } }, "needs the batch profile with its defaults for the options"],
    [{ policy: "fcfs" }, 'must be a function, got "fcfs"'],
  ])("for the settings %j", (settings, problem) => {
    expect(() => run(workload, fcfs, settings)).toThrow(
      `at simulated time 0 ms, \`policy\` ${problem}`,
    );
  });

  test.each([
    ["must return an array, got undefined", () => undefined],
    ["must return an array, got an instance of Promise", async ({ waiting }) => waiting],
    ['returned "b" twice', ({ waiting }) => [...waiting, ...waiting]],
    ['returned "a", which is not an element of `waiting`', ({ running }) => [running[0].job]],
    ['returned "b", which is not an element of `waiting`', ({ waiting }) => [{ ...waiting[0] }]],
    ["returned undefined, which is not an element of `waiting`", ({ waiting }) => [waiting[1]]],
  ])("for a policy that %s", (problem, faulty) => {
    const policy: Policy = (snapshot) => (snapshot.now < 500 ? snapshot.waiting : faulty(snapshot));
    expect(() => run(workload, policy)).toThrow(`at simulated time 500 ms, \`policy\` ${problem}`);
  });

  test("for an exception, which is its cause", () => {
    const cause = new TypeError("no score");
    const policy: Policy = ({ waiting, running }) => {
      if (running.some(({ job }) => job.id === "b")) throw cause;
      return waiting;
    };
    const message = "at simulated time 600000 ms, `policy` threw TypeError: no score";
    expect(() => run(workload, policy)).toThrow(expect.objectContaining({ message, cause }));
  });
});
