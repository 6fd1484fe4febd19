import { describe, expect, test } from "vitest";
import {
  compareRuns,
  Recorder,
  resultOf,
  Sampler,
  summarize,
  writeComparison,
  writeReport,
} from "../../../src/report/index.js";
import { type Job, type Policy, simulate, type Workload } from "../../../src/sim/index.js";
import { aConfig } from "../../../src/testing/a-config.js";
import { dice, range } from "../../batch/support/cluster.js";
import { costly, fewerInCI, slow, testMany } from "../../support/tiers.js";
import { aJob, aWorkload, minutes, promptly } from "./a-workload.js";

const run = (workload: Workload, policy: Policy, settings = {}, observer = {}) =>
  simulate(workload, { ...promptly, profile: "batch", policy, ...settings }, observer);

/** Runs nothing between two minutes. */
const pause =
  (from: number, to: number, costMs = 0): Policy =>
  ({ now, waiting, running, suspend, callAt }) => {
    for (const at of [from, to].map(minutes)) if (at > now) callAt(at);
    if (now < minutes(from) || now >= minutes(to)) return waiting;
    for (const { job } of running) suspend(job, costMs);
    return [];
  };

/** Suspends every job that has run for so long, and offers the least served first. */
const inTurns =
  (turnMs: number, costMs = 0): Policy =>
  ({ now, waiting, running, workedMs, suspend, callAt }) => {
    for (const { job, startedAt } of running) {
      if (now >= startedAt + turnMs) suspend(job, costMs);
      else callAt(startedAt + turnMs);
    }
    return waiting.sort((a, b) => workedMs(a) - workedMs(b));
  };

const gang = aJob("gang", { members: 4 });
const [workers] = gang.groups;
const withLoader = {
  ...gang,
  groups: [
    { ...workers, members: 3 },
    { ...workers, name: "loader", members: 1, runsForMs: minutes(2) },
  ],
};

