import { describe, expect, test } from "vitest";
import { type Job, type Policy, readScenario, simulate } from "../../../src/sim/index.js";
import { mergeNodes } from "../../../src/sim/run/merge-nodes.js";
import { aConfig } from "../../../src/testing/a-config.js";
import { complaintWith, workloadWith } from "../scenario/scenario-with.js";
import { aJob, aWorkload, minutes, promptly } from "./a-workload.js";

const batch = { ...promptly, profile: "batch" as const };

/** Workers of one GPU that run for ten minutes. */
function elastic(members: number, minMember: number, more = {}): Job {
  const job = aJob("elastic", { members, ...more });
  return { ...job, groups: [{ ...job.groups[0], minMember }] };
}

/** On two nodes with two GPUs each. */
const run = (jobs: Job[], settings = {}, more = {}) =>
  simulate(aWorkload(jobs, more), { ...batch, ...settings });

const failure = (nodeID: string, minute: number) => ({
  faults: [{ nodeID, at: minutes(minute), backAfterMs: minutes(1) }],
});

describe.each([
  { profile: "batch", startGate: "fit" },
  { profile: "batch", startGate: "quota" },
  { profile: "modern", startGate: "off" },
  { profile: "classic", startGate: "fit" },
])("in $profile with the start gate $startGate", (settings) => {
  test("a gang larger than the cluster starts with what fits, and its other members follow", () => {
    expect(run([elastic(6, 2)], settings).jobs[0]).toMatchObject({
      outcome: "done",
      startedAt: 0,
      endedAt: minutes(20),
      delayMs: minutes(10),
      worked: minutes(60),
      partlyPlaced: 0,
    });
  });

  test("it waits for its minimum, and only that time counts as its wait", () => {
    const { jobs } = run([aJob("first", { members: 3 }), elastic(8, 2, { submitAt: 1 })], settings);
    expect(jobs[1].startedAt).toBe(minutes(10));
    const { clusterFull, ...others } = jobs[1].waitSplit;
    expect([clusterFull, Math.max(...Object.values<number>(others))]).toEqual([minutes(10) - 1, 0]);
  });

  test("the loss of surplus members restarts only them", () => {
    expect(run([elastic(4, 2)], settings, failure("n2", 4)).jobs[0]).toMatchObject({
      attempts: 1,
      broken: 2,
      lost: minutes(8),
      endedAt: minutes(15),
    });
  });

  test("the loss of a needed member restarts the gang", () => {
    expect(run([elastic(4, 3)], settings, failure("n2", 4)).jobs[0]).toMatchObject({
      attempts: 2,
      lost: minutes(16),
      endedAt: minutes(15),
    });
  });
});

test("only the minimum has to fit the queue's maximum", () => {
  const config = aConfig("root.a max gpu=3");
  expect(run([elastic(6, 2)], {}, { config }).jobs[0].endedAt).toBe(minutes(20));
});

test("members that have succeeded count towards the minimum", () => {
  const faults = ["n1", "n2"].flatMap((id) => failure(id, 14).faults);
  expect(run([elastic(6, 4)], {}, { faults }).jobs[0]).toMatchObject({
    attempts: 1,
    lost: minutes(8),
  });
});

test("after a restart, each member resumes from its own checkpoint", () => {
  const settings = { checkpointIntervalMs: minutes(3) };
  expect(run([elastic(6, 3)], settings, failure("n2", 4)).jobs[0]).toMatchObject({
    attempts: 2,
    worked: minutes(60),
    lost: minutes(4),
    endedAt: minutes(5 + 7 + 10),
  });
});

test("a surplus member that fails is replaced alone", () => {
  const { jobs } = run([elastic(4, 1)], { memberFailures: 0.5 });
  expect(jobs[0]).toMatchObject({ outcome: "done", attempts: 1 });
  expect(jobs[0].broken).toBeGreaterThan(0);
});

describe("a reclaim", () => {
  const config = aConfig("root.a", "root.b guaranteed gpu=4");
  const reclaim = (members: number) =>
    run(
      [
        elastic(4, 2, { runsForMs: minutes(60) }),
        aJob("owner", { queue: "root.b", members, submitAt: minutes(20) }),
      ],
      { confirmDelay: { min: 1000, max: 5000 } },
      { config },
    ).jobs;

  test("takes surplus members, each of which is an eviction", () => {
    const [gang, owner] = reclaim(2);
    expect(gang).toMatchObject({ outcome: "done", attempts: 1, broken: 2, evictions: 2 });
    expect(owner.startedAt).toBeLessThan(minutes(22));
  });

  test("of the whole gang is one eviction", () => {
    expect(reclaim(4)[0]).toMatchObject({ outcome: "done", attempts: 2, evictions: 1 });
  });
});

