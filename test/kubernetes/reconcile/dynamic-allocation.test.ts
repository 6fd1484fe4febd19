// The advice on Spark in docs/guides/operators.md, for applications whose executors come and go.
import { describe, expect, test } from "vitest";
import { dice, range } from "../../batch/support/cluster.js";
import { fewerInCI, slow } from "../../support/tiers.js";
import { DynamicSparkCluster, type SparkJob } from "../support/dynamic-spark.js";
import { yunikorn } from "../support/objects.js";

const stage = (tasks: number, minutes: number) => ({ tasks, minutes });
const fixed = (count: number) => ({ initial: count, min: count, max: count });
const from = (min: number, initial = min) => ({ initial, min, max: 4 });
const job = (fields: Partial<SparkJob>): SparkJob => ({
  queue: "etl",
  declaration: "task groups",
  executors: from(1),
  stages: [stage(2, 1), stage(0, 10), stage(2, 1)],
  first: "success",
  ...fields,
});

describe.each(["success", "deletion"] as const)("with an executor's %s reported first", (first) => {
  const teams = ["east.a", "east.b", "west.a", "west.b"];

  /** Two departments of two teams share four nodes. An application arrives every minute. */
  function fullCluster(kinds: Partial<SparkJob>[], maxapplications?: number) {
    const { int, pick } = dice(1);
    const queue = (name: string, vcore: number, more) => ({
      name,
      resources: { guaranteed: { vcore } },
      properties: { "priority.policy": "fence" },
      ...more,
    });
    const queues = ["a", "b"].map((name) => queue(name, 16, { maxapplications }));
    const departments = ["east", "west"].map((name) => queue(name, 32, { queues }));
    const cluster = new DynamicSparkCluster(4, departments);
    const work = () => stage(int(2, 6), int(3, 8));
    for (const i of range(24)) {
      const stages = [work(), stage(0, int(4, 12)), work()];
      cluster.submit(`app${i}`, job({ queue: teams[i % 4], stages, first, ...pick(...kinds) }));
      cluster.run(1);
    }
    return cluster;
  }

  test.each(
    fewerInCI([
      ["task groups", [{}, { executors: fixed(2) }]],
      [
        "minResources",
        [{ declaration: "minResources" }, { declaration: "minResources", executors: fixed(2) }],
      ],
      ["no declaration, under maxapplications", [{ declaration: "none", executors: from(0) }], 4],
      [
        "task groups from zero, under maxapplications",
        [{ executors: from(0) }, { executors: from(0, 2) }, {}],
        4,
      ],
    ]),
  )("every application on a full cluster succeeds: %s", slow, (_, kinds, maxapplications) => {
    const cluster = fullCluster(kinds, maxapplications);
    expect([cluster.finish(), [...cluster.overtaken], cluster.warnings]).toEqual([[], [], []]);
    expect(cluster.evicted.length).toBeGreaterThan(0);
    expect(cluster.applications.filter(({ released }) => released > 0).length).toBeGreaterThan(5);
  });

  test.each([
    ["task groups", 2],
    ["task groups", 0],
    ["minResources", 2],
    ["minResources", 0],
    ["none", 0],
  ] as const)(
    "a driver keeps its position after a pause: %s, %i initial executors",
    slow,
    (declaration, initial) => {
      const cluster = new DynamicSparkCluster(1, [{ name: "etl" }]);
      const app = cluster.submit("app", job({ declaration, executors: from(0, initial), first }));
      cluster.run(1);
      for (const i of range(4))
        cluster.submit(`later${i}`, job({ executors: fixed(3), stages: [stage(3, 30)], first }));
      expect([cluster.finish(), cluster.evicted]).toEqual([[], []]);
      expect(app.endedAt).toBeLessThanOrEqual(45);
    },
  );
});

test.each([
  ["one declared executor each", {}, undefined, 0],
  ["one executor each in minResources", { declaration: "minResources" }, undefined, 0],
  ["maxapplications", { declaration: "none", executors: from(0) }, 4, 0],
  ["neither, which deadlocks", { declaration: "none", executors: from(0) }, undefined, 13],
])("13 drivers arrive together on one node: %s", slow, (_, kind, maxapplications, unfinished) => {
  const cluster = new DynamicSparkCluster(1, [{ name: "etl", maxapplications }]);
  for (const i of range(13)) cluster.submit(`app${i}`, job(kind));
  expect(cluster.finish()).toHaveLength(unfinished);
});

describe("ganger/disruption: gang", () => {
  const hard = { [`${yunikorn}/schedulingPolicyParameters`]: "gangSchedulingStyle=Hard" };
  const shrinking = { executors: from(1, 3), stages: [stage(3, 10), stage(1, 20)] };

  test.each([
    ["an executor in a task group", "task groups", 2],
    ["an executor within minResources", "minResources", 2],
    ["a placeholder", "task groups", 0],
  ] as const)("is not advised when %s is preempted", (_, declaration, minutes) => {
    const owner = { name: "owner", resources: { guaranteed: { vcore: 8 } } };
    const cluster = new DynamicSparkCluster(1, [{ name: "etl" }, owner]);
    cluster.submit("app", job({ ...shrinking, declaration, annotations: hard }));
    cluster.wait(3000).run(minutes);
    cluster.submit("owner", job({ queue: "owner", executors: fixed(1) }));
    expect(cluster.finish()).toEqual([]);
    expect(cluster.evictionMessages).toEqual([expect.not.stringContaining("ganger/disruption")]);
  });

  test("ends an application that releases an idle executor", () => {
    const cluster = new DynamicSparkCluster(1, [{ name: "etl" }]);
    const annotations = { "ganger/disruption": "gang" };
    cluster.submit("app", job({ ...shrinking, first: "deletion", annotations }));
    expect(cluster.finish()).toEqual(["app killed"]);
  });
});