describe("a suspended job", () => {
  test.each<[string, Job, number, number]>([
    ["a task", aJob("task", {}), 10, 10],
    ["a gang", gang, 10, 40],
    ["a gang whose members restart alone", { ...gang, disruption: "member" }, 10, 40],
    ["a gang of which a member has ended", withLoader, 10, 32],
    ["tasks in waves", aJob("tasks", { members: 8, gang: false, runsForMs: minutes(3) }), 6, 24],
  ])("keeps its work, uses no attempt and pays its cost: %s", (_, job, runTime, work) => {
    for (const cost of [0, 1]) {
      const record = run(aWorkload([job]), pause(4, 9, minutes(cost)), { maxAttempts: 1 });
      expect(record.jobs[0]).toMatchObject({
        outcome: "done",
        endedAt: minutes(runTime + 5 + cost),
        attempts: 1,
        worked: minutes(work),
        lost: 0,
      });
      expect(record.usage.worked).toBe(minutes(work));
    }
  });

  test("waits, with its progress", () => {
    const seen: number[] = [];
    run(aWorkload([withLoader]), (snapshot) => {
      seen.push(...snapshot.waiting.map(snapshot.workedMs));
      return pause(4, 9)(snapshot);
    });
    expect(seen).toEqual([0, minutes(3.5), minutes(3.5)]);
  });

  test("can resume at the same instant", () => {
    const [job] = run(aWorkload([gang]), inTurns(minutes(4), minutes(1))).jobs;
    expect(job).toMatchObject({ endedAt: minutes(12), evictions: 2, attempts: 1 });
  });

  test("falls back to its suspension when it later loses a node", () => {
    const faults = [{ nodeID: "n1", at: minutes(11), backAfterMs: 1 }];
    const [job] = run(aWorkload([gang], { faults }), pause(4, 9)).jobs;
    expect(job).toMatchObject({ endedAt: minutes(18), attempts: 2, lost: 4 * minutes(2) });
  });

  test.each([
    ["a gang", gang, 12 - 4 + 1],
    ["a gang that has overrun", { ...gang, runTimeLimitMs: minutes(3) }, 1],
    ["tasks of which some have not started", aJob("tasks", { members: 8, gang: false }), 12],
  ])("declares the rest of its limit, with its cost: %s", (_, job, left) => {
    const sent = [];
    const workload = aWorkload([{ runTimeLimitMs: minutes(12), ...job }]);
    run(workload, pause(4, 9, minutes(1)), {}, { onCall: (_, all) => sent.push(...all) });
    expect(sent.findLast(({ kind }) => kind === "addApplication").runTimeLimitMs).toBe(
      minutes(left),
    );
  });

  test("lets no backfill delay the holder that waits for it", () => {
    const jobs = [
      aJob("resumed", { members: 2, runTimeLimitMs: minutes(10) }),
      aJob("holder", { members: 4, submitAt: minutes(10), runTimeLimitMs: minutes(10) }),
      aJob("late", { submitAt: minutes(10.5), runsForMs: minutes(5), runTimeLimitMs: minutes(5) }),
    ];
    expect(run(aWorkload(jobs), pause(8, 9)).jobs[1].startedAt).toBe(minutes(11));
  });

  test("fails as often as without suspensions", () => {
    const workload = aWorkload([aJob("task", {})]);
    const failures = (policy: Policy) =>
      range(20).map((seed) => {
        const [job] = run(workload, policy, { seed, memberFailures: 0.3 }).jobs;
        return job.broken - job.evictions;
      });
    const plain = failures(({ waiting }) => waiting);
    expect(Math.max(...plain)).toBeGreaterThan(0);
    expect(failures(inTurns(minutes(1)))).toEqual(plain);
  });

  test("frees its quota", () => {
    const config = aConfig("root.a max gpu=2");
    const jobs = ["a", "b"].map((id) => aJob(id, { members: 2 }));
    const record = run(aWorkload(jobs, { config }), inTurns(minutes(5)));
    expect(record.jobs.map(({ endedAt }) => endedAt)).toEqual([15, 20].map(minutes));
  });
});

testMany(range(30))("suspensions beside faults, quotas and reports, seed %i", (seed) => {
  const { int, pick } = dice(seed);
  const jobs = range(8).map((at) =>
    aJob(`job-${at}`, {
      members: int(1, 3),
      gang: pick(true, true, false),
      disruption: pick("gang", "member"),
      queue: pick("root.a", "root.b"),
      submitAt: minutes(int(0, 20)),
      runsForMs: minutes(int(1, 15)),
    }),
  );
  const workload = aWorkload(jobs, {
    config: aConfig("root.a max gpu=3", "root.b guaranteed gpu=3"),
    faults: ["n1", "n2"].map((nodeID) => ({
      nodeID,
      at: minutes(int(1, 40)),
      backAfterMs: minutes(3),
      noticeMs: pick(0, minutes(5)),
    })),
  });
  const settings = {
    seed,
    memberFailures: pick(0, 0.1),
    checkpointIntervalMs: pick(0, minutes(1)),
    confirmDelay: { min: 0, max: minutes(pick(0, 2)) },
  };
  const [recorder, sampler] = [new Recorder(workload), new Sampler(workload)];
  const record = run(workload, inTurns(minutes(3), pick(0, minutes(1))), settings, {
    onCall: recorder.onCall,
    onStay: recorder.onStay,
    onProgress: (progress) => sampler.onProgress(progress),
  });
  expect(record.jobs.map(({ outcome, worked }) => [outcome, worked])).toEqual(
    jobs.map(({ groups: [{ members, runsForMs }] }) => ["done", members * runsForMs]),
  );
  const spent = record.jobs.reduce((sum, { worked, lost }) => sum + worked + lost, 0);
  expect(record.usage.worked).toBe(spent);
  expect(sampler.samples.some(({ queues }) => queues.get("root.a")?.used > 3)).toBe(false);
  expect(summarize(record).done).toBe(jobs.length);
  expect(writeReport(record, recorder, sampler.samples)).toContain("<html");
  const results = ["one", "other"].map((name) => resultOf(name, record, sampler.samples));
  expect(writeComparison(compareRuns(results))).toContain("<html");
});

