import { expect, test } from "vitest";
import { Scheduler } from "../../src/host/index.js";
import { readScenario, simulate } from "../../src/sim/index.js";
import { aConfig, ManualClock, MemoryStore } from "../../src/testing/index.js";
import { Cluster, hour, minute, nodesOf } from "./support/cluster.js";

test.each([
  [undefined, hour],
  ["classic", Number.POSITIVE_INFINITY],
])("with the profile %s, the second of two placeholder gangs waits %d ms", (profile, waitMs) => {
  const cluster = new Cluster(nodesOf(4, 1), { a: {} }, { profile, placeholders: true });
  for (const id of ["first", "second"]) cluster.gang(id, "a", [[3, 1]], { runs: hour });
  cluster.wait(3 * hour);
  expect(cluster.waitOf("second")).toBe(waitMs);
});

test("in a scenario without a profile, a gang reclaims its guarantee", () => {
  const queues = [
    { name: "lab", submitacl: "*" },
    { name: "prod", submitacl: "*", resources: { guaranteed: { gpu: 2 } } },
  ];
  const scenario = readScenario({
    queues: { partitions: [{ queues }] },
    nodes: [{ name: "n", count: 2, capacity: { gpu: 1 } }],
    defaults: { size: { gpu: 1 } },
    applications: [
      { name: "borrower", members: 2, queue: "root.lab", runTime: "10h" },
      { name: "owner", members: 2, queue: "root.prod", at: "1h", runTime: "1h" },
    ],
  });
  for (const input of [scenario, scenario.workload])
    expect(simulate(input).jobs[1].startedAt).toBeLessThan(65 * minute);
});

test.each([
  [{}, "batch"],
  [{ profile: "classic" }, "classic"],
])("a store that was created with %j stays in %s", (start, name) => {
  const [config, store] = [aConfig(), new MemoryStore()];
  const open = (more) => new Scheduler({ config, ...more }, { clock: new ManualClock(), store });
  open(start).stop();
  expect(open({}).state.profile.name).toBe(name);
});
