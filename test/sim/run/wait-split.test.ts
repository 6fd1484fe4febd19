import * as fc from "fast-check";
import { expect, test } from "vitest";
import { podTags } from "../../../src/constraints/index.js";
import type { Obstacle } from "../../../src/core/model/obstacle.js";
import { obstacleFor } from "../../../src/query/obstacle-for.js";
import type { WaitSplit } from "../../../src/sim/run/run-record.js";
import { simulate } from "../../../src/sim/run/simulate.js";
import type { Job, NodePlan, Workload } from "../../../src/sim/workload.js";
import { aConfig } from "../../../src/testing/a-config.js";
import { costly, slow } from "../../support/tiers.js";
import { aJob, aWorkload, minutes, promptly } from "./a-workload.js";

const batch = { ...promptly, profile: "batch" } as const;
const none = { quota: 0, userLimit: 0, clusterFull: 0, fragmentation: 0, reserved: 0, other: 0 };

/** A task that runs to its limit. Times are in minutes. */
function task(id: string, gpu: number, at: number, run: number, rest: Partial<Job> = {}): Job {
  const [submitAt, runsForMs] = [minutes(at), minutes(run)];
  return aJob(id, { size: { gpu }, submitAt, runsForMs, runTimeLimitMs: runsForMs, ...rest });
}

const pool = (name: string) => ({ id: name, capacity: { gpu: 2 }, attributes: { pool: name } });
const tags = podTags({ constraints: { nodeSelector: { pool: "x" } } });
const groups = [{ name: "worker", members: 1, size: { gpu: 2 }, runsForMs: minutes(10), tags }];
const inPool = (id: string, at: number): Job => aJob(id, { submitAt: minutes(at), groups });

// The cluster has two nodes with two GPUs each. The expected minutes are those of the last job.
test.each<[string, Workload, Partial<WaitSplit>]>([
  ["no wait", aWorkload([task("a", 1, 0, 10)]), {}],
  [
    "a queue's maximum",
    aWorkload([task("a", 2, 0, 10), task("b", 1, 3, 10)], { config: aConfig("root.a max gpu=2") }),
    { quota: 7 },
  ],
  [
    "a user limit",
    aWorkload([task("a", 2, 0, 10), task("b", 1, 4, 10)], {
      config: aConfig("root.a limit users=ann gpu=2"),
    }),
    { userLimit: 6 },
  ],
  [
    "the quota while the cluster is full too, and then the cluster",
    aWorkload(
      [
        task("a", 1, 0, 10),
        task("b", 1, 0, 30, { queue: "root.b" }),
        task("c", 2, 0, 30, { queue: "root.b" }),
        task("d", 2, 1, 10),
      ],
      { config: aConfig("root.a max gpu=2", "root.b") },
    ),
    { quota: 9, clusterFull: 20 },
  ],
  [
    "one free GPU on each node",
    aWorkload([task("a", 2, 0, 5), task("b", 2, 0, 20), task("c", 2, 1, 30), task("d", 2, 2, 9)], {
      nodes: ["n1", "n2"].map((id) => ({ id, capacity: { gpu: 3 } })),
    }),
    { fragmentation: 18 },
  ],
  [
    "a reservation for a gang, which then fills the cluster",
    aWorkload([
      task("a", 2, 0, 60),
      aJob("gang", { members: 2, size: { gpu: 2 }, submitAt: 1, runTimeLimitMs: minutes(10) }),
      task("c", 1, 30, 120),
    ]),
    { reserved: 30, clusterFull: 10 },
  ],
  [
    "full nodes of its pool beside free ones of another",
    aWorkload([inPool("a", 0), inPool("b", 2)], { nodes: [pool("x"), pool("y")] }),
    { clusterFull: 8 },
  ],
])("%s", (_, workload, expected) => {
  const inMs = Object.entries(expected).map(([cause, count]) => [cause, minutes(count)]);
  const { waitSplit } = simulate(workload, batch).jobs.at(-1) ?? {};
  expect(waitSplit).toEqual({ ...none, ...Object.fromEntries(inMs) });
});

test.each<[string, Job[], NodePlan[] | undefined, number | undefined]>([
  ["a free node", [task("a", 2, 0, 10), task("c", 2, 1, 10)], undefined, undefined],
  [
    "a node that another queue frees",
    [task("a", 2, 0, 10), task("b", 2, 0, 5, { queue: "root.b" }), task("c", 2, 1, 10)],
    undefined,
    minutes(4),
  ],
  [
    "a free node of another pool",
    [inPool("a", 0), inPool("c", 1)],
    [pool("x"), pool("y")],
    minutes(9),
  ],
])(
  "of a wait for the quota beside %s, the time with a full cluster is apart",
  (_, jobs, nodes, both) => {
    const config = aConfig("root.a max gpu=2", "root.b");
    const last = simulate(aWorkload(jobs, { config, ...(nodes && { nodes }) }), batch).jobs.at(-1);
    expect(last?.waitSplit).toEqual({ ...none, quota: minutes(9) });
    expect(last?.quotaAndClusterMs).toBe(both);
    expect(last?.userLimitAndClusterMs).toBeUndefined();
  },
);