test("a run ends although its policy always asks for another call", slow, () => {
  const [job] = run(aWorkload([gang]), ({ now, callAt }) => {
    callAt(now + 1000);
    return [];
  }).jobs;
  expect(job.reason).toMatch(/the policy holds the job; the run was stopped after 10000 calls/);
});

test("a policy may poll for 20 hours, and for longer while a job is still to come", slow, () => {
  const poll: Policy = ({ now, waiting, callAt }) => {
    callAt(now + minutes(1));
    return now < minutes(20 * 60) ? [] : waiting;
  };
  expect(run(aWorkload([gang]), poll).jobs[0].endedAt).toBe(minutes(1210));
  const { jobs } = run(aWorkload([gang, aJob("late", { submitAt: minutes(12_000) })]), poll);
  expect(jobs[1].endedAt).toBe(minutes(12_010));
});

test("a job may be suspended without progress for as long as another one runs", costly, () => {
  const jobs = [
    aJob("starved", {}),
    aJob("other", { runsForMs: minutes(180), size: { vcore: 1 } }),
  ];
  const nodes = [{ id: "n1", capacity: { gpu: 1, vcore: 1 } }];
  const turns = inTurns(1000, 2000);
  const [starved] = run(aWorkload(jobs, { nodes }), (snapshot) => {
    const running = snapshot.running.filter(({ job }) => job.id === "starved");
    return snapshot.running.length === 1 && running.length === 1
      ? []
      : turns({ ...snapshot, running });
  }).jobs;
  expect(starved.outcome).toBe("done");
  expect(starved.evictions).toBeGreaterThan(10_000);
});

test("round robin ends once the only node has failed", slow, () => {
  const workload = aWorkload([aJob("a", {}), aJob("b", {})], {
    nodes: [{ id: "n1", capacity: { gpu: 1 } }],
    faults: [{ nodeID: "n1", at: minutes(3), backAfterMs: null }],
  });
  const { jobs } = run(workload, ({ now, waiting, running, suspend, callAt }) => {
    const turn = Math.floor(now / minutes(1));
    if (turn > 20_000) throw new Error("there is no end to it");
    for (const { job } of running) if (job.id !== "ab"[turn % 2]) suspend(job);
    callAt(minutes(turn + 1));
    return waiting.filter(({ id }) => id === "ab"[turn % 2]);
  });
  for (const { reason } of jobs) expect(reason).toContain("stopped after 10000 calls");
});

test.each(
  fewerInCI([
    ["at once", inTurns(0)],
    ["within their cost", inTurns(1000, 2000)],
  ]),
)("a policy that always suspends jobs %s is stopped", slow, (_, policy) => {
  expect(() => run(aWorkload([gang]), policy)).toThrow("10000 calls in which no job arrived, ran");
});

test.each<[string, (snapshot: Parameters<Policy>[0]) => void]>([
  ['suspend needs a running job, got "gang"', (s) => s.suspend(s.waiting[0])],
  ["a cost of at least 0 ms, got -1", (s) => s.running.map(({ job }) => s.suspend(job, -1))],
  ['workedMs needs a waiting or running job, got "gang"', (s) => s.workedMs(gang)],
  ["callAt needs a later time, got 0", (s) => s.callAt(s.now)],
])("a mistake of a policy is named: %s", (message, act) => {
  const policy: Policy = (snapshot) => {
    act(snapshot);
    return snapshot.waiting;
  };
  expect(() => run(aWorkload([gang]), policy)).toThrow(message);
});