test("a minimum need not be a multiple of the segment size", () => {
  const job = elastic(4, 3, { topology: { segment: { size: 2, required: "rack" } } });
  const nodes = ["a", "b"].map((id) => ({ id, capacity: { gpu: 2 }, attributes: { rack: id } }));
  expect(run([job], {}, { nodes }).jobs[0].endedAt).toBe(minutes(10));
});

test("an elastic gang is never merged into one member", () => {
  const job = elastic(2, 1, { size: { gpu: 2 }, runTimeLimitMs: minutes(10) });
  const rigid = { ...job, groups: [{ ...job.groups[0], minMember: undefined }] };
  expect(mergeNodes(aWorkload([rigid]), batch)).toBeDefined();
  expect(mergeNodes(aWorkload([job]), batch)).toBeUndefined();
});

describe("a policy", () => {
  const pause =
    (from: number, to: number): Policy =>
    ({ now, waiting, running, suspend, callAt }) => {
      for (const at of [from, to].map(minutes)) if (at > now) callAt(at);
      if (now < minutes(from) || now >= minutes(to)) return waiting;
      for (const { job } of running) suspend(job);
      return [];
    };

  test.each([
    ["while its first members run", 4, 21, 1],
    ["after its minimum has succeeded", 14, 25, 2],
  ])("suspends an elastic gang %s", (_, minute, end, evictions) => {
    expect(run([elastic(6, 2)], { policy: pause(minute, minute + 5) }).jobs[0]).toMatchObject({
      endedAt: minutes(end),
      worked: minutes(60),
      lost: 0,
      evictions,
    });
  });

  test("that holds a gang whose minimum fits the guarantee makes it wait within it", () => {
    const config = aConfig("root.a guaranteed gpu=2");
    const { guaranteeWaits } = run([elastic(6, 2)], { policy: pause(0, 5) }, { config });
    expect(guaranteeWaits["root.a"].totalMs).toBe(minutes(5));
  });
});

describe("a scenario", () => {
  const groupsOf = (entry: string) =>
    workloadWith([`name: a, ${entry}`]).jobs.map((it) => it.groups);

  test("states a minimum for its members or for a group, and only that must fit", () => {
    expect(groupsOf("members: 100, minMember: 4")).toMatchObject([
      [{ members: 100, minMember: 4 }],
    ]);
    expect(
      groupsOf("groups: [{ name: head, members: 1 }, { name: w, members: 100, minMember: 0 }]"),
    ).toMatchObject([[{ members: 1 }, { members: 100, minMember: 0 }]]);
  });

  test("needs all members of a copy that draws no more than the minimum", () => {
    const drawn = groupsOf("count: 40, members: [2, 4], minMember: 3").flat();
    expect(new Set(drawn.map(({ members, minMember }) => `${members} ${minMember}`))).toEqual(
      new Set(["2 undefined", "3 undefined", "4 3"]),
    );
  });

  test.each([
    ["members: 2, minMember: 3", "minMember: must be at most members, 2"],
    ["members: 2, minMember: -1", "minMember"],
    ["members: 2, minMember: 0", "needs a minMember above 0"],
    ["members: 2, minMember: 1, gang: false", "needs a gang"],
    ["minMember: 1, groups: [{ name: w, members: 2 }]", "belongs in each group"],
    ["members: 100, minMember: 65", "requests 65 members"],
    [
      "groups: [{ name: h, members: 1 }, { name: w, members: 2, minMember: 0, size: { gpu: 9 } }]",
      "no node can hold that",
    ],
  ])("is refused with %s", (entry, message) => {
    expect(complaintWith([`name: a, ${entry}`])).toContain(message);
  });

  test("with an autoscaler starts the minimum, and then gets nodes for the surplus", () => {
    const read = readScenario(`
      nodes: [{ name: n, capacity: { gpu: 2 } }]
      autoscaler: { name: spot, most: 2, capacity: { gpu: 2 }, startUp: 3m, idle: 10m }
      applications: [{ name: a, members: 6, minMember: 2, size: { gpu: 1 }, runTime: 1h }]`);
    const [{ startedAt, endedAt }] = simulate(read).jobs;
    expect([startedAt < minutes(1), endedAt < minutes(65)]).toEqual([true, true]);
  });
});
