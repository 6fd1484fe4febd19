import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import {
  Cluster,
  guaranteed,
  hour,
  minute,
  nodesOf,
  range,
  selecting,
} from "../support/cluster.js";

const lasting = (ms, more = {}) => ({ limit: ms, runs: ms, ...more });

/** Keeps the nodes of a cluster busy with overlapping jobs of two hours. */
function stream(cluster: Cluster, options = {}) {
  for (const i of range(24))
    cluster.later(2 * minute + i * hour, () =>
      cluster.tasks(`small${i}`, "a", 1, 4, lasting(2 * hour, options)),
    );
}

test.each([
  ["equal jobs", () => [8, {}]],
  ["jobs of different sizes", (i) => [{ gpu: 8, memory: i + 1 }, {}]],
  ["jobs of different priorities", (i) => [8, { priority: i + 1 }]],
])("a backlog of %s for one GPU model does not starve a gang on another", slow, (_, jobAt) => {
  const nodes = ["new", "old", "old"].flatMap((model) =>
    nodesOf(1, { gpu: 8, memory: 100 }, { model }),
  );
  const cluster = new Cluster(nodes, undefined, { constraints: true });
  cluster.together(() => {
    for (const i of range(100)) {
      const [size, more] = jobAt(i);
      const tags = selecting({ model: "new" });
      cluster.tasks(`sweep${i}`, "a", 1, size, lasting(4 * hour, { tags, ...more }));
    }
  });
  const tags = selecting({ model: "old" });
  stream(cluster, { tags });
  cluster.wait(10 * minute);
  cluster.gang("x", "a", [[2, 8, tags]], lasting(hour));
  cluster.wait(12 * hour);
  expect(cluster.waitOf("x")).toBeLessThanOrEqual(2 * hour);
});

test("the backlog of a user who is at a limit does not starve the gang of another", () => {
  const limits = [
    { description: "", users: ["bob"], groups: [], maxResources: { gpu: 1 }, maxApplications: 0 },
  ];
  const cluster = new Cluster([...nodesOf(2, 8), ...nodesOf(1, 1)], { a: { limits } });
  cluster.gang("first", "a", [[1, 1]], lasting(20 * hour, { user: "bob", on: [3] }));
  for (const i of range(20)) cluster.tasks(`sweep${i}`, "a", 1, 1, lasting(hour, { user: "bob" }));
  stream(cluster);
  cluster.wait(10 * minute);
  cluster.gang("x", "a", [[2, 8]], lasting(hour));
  cluster.wait(12 * hour);
  expect(cluster.waitOf("x")).toBeLessThanOrEqual(2 * hour);
});

test("a job that has just lost a reservation does not keep an equal one from reserving", () => {
  const cluster = new Cluster(nodesOf(1, 8), { a: guaranteed(7), b: {}, c: {} });
  cluster.together(() => {
    cluster.gang("wide", "a", [[2, 4]], { policy: { allowPreemptOther: false } });
    for (const id of ["t", "u"])
      cluster.tasks(id, "a", 1, 4, { policy: { allowPreemptOther: false } });
    for (const id of ["b", "c"]) cluster.gang(id, id, [[1, 4]], { extra: 1, priority: 5 });
  });
  cluster.wait(10 * minute);
  expect(cluster.reservationOf("t") ?? cluster.reservationOf("u")).toBeDefined();
});

test.each([
  ["waits if no job of its queue ends before the holder starts", 9 * hour, 0],
  ["starts if a job of its queue ends by then", 30 * minute, 1],
])("backfill that would take the last application slot %s", (_, runs, running) => {
  const cluster = new Cluster([...nodesOf(2, 8), ...nodesOf(1, 2)], {
    a: { maxApplications: 2 },
    b: {},
  });
  cluster.gang("other", "b", [[1, 8]], lasting(hour, { on: [1] }));
  cluster.gang("own", "a", [[1, 1]], lasting(runs, { on: [3] }));
  cluster.gang("wide", "a", [[2, 8]], lasting(hour));
  cluster.gang("long", "a", [[1, 1]], lasting(9 * hour));
  expect(cluster.running("long")).toBe(running);
  // A new node has the reservation planned again.
  cluster.addNodes([{ size: { vcore: 1 } }]);
  expect(cluster.reservationOf("wide")).toMatchObject({ startAt: hour, isFirm: true });
  cluster.wait(12 * hour);
  expect(cluster.waitOf("wide")).toBe(hour);
});

test("an urgent job that has waited behind an older one of its leaf gets the next reservation", () => {
  const cluster = new Cluster(nodesOf(1, 8), { a: { prioritySort: false }, b: {} });
  cluster.tasks("running", "b", 1, 6, lasting(hour));
  cluster.tasks("holder", "b", 1, 8, lasting(hour, { priority: 9 }));
  cluster.tasks("rival", "b", 1, 8, lasting(hour, { priority: 3 }));
  cluster.tasks("older", "a", 1, 8, lasting(hour));
  cluster.wait(minute);
  cluster.tasks("urgent", "a", 1, 8, lasting(hour, { priority: 5 }));
  const holders = () => [...cluster.jobs.keys()].filter((id) => cluster.reservationOf(id));
  expect(holders()).toEqual(["holder"]);
  cluster.wait(hour);
  expect(holders()).toEqual(["urgent"]);
});
