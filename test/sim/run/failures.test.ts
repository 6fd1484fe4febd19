import { describe, expect, test } from "vitest";
import { simulate } from "../../../src/sim/run/simulate.js";
import type { Workload } from "../../../src/sim/workload.js";
import { aJob, aWorkload, minutes, promptly } from "./a-workload.js";

/** When each job began and ended in minutes, how often it was handed in, and what went wrong. */
function outcomes(workload: Workload, settings = promptly): string[] {
  return simulate(workload, settings).jobs.map((job) => {
    const [from, to] = [job.startedAt, job.endedAt].map((at) => (at === null ? "-" : at / 60_000));
    const [worked, lost] = [job.worked / 60_000, job.lost / 60_000];
    const work = `${job.broken} broken, ${worked} worked, ${lost} lost`;
    return `${job.id} ${job.outcome} ${from}-${to}, ${job.attempts} x, ${work}`;
  });
}

describe("jobs with dependencies", () => {
  test("are submitted after the last dependency and the think time", () => {
    const after = { jobs: ["a", "b"], thinkMs: minutes(3) };
    const jobs = [aJob("c", { after }), aJob("a", {}), aJob("b", { runsForMs: minutes(4) })];
    expect(outcomes(aWorkload(jobs))[0]).toMatch(/^c done 13-23, 1 x/);
  });

  test("are submitted after a rejected dependency, and never early", () => {
    const jobs = [
      aJob("a", { queue: "root.nowhere" }),
      aJob("b", { after: { jobs: ["a"], thinkMs: 0 }, submitAt: minutes(5) }),
    ];
    expect(outcomes(aWorkload(jobs))[1]).toMatch(/^b done 5-15/);
  });

  test("that wait for each other are never submitted, and say so", () => {
    const jobs = [
      aJob("a", { after: { jobs: ["b"], thinkMs: 0 } }),
      aJob("b", { after: { jobs: ["a"], thinkMs: 0 } }),
    ];
    const [record] = simulate(aWorkload(jobs), promptly).jobs;
    expect(record).toMatchObject({ outcome: "unfinished", attempts: 0 });
    expect(record?.reason).toContain("never submitted");
  });
});

test("tasks run one by one as capacity frees up, and each for its own time", () => {
  const sweep = aJob("sweep", { members: 6, gang: false });
  expect(outcomes(aWorkload([sweep]))).toEqual([
    "sweep done 10-20, 1 x, 0 broken, 60 worked, 0 lost",
  ]);
});

describe("a node that is lost", () => {
  const fault = (backAfterMs: number | null) => [{ nodeID: "n1", at: minutes(5), backAfterMs }];

  test("takes a task with it, which is asked for again", () => {
    const jobs = [aJob("sweep", { members: 4, gang: false })];
    expect(outcomes(aWorkload(jobs, { faults: fault(minutes(1)) }))).toEqual([
      "sweep done 0-16, 1 x, 2 broken, 40 worked, 10 lost",
    ]);
  });

  test("breaks a gang, which is resubmitted as a whole", () => {
    const jobs = [aJob("gang", { members: 4 })];
    expect(outcomes(aWorkload(jobs, { faults: fault(minutes(2)) }))).toEqual([
      "gang done 0-17, 2 x, 2 broken, 40 worked, 20 lost",
    ]);
  });

  test("with the last pod of a gang that has timed out does not prevent its next attempt", () => {
    // The gang times out at minute 4, and its placeholder on n2 is still terminating at minute 5.
    const jobs = [
      aJob("first", { size: { gpu: 2 } }),
      aJob("gang", { members: 2, size: { gpu: 2 }, submitAt: 1, placeholderTimeoutMs: minutes(4) }),
    ];
    const faults = [{ nodeID: "n2", at: minutes(5), backAfterMs: minutes(1) }];
    const { jobs: records } = simulate(aWorkload(jobs, { faults }), {
      ...promptly,
      startGate: "off",
      confirmDelay: { min: 0, max: minutes(2) },
    });
    expect(records[1]?.outcome).toBe("done");
  });

  test("and never comes back leaves a gang pending", () => {
    const jobs = [aJob("gang", { members: 4 }), aJob("b", { submitAt: minutes(20) })];
    const workload = aWorkload(jobs, { faults: fault(null) });
    expect(outcomes(workload)).toEqual([
      "gang unfinished 0--, 2 x, 2 broken, 0 worked, 20 lost",
      "b done 20-30, 1 x, 0 broken, 10 worked, 0 lost",
    ]);
    const usage = simulate(workload, promptly).usage;
    expect(usage.capacity).toBe(minutes(5 * 4 + 25 * 2));
  });
});

test("giving up a job does not end the run while other jobs run", () => {
  const late = { submitAt: minutes(1), placeholderTimeoutMs: minutes(3) };
  const gang = aJob("gang", { ...late, members: 4 });
  const jobs = [aJob("long", { runsForMs: minutes(60) }), gang];
  const settings = { ...promptly, startGate: "off", maxAttempts: 1 } as const;
  expect(outcomes(aWorkload(jobs), settings)).toEqual([
    "long done 0-60, 1 x, 0 broken, 60 worked, 0 lost",
    "gang unfinished ---, 1 x, 0 broken, 0 worked, 0 lost",
  ]);
});

