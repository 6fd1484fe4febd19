import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { encodeLine } from "../../../src/protocol/trace.js";
import { readPhilly } from "../../../src/sim/logs/philly.js";
import type { RunRecord } from "../../../src/sim/run/run-record.js";
import { simulate } from "../../../src/sim/run/simulate.js";
import { readScenario } from "../../../src/sim/scenario/read-scenario.js";
import { defaultSettings, type SimulationSettings } from "../../../src/sim/settings.js";
import type { Workload } from "../../../src/sim/workload.js";
import { costly, fewerInCI, slow } from "../../support/tiers.js";

const minute = 60_000;

function data(name: string): string {
  return readFileSync(new URL(`../../../src/sim/data/${name}`, import.meta.url), "utf8");
}

function scenario(text: string): { workload: Workload; settings: SimulationSettings } {
  const read = readScenario(text);
  if (!read.ok) throw new Error(read.message);
  return {
    workload: read.workload,
    settings: { ...defaultSettings, profile: "classic", ...read.settings },
  };
}

function philly(): Workload {
  const read = readPhilly(data("philly-2017-11-30.csv"));
  if (!read.ok) throw new Error(read.message);
  return read.workload;
}

/** A run, and the hash of everything that was said in it. */
function traced(
  workload: Workload,
  settings: SimulationSettings,
): { run: RunRecord; hash: string } {
  const hash = createHash("sha256");
  const run = simulate(workload, settings, {
    onCall(at, requests, response) {
      hash.update(encodeLine({ at, requests }));
      hash.update(encodeLine({ at, effects: response.effects }));
    },
  });
  return { run, hash: hash.digest("hex") };
}

function sum(run: RunRecord, figure: "timeouts" | "partlyPlaced"): number {
  return run.jobs.reduce((total, job) => total + job[figure], 0);
}

/** The stays of one job's pods, each kind once, with how many there were. */
function staysOf(id: string, workload: Workload, settings: SimulationSettings): string[] {
  const seen = new Map<string, number>();
  simulate(workload, settings, {
    onStay({ job, placeholder, from, to, worksFrom, end }) {
      if (job.id !== id) return;
      const kind = placeholder ? "placeholder" : "member";
      const stay = `${kind} ${from}-${to} works from ${worksFrom}, ${end}`;
      seen.set(stay, (seen.get(stay) ?? 0) + 1);
    },
  });
  return [...seen].map(([stay, count]) => `${count} x ${stay}`);
}

/** Two gangs of 3 on 4 GPUs, and a small job between them. */
const tight = `
queues:
  partitions:
    - { name: default, queues: [{ name: root, submitacl: "*", queues: [{ name: a }] }] }
nodes: [{ name: n, count: 2, capacity: { gpu: 2 } }]
defaults: { queue: root.a, runTime: 1h, size: { gpu: 1 }, placeholderTimeout: 10m }
applications:
  - { name: g1, members: 3 }
  - { name: s, members: 1, at: 30m }
  - { name: g2, members: 3, at: 1m }
`;

