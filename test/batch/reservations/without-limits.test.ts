import { expect, test } from "vitest";
import { explain, renderExplanation } from "../../../src/index.js";
import { slow } from "../../support/tiers.js";
import { describeBothForms } from "../support/both-forms.js";
import { Cluster, day, hour, minute, nodesOf, range } from "../support/cluster.js";

const teams = { a: {}, b: {}, c: {} };
const service = { app: { tags: { "ganger/service": "true" } } };
const anonymous = (namespace) => ({ user: "nobody", app: { tags: { namespace } } });
const predictionOf = (cluster, id) =>
  cluster.partition.applications.get(id).submission.predictedRunTimeMs;
const why = (cluster, applicationID) =>
  renderExplanation(explain(cluster.state, { applicationID }));

/** The wait of a gang for half of the nodes, among jobs of 4 to 8 hours that would fill them all. */
function waitAmongStream(submit, days) {
  const cluster = new Cluster(nodesOf(8, 8), teams);
  for (const i of range(128 * days)) {
    if (i === 128) cluster.gang("g", "b", [[4, 8]], { runs: hour, user: "bob" });
    submit(cluster, `small${i}`, { runs: (240 + ((i * 97) % 240)) * minute });
    cluster.wait(day / 128);
  }
  return cluster.waitOf("g");
}

test("B-31 a gang starts within a day among jobs that outlast their predictions", slow, () => {
  expect(waitAmongStream((cluster, id, job) => cluster.tasks(id, "a", 1, 2, job), 2)).toBeLessThan(
    day,
  );
});

test(
  "B-31 predictions that are always far too short postpone a gang for three jobs at most",
  slow,
  () => {
    const submit = (cluster, id, job) => {
      for (const i of range(2)) {
        cluster.tasks(`${id}-brief${i}`, "a", 1, 1, { on: [1] });
        cluster.end(`${id}-brief${i}`);
      }
      cluster.tasks(id, "a", 1, 2, job);
      expect(predictionOf(cluster, id)).toBe(1);
    };
    expect(waitAmongStream(submit, 3)).toBeLessThan(day + 10 * minute);
  },
);

test("B-31 a holder of many hours still backfills jobs that are predicted to be brief", () => {
  const cluster = new Cluster(nodesOf(2, 8), teams);
  cluster.tasks("long", "c", 1, 8, { runs: 20 * hour, user: "cy" });
  for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, 1, { runs: hour });
  cluster.gang("g", "b", [[2, 8]]);
  cluster.wait(13 * hour);
  cluster.tasks("third", "a", 1, 1, { runs: 3 * hour });
  cluster.wait(day);
  expect([cluster.waitOf("third"), cluster.waitOf("g")]).toEqual([0, 20 * hour]);
});

test("a holder is planned again when its prediction passes, although an older one stretches it", () => {
  const cluster = new Cluster([...nodesOf(2, 8), ...nodesOf(2, { cpu: 8 })], teams);
  cluster.tasks("earlier", "c", 1, 8, { user: "cy", runs: 2 * hour });
  for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, { cpu: 8 }, { runs: hour });
  cluster.gang("older", "b", [[2, 8]], { user: "bob" });
  cluster.later(90 * minute, () => cluster.tasks("backfilled", "a", 1, 8));
  cluster.wait(13 * hour);
  cluster.tasks("overruns", "a", 1, { cpu: 8 });
  cluster.wait(20 * minute);
  cluster.tasks("ends-last", "a", 1, { cpu: 8 });
  cluster.gang("younger", "b", [[2, { cpu: 8 }]], { user: "bob" });
  cluster.wait(30 * minute);
  expect(cluster.partition.reservations.map(({ safetyFactor = 1 }) => safetyFactor)).toEqual([
    4, 1,
  ]);
  expect(cluster.reservationOf("younger").startAt).toBe(14 * hour + 20 * minute);
  cluster.wait(11 * minute);
  expect(cluster.reservationOf("younger").startAt).toBe(13 * hour + day);
});

test("jobs without a user predict only those of their namespace, and services none", () => {
  const cluster = new Cluster(nodesOf(2, 8));
  const inOps = { user: "ann", app: { tags: { namespace: "ops" } } };
  for (const i of range(2)) {
    cluster.tasks(`cron${i}`, "a", 1, 1, { runs: minute, ...anonymous("ops") });
    cluster.tasks(`named${i}`, "a", 1, 1, { runs: hour, ...inOps });
    cluster.tasks(`replica${i}`, "a", 1, 1, { runs: 2 * hour, user: "ann", ...service });
  }
  cluster.wait(3 * hour);
  const next = [anonymous("ops"), anonymous("lab"), { user: "ann" }, { user: "ann", ...service }];
  for (const [i, options] of next.entries()) cluster.tasks(`next${i}`, "a", 1, 1, options);
  expect(range(4).map((i) => predictionOf(cluster, `next${i}`))).toEqual([
    minute,
    undefined,
    hour,
    undefined,
  ]);
});