test("members that fail are asked for again, and their gang as a whole", () => {
  const jobs = [aJob("gang", { members: 4 }), aJob("tasks", { members: 20, gang: false })];
  const run = simulate(aWorkload(jobs), { ...promptly, seed: 3, memberFailures: 0.4 });
  expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done"]);
  for (const job of run.jobs) {
    expect(job.broken).toBeGreaterThan(0);
    expect(job.worked).toBe(job.members * minutes(10));
    expect(job.lost).toBeGreaterThan(0);
  }
  expect(run.jobs[0]?.attempts).toBe(1 + (run.jobs[0]?.broken ?? 0));
});

test("a job with a task that always fails is given up", () => {
  const jobs = [
    aJob("tasks", { members: 2, gang: false }),
    aJob("late", { submitAt: minutes(999) }),
  ];
  const run = simulate(aWorkload(jobs), { ...promptly, memberFailures: 1, maxAttempts: 4 });
  expect(run.jobs.map((job) => job.outcome)).toEqual(["unfinished", "unfinished"]);
  expect(run.jobs[0]).toMatchObject({
    reason: "given up after one of its members was lost 4 times",
    worked: 0,
  });
});

test("G-66 resubmission without backoff does not busy-wait for the id", () => {
  const jobs = [aJob("gang", { members: 4 })];
  const hasty = { ...promptly, backOff: { min: 0, max: 0 }, memberFailures: 1, maxAttempts: 5 };
  const run = simulate(aWorkload(jobs), hasty);
  expect(run.jobs[0]).toMatchObject({ outcome: "unfinished", attempts: 5 });
  expect(run.calls).toBeLessThan(1000);
});

test("other jobs finish after one is given up", () => {
  const jobs = [
    aJob("wide", { members: 5, placeholderTimeoutMs: minutes(1) }),
    aJob("late", { submitAt: minutes(60) }),
    aJob("later", { submitAt: minutes(90) }),
  ];
  const run = simulate(aWorkload(jobs), { ...promptly, startGate: "off", maxAttempts: 1 });
  expect(run.jobs.map((job) => job.outcome)).toEqual(["unfinished", "done", "done"]);
});

test("confirmations that get lost hold resources for a minute more", () => {
  const jobs = [aJob("gang", { members: 4 })];
  const settings = { ...promptly, lostConfirmations: 1 };
  expect(outcomes(aWorkload(jobs), settings)[0]).toMatch(/^gang done 1-11/);
});

test("a preempted job runs again", () => {
  const queue = (name: string) => ({ name, guaranteed: { gpu: 2 } });
  const root = { name: "root", submitAcl: "*", queues: [queue("a"), queue("b")] };
  const config = { partitions: [{ name: "default", root }] };
  const jobs = [
    aJob("greedy", { queue: "root.a", members: 4, gang: false, runsForMs: minutes(60) }),
    aJob("owed", { queue: "root.b", submitAt: minutes(20) }),
  ];
  const run = simulate(aWorkload(jobs, { config }), promptly);
  expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done"]);
  expect(run.jobs[0]).toMatchObject({ broken: 1, worked: minutes(240) });
  expect(run.jobs[1]?.startedAt).toBeLessThan(minutes(22));
});

describe("an autoscaler", () => {
  const autoscaler = {
    name: "extra",
    capacity: { gpu: 2 },
    most: 3,
    startUpMs: minutes(2),
    idleMs: minutes(5),
  };

  test("brings the nodes that a gang needs, and takes them away when they idle", () => {
    const jobs = [aJob("gang", { members: 8 }), aJob("late", { submitAt: minutes(60) })];
    const workload = aWorkload(jobs, { autoscaler });
    const sizes: number[] = [];
    const run = simulate(workload, promptly, {
      onProgress: ({ state }) => {
        const size = state.partitions[0]?.nodes.size ?? 0;
        if (size !== sizes.at(-1)) sizes.push(size);
      },
    });
    expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done"]);
    expect(run.jobs[0]?.startedAt).toBe(minutes(2) + 10_000);
    expect(sizes).toEqual([2, 4, 2]);
  });

  test("keeps an idle node while the other node of a gang starts", () => {
    const size = { gpu: 2 };
    const jobs = [
      aJob("first", { size, runsForMs: minutes(10) }),
      aJob("pair", { size, members: 2, submitAt: minutes(23) }),
    ];
    const slow = { ...autoscaler, startUpMs: minutes(12), idleMs: minutes(10) };
    const run = simulate(aWorkload(jobs, { autoscaler: slow, nodes: [] }), promptly);
    expect(run.jobs[1]?.startedAt).toBe(minutes(35) + 10_000);
  });

  test("pauses while its nodes do not help", () => {
    // Its nodes never idle at the same time, so whenever one goes, another one comes.
    const jobs = [
      aJob("short", { size: { gpu: 2 }, runsForMs: minutes(1) }),
      aJob("long", { size: { gpu: 2 }, runsForMs: minutes(3) }),
      aJob("too wide", { members: 30 }),
      aJob("late", { submitAt: minutes(6000), members: 4 }),
    ];
    const workload = aWorkload(jobs, { autoscaler, nodes: [] });
    let calls = 0;
    const onCall = () => {
      calls += 1;
      if (calls > 1000) throw new Error("there is no end to it");
    };
    const run = simulate(workload, promptly, { onCall });
    expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done", "unfinished", "done"]);
  });

  test("respects its maximum", () => {
    const jobs = [aJob("tasks", { members: 20, gang: false })];
    const most = { count: 0 };
    simulate(aWorkload(jobs, { autoscaler }), promptly, {
      onProgress: ({ state }) => {
        most.count = Math.max(most.count, state.partitions[0]?.nodes.size ?? 0);
      },
    });
    expect(most.count).toBe(5);
  });
});