describe.each(["classic", "modern"] as const)("a small cluster, %s", (profile) => {
  const { workload, settings } = scenario(tight);
  const quick = {
    ...settings,
    profile,
    confirmDelay: { min: 1000, max: 1000 },
    createDelay: { min: 2000, max: 2000 },
    backOff: { min: 5 * minute, max: 5 * minute },
  };

  test("a gang starts once all placeholders are replaced, and ends after its run time", () => {
    const run = simulate(workload, { ...quick, startGate: "fit" });
    expect(run.jobs[0]).toMatchObject({
      outcome: "done",
      submittedAt: 0,
      startedAt: 3000,
      endedAt: 3000 + 60 * minute,
      attempts: 1,
      worked: 3 * 60 * minute,
      lost: 0,
    });
    expect(staysOf("g1", workload, { ...quick, startGate: "fit" })).toEqual([
      "3 x placeholder 0-3000 works from 3000, ended",
      "3 x member 3000-3603000 works from 3000, ended",
    ]);
  });

  test("L-25 a job that outlasts exact timestamps stays unfinished", () => {
    const jobs = workload.jobs.map((job) => ({
      ...job,
      groups: job.groups.map((group) => ({ ...group, runsForMs: 2 ** 51 })),
    }));
    const run = simulate({ ...workload, jobs }, { ...quick, startGate: "fit" });
    expect(run.jobs.map((job) => job.reason)).toEqual([
      null,
      null,
      "it was still running when the simulation ended",
    ]);
  });

  test("without a gate a gang that is placed in part times out and is resubmitted", () => {
    const run = simulate(workload, { ...quick, startGate: "off" });
    expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done", "done"]);
    expect(sum(run, "timeouts")).toBeGreaterThan(0);
    expect(sum(run, "partlyPlaced")).toBeGreaterThan(0);
  });

  test("with the gate fit no gang is ever placed in part", () => {
    const run = simulate(workload, { ...quick, startGate: "fit" });
    expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done", "done"]);
    expect(sum(run, "timeouts")).toBe(0);
    expect(sum(run, "partlyPlaced")).toBe(0);
  });

  test("a job is given up after maxAttempts", () => {
    const nodes = workload.nodes.slice(0, 1);
    const run = simulate({ ...workload, nodes }, { ...quick, startGate: "off", maxAttempts: 3 });
    expect(run.jobs[0]).toMatchObject({
      outcome: "unfinished",
      reason: "given up after 3 attempts, each ended by the placeholder timeout",
      attempts: 3,
      timeouts: 3,
    });
  });

  test("a task that no quota lets in is left unfinished", () => {
    const capped = tight
      .replace("name: a }]", "name: a }, { name: b, resources: { max: { gpu: 1 } } }]")
      .replace("s, members: 1", "s, members: 1, size: { gpu: 2 }, queue: root.b");
    const run = simulate(scenario(capped).workload, { ...quick, startGate: "fit" });
    expect(run.jobs[1]).toMatchObject({
      outcome: "unfinished",
      reason:
        "members that were never placed: 1 of 1; it cannot start in the cluster as it is now: queue root.b allows at most 1 gpu, and it needs 2",
    });
  });

  test("G-66 a gang without any back-off waits until its id is free", () => {
    const run = simulate(workload, { ...quick, startGate: "off", backOff: { min: 0, max: 0 } });
    expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done", "done"]);
  });

  test("G-04 a gang over the quota is rejected, with the reason", () => {
    const capped = tight.replace("name: a }]", "name: a, resources: { max: { gpu: 2 } } }]");
    const run = simulate(scenario(capped).workload, quick);
    expect(run.jobs.map((job) => job.outcome)).toEqual(["rejected", "done", "rejected"]);
    expect(run.jobs[0]?.reason).toMatch(/^PLACEHOLDER_ASK_OVER_QUOTA/);
  });

  test("groups of a job end each at their own time", () => {
    const groups = "groups: [{ name: a, members: 1 }, { name: b, members: 2, runTime: 5m }]";
    const mixed = scenario(tight.replace("name: g1, members: 3", `name: g1, ${groups}`));
    const run = simulate(mixed.workload, { ...quick, startGate: "fit" });
    expect(run.jobs[0]).toMatchObject({ outcome: "done", endedAt: 3000 + 60 * minute });
    expect(run.jobs[0]?.worked).toBe((60 + 2 * 5) * minute);
  });

  test("the same seed gives the same trace and another seed gives another", () => {
    const { settings: random } = scenario(tight);
    const of = (seed: number) => traced(workload, { ...random, profile, seed });
    expect(of(5)).toEqual(of(5));
    expect(of(5).hash).not.toBe(of(6).hash);
  });
});

test("G-52 a Soft gang of the modern profile goes on without its placeholders", () => {
  const soft = scenario(tight.replace("runTime: 1h", "runTime: 1h, style: Soft"));
  const run = simulate(soft.workload, { ...soft.settings, profile: "modern", startGate: "off" });
  expect(run.jobs.map((job) => job.outcome)).toEqual(["done", "done", "done"]);
  expect(run.jobs[2]).toMatchObject({ attempts: 1, timeouts: 1 });
});

test("an error in an observer ends the run", slow, () => {
  const { workload, settings } = scenario(
    tight
      .replace("{ gpu: 2 }", "{ gpu: 2000 }")
      .replace("members: 3", "members: 2500, gang: false"),
  );
  let calls = 0;
  const onCall = () => {
    calls += 1;
    if (calls > 2) throw new Error(`call ${calls}`);
  };
  expect(() => simulate(workload, settings, { onCall })).toThrow(/^call 3$/);
});

test("53 gangs on 32 nodes finish in the 9 rounds that are possible", slow, () => {
  const { workload, settings } = scenario(data("knavigator-gang.yaml"));
  const run = simulate(workload, settings);
  expect(run.jobs.every((job) => job.outcome === "done")).toBe(true);
  expect(sum(run, "partlyPlaced")).toBe(0);
  const makespan = Math.max(...run.jobs.map((job) => job.endedAt ?? Number.POSITIVE_INFINITY));
  expect(makespan).toBeGreaterThanOrEqual(9 * 2 * minute);
  expect(makespan).toBeLessThan(10 * 2 * minute);
});

describe("three days of a GPU cluster", () => {
  const workload = philly();

  test("every job is done in the end, and two runs agree", costly, () => {
    const { run, hash } = traced(workload, defaultSettings);
    expect(run.jobs.length).toBe(1391);
    expect(run.jobs.filter((job) => job.outcome !== "done")).toEqual([]);
    expect(traced(workload, defaultSettings)).toEqual({ run, hash });
  });

  test.each(
    fewerInCI([
      ["classic", "off"],
      ["modern", "off"],
      ["modern", "quota"],
    ] as const),
  )("every job is done in the end, %s with the gate %s", slow, (profile, startGate) => {
    const run = simulate(workload, { ...defaultSettings, profile, startGate });
    expect(run.jobs.filter((job) => job.outcome !== "done")).toEqual([]);
  });

  test.each(["classic", "modern"] as const)(
    "fit: no gang is placed in part, %s",
    slow,
    (profile) => {
      const run = simulate(workload, { ...defaultSettings, profile, startGate: "fit" });
      expect(run.jobs.filter((job) => job.outcome !== "done")).toEqual([]);
      expect(sum(run, "partlyPlaced")).toBe(0);
      expect(sum(run, "timeouts")).toBe(0);
    },
  );
});