describeBothForms("B-24 services", (clusterOf) => {
  test.each([
    ["nodes", 4, {}],
    ["quota", 2, { max: { gpu: 16 } }],
  ])("a gang that needs a service's %s holds nothing back, and is told why", (_, count, a) => {
    const cluster = clusterOf(nodesOf(4, 8), { a });
    cluster.tasks("model0", "a", 1, 4, service);
    cluster.gang("g", "a", [[count, 8]]);
    for (const i of range(20)) {
      cluster.wait(18 * hour);
      cluster.tasks(`model${i + 1}`, "a", 1, 4, service);
      cluster.end(`model${i}`);
      cluster.tasks(`job${i}`, "a", 1, 8, { runs: 3 * hour });
      expect([cluster.waitOf(`model${i + 1}`), cluster.waitOf(`job${i}`)]).toEqual([0, 0]);
    }
    expect(why(cluster, "g")).toMatch(/a service is in its way: .*model20/);
    cluster.end("model20");
    cluster.wait(3 * hour);
    expect(cluster.running("g")).toBe(count);
  });

  test("a new service does not pass a gang that can start, and is advised no limit", () => {
    const cluster = clusterOf(nodesOf(2, 8));
    cluster.tasks("long", "a", 1, 8, { limit: 2 * day, runs: 2 * day });
    cluster.gang("g", "a", [[2, 8]], { runs: hour });
    cluster.tasks("model", "a", 1, 1, service);
    cluster.tasks("job", "a", 1, 1, { limit: 3 * day });
    expect(["model", "job"].map((id) => why(cluster, id).includes("run-time limit"))).toEqual([
      false,
      true,
    ]);
    cluster.wait(3 * day);
    expect(cluster.waitOf("g")).toBe(2 * day);
  });

  test("a service that fits beside the gang is not blamed", () => {
    const cluster = clusterOf(nodesOf(2, { gpu: 8, vcore: 8 }));
    cluster.tasks("dns", "a", 1, { vcore: 1 }, service);
    cluster.tasks("old", "a", 1, 8);
    cluster.wait(2 * day);
    cluster.gang("g", "a", [[2, { gpu: 8, vcore: 4 }]]);
    cluster.wait(hour);
    expect(why(cluster, "g")).toMatch(/no end is expected for .*old/);
  });

  test("a service with a limit is waited for", () => {
    const cluster = clusterOf(nodesOf(2, 8));
    cluster.tasks("demo", "a", 1, 1, { ...service, limit: hour });
    cluster.gang("g", "a", [[2, 8]]);
    expect(cluster.reservationOf("g")).toMatchObject({ startAt: hour, isFirm: true });
  });
});