test.each([
  ["root.a limit users=ann gpu=2"],
  ["root.a limit groups=lab gpu=2"],
  ["root limit users=ann gpu=2", "root.a"],
])("%s is the sole cause only while the cluster is not full", (...lines) => {
  const [ann, bob] = [{ userGroups: ["lab"] }, { user: "bob" }];
  const jobs = [task("a", 2, 0, 10, ann), task("b", 2, 0, 5, bob), task("c", 2, 1, 10, ann)];
  const last = simulate(aWorkload(jobs, { config: aConfig(...lines) }), batch).jobs.at(-1);
  expect(last?.waitSplit).toEqual({ ...none, quota: minutes(4), userLimit: minutes(5) });
  expect(last?.quotaAndClusterMs).toBe(minutes(4));
  expect(last?.userLimitAndClusterMs).toBe(minutes(4));
});

test("placeholder replacement is other, and a job that never starts has no split", () => {
  const workload = aWorkload([aJob("gang", { members: 2 }), task("huge", 9, 0, 1)]);
  const { jobs } = simulate(workload, { ...promptly, createDelay: { min: 3000, max: 3000 } });
  expect(jobs.map(({ waitSplit }) => waitSplit)).toEqual([{ ...none, other: 3000 }, undefined]);
});

function causeOf(obstacle: Obstacle | undefined, isClusterFull: boolean): keyof WaitSplit {
  switch (obstacle?.kind) {
    case "account-full":
    case "start-gate":
    case "applications-full":
      if (obstacle.at.kind !== "queue") return isClusterFull ? "quota" : "userLimit";
      return obstacle.at.path === "root" ? "clusterFull" : "quota";
    case "no-node":
    case "gang-does-not-pack":
      return "fragmentation";
    case "kept-for-gang":
    case "kept-for-others":
      return "reserved";
    default:
      return "other";
  }
}

const someJob = fc.record({
  queue: fc.constantFrom("root.a", "root.b"),
  user: fc.constantFrom("ann", "bob"),
  members: fc.integer({ min: 1, max: 3 }),
  size: fc.constantFrom({ gpu: 1 }, { gpu: 2 }, { gpu: 3 }),
  submitAt: fc.nat(30).map(minutes),
  runsForMs: fc.integer({ min: 1, max: 90 }).map(minutes),
  runTimeLimitMs: fc.constantFrom(minutes(90), minutes(200)),
});

test("the split equals the pending reasons, summed over time", slow, async () => {
  const config = aConfig("root.a max gpu=9", "root.b limit users=bob gpu=9");
  const nodes = ["n1", "n2", "n3"].map((id) => ({ id, capacity: { gpu: 4 } }));
  const seen = new Set<string>();
  await fc.assert(
    fc.property(fc.array(someJob, { minLength: 6, maxLength: 12 }), (plans) => {
      const jobs = plans.map((plan, index) => aJob(`job-${index}`, plan));
      const expected = jobs.map(() => ({ ...none }));
      const run = simulate(aWorkload(jobs, { config, nodes }), batch, {
        onProgress({ now, nextAt, state, host }) {
          for (const [index, split] of expected.entries()) {
            const obstacle = obstacleFor(state, { applicationID: `job-${index}` }, host);
            if (obstacle === undefined) continue;
            const used = state.partitions[0].queues.get("root").allocated["gpu"] ?? 0;
            const cause = causeOf(
              obstacle,
              used + plans[index].members * plans[index].size.gpu > 12,
            );
            split[cause] += (nextAt ?? now) - now;
            seen.add(cause);
          }
        },
      });
      expect(run.jobs.map(({ waitSplit }) => waitSplit)).toEqual(expected);
    }),
    { seed: 47, numRuns: Number(process.env["RUNS"] ?? 40) },
  );
  expect(seen.size).toBe(5);
});

test("a long backlog is sampled, and keeps its causes and its totals", costly, () => {
  // The quota lets one job run. The first 2,000 are there at once, and the others come later.
  const arrivalOf = (i: number) => Math.max(0, i - 2000) * 3;
  const tasks = Array.from({ length: 2400 }, (_, i) => task(`t${i}`, 2, arrivalOf(i), 1));
  const { jobs } = simulate(aWorkload(tasks, { config: aConfig("root.a max gpu=2") }), batch);
  expect(jobs.map(({ waitSplit }) => waitSplit)).toEqual(
    tasks.map((_, i) => ({ ...none, quota: minutes(i - arrivalOf(i)) })),
  );
});