describeBothForms("B-24 a reservation without progress", (clusterOf) => {
  test.each([
    ["node", teams, 4, ["b"]],
    ["node, as does a gang of another queue", teams, 4, ["b", "c"]],
    ["quota", { a: { max: { gpu: 16 } } }, 2, ["a"]],
  ])("pauses for the tasks of a head if it needs that head's %s", (_, queues, count, gangs) => {
    const cluster = clusterOf(nodesOf(4, 8), queues);
    cluster.tasks("head", "a", 1, 1);
    for (const queue of gangs) cluster.gang(queue, queue, [[count, 8]], { runs: hour });
    for (const i of range(20))
      cluster.later(i * 10 * minute, () =>
        cluster.tasks(`cron${i}`, "a", 1, 1, { user: "ops", limit: minute, runs: minute }),
      );
    cluster.wait(20 * minute);
    cluster.tasks("step", "a", 4, 1, { runs: hour });
    cluster.wait(5 * hour);
    expect(cluster.waitOf("step")).toBeLessThan(3 * hour);
    expect(why(cluster, gangs[0])).toContain("the work in its way did not end");
    cluster.end("head");
    expect(cluster.running(gangs[0])).toBe(count);
  });

  test.each([
    ["a large job", 2, [[8, 20]]],
    ["small jobs that keep ending", 2, range(8).map((i) => [1, 2.5 * (i + 1)])],
    [
      "a small job, if another node would do",
      1,
      [
        [1, 20],
        [8, 23],
      ],
    ],
  ])("does not pause behind %s", (_, count, running) => {
    const cluster = clusterOf(nodesOf(2, 8), teams);
    for (const [i, [gpu, hours]] of running.entries()) {
      cluster.tasks(`long${i}`, "a", 1, gpu, { runs: hours * hour, on: [count === 1 ? i + 1 : 1] });
      cluster.wait(1);
    }
    cluster.gang("g", "b", [[count, 8]]);
    cluster.wait(hour);
    cluster.tasks("later", "a", 1, 1, { user: "cy" });
    cluster.wait(day);
    expect(cluster.waitOf("g")).toBeLessThanOrEqual(20 * hour);
  });

  test("does not pause behind long jobs if it holds only quota", () => {
    const cluster = clusterOf(nodesOf(6, 8), { a: { max: { gpu: 24 } } });
    cluster.tasks("first", "a", 1, 8, { runs: 30 * hour });
    cluster.later(5 * hour, () => cluster.tasks("second", "a", 1, 8, { runs: 40 * hour }));
    cluster.later(32 * hour, () => cluster.tasks("third", "a", 1, 8, { runs: 200 * hour }));
    cluster.wait(hour);
    cluster.gang("g", "a", [[3, 8]], { runs: hour });
    cluster.wait(20 * day);
    expect(cluster.waitOf("g")).toBeLessThanOrEqual(64 * hour);
  });

  test("does not pause behind a small job whose owner has nothing waiting", () => {
    const cluster = clusterOf(nodesOf(2, 8), teams);
    cluster.tasks("small", "a", 1, 1, { runs: 20 * hour });
    cluster.gang("g", "b", [[2, 8]]);
    cluster.wait(hour);
    cluster.tasks("model", "c", 1, 1, { user: "cy", ...service });
    cluster.wait(day);
    expect(cluster.waitOf("g")).toBe(20 * hour);
  });

  test("pauses gangs of two shapes for a head without GPUs, whose tasks are another user's", () => {
    const cluster = clusterOf(nodesOf(2, { gpu: 8, vcore: 64, memory: 64 }), { ...teams, d: {} });
    cluster.tasks("head", "a", 1, { vcore: 1, memory: 1 }, { user: "flow" });
    cluster.gang("cores", "b", [[2, { gpu: 5, vcore: 64, memory: 8 }]]);
    cluster.gang("memory", "c", [[2, { gpu: 5, vcore: 8, memory: 64 }]]);
    cluster.wait(hour);
    cluster.tasks("step", "d", 1, { vcore: 1, memory: 1 });
    cluster.wait(3 * hour);
    expect(cluster.running("step")).toBe(1);
  });

  test("stops pausing in the end, so small jobs of ten days starve no gang", () => {
    const cluster = clusterOf(nodesOf(2, 8), teams);
    for (const i of range(20))
      cluster.later(5 * i * day, () => cluster.tasks(`long${i}`, "a", 1, 1, { runs: 10 * day }));
    cluster.wait(7 * day);
    cluster.gang("g", "b", [[2, 8]], { runs: hour });
    cluster.wait(80 * day);
    expect(cluster.waitOf("g")).toBeLessThan(50 * day);
  });

  test("does not pause while the small job in its way is predicted to run on", () => {
    const cluster = clusterOf(nodesOf(2, 8), teams);
    for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, 1, { runs: 8 * hour });
    cluster.wait(9 * hour);
    cluster.tasks("third", "a", 1, 1, { runs: 8 * hour });
    cluster.gang("g", "b", [[2, 8]]);
    cluster.wait(hour);
    cluster.tasks("later", "a", 1, 1, { user: "cy" });
    cluster.wait(day);
    expect(cluster.waitOf("g")).toBe(8 * hour);
  });
});

test.each([
  ["two finished runs predict a short job", { succeeded: true }, "", 1],
  ["two crashed attempts predict nothing", { replacementExpected: true }, "key", 0],
  ["nor do two crashes of a whole application", { replacementExpected: true }, "", 0],
])("B-31 %s", (_, outcome, byKey, backfilled) => {
  const cluster = new Cluster(nodesOf(3, 8), { a: {}, b: {} });
  cluster.tasks("brief", "a", 1, 8);
  const job = cluster.jobs.get("brief");
  for (const i of range(2)) {
    cluster.wait(minute);
    job.live.clear();
    const named = { applicationID: "brief", allocationKey: byKey && `brief-${i}` };
    cluster.send([
      { kind: "releaseAllocation", terminationType: "STOPPED_BY_RM", ...named, ...outcome },
    ]);
    cluster.send([cluster.ask(job, job.members[0])]);
  }
  cluster.tasks("due", "b", 1, 8, { limit: hour, user: "bob" });
  cluster.gang("gang", "b", [[2, 8]], { user: "bob" });
  cluster.wait(15 * minute);
  cluster.tasks("unknown", "a", 1, 8);
  expect(cluster.running("unknown")).toBe(backfilled);
});
