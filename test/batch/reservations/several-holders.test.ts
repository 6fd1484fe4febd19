import { expect, test } from "vitest";
import { Cluster, day, hour, minute, nodesOf, selecting } from "../support/cluster.js";

const lasting = (ms, more = {}) => ({ limit: ms, runs: ms, ...more });
const pools = (counts) =>
  Object.entries(counts).flatMap(([pool, count]) => nodesOf(count, 8, { pool }));

/** `one` holds a node of pool x from minute 30, and `two` any three from minute 60. */
function twoHolders() {
  const cluster = new Cluster(pools({ x: 2, y: 3 }), undefined, { constraints: true });
  cluster.gang("a", "a", [[3, 8]], lasting(hour, { on: [1, 3, 4] }));
  cluster.gang("b", "a", [[1, 8]], lasting(30 * minute, { on: [2] }));
  cluster.gang("one", "a", [[1, 8, selecting({ pool: "x" })]], lasting(10 * hour));
  cluster.gang("two", "a", [[3, 8]], lasting(hour));
  cluster.gang("long1", "a", [[1, 8]], lasting(9 * hour));
  cluster.gang("long2", "a", [[1, 8]], lasting(8 * hour));
  return cluster;
}
const waits = (cluster) =>
  ["one", "two", "long1", "long2"].map((id) => cluster.waitOf(id) / minute);

test("a job is backfilled if a holder can move to a node that another holder could use", () => {
  const cluster = twoHolders();
  cluster.wait(day);
  expect(waits(cluster)).toEqual([30, 60, 0, 120]);
});

test("a node that no holder can use changes no start time", () => {
  const cluster = twoHolders();
  cluster.wait(minute);
  cluster.addNodes([{ size: { vcore: 8 } }]);
  cluster.wait(day);
  expect(waits(cluster)).toEqual([30, 60, 0, 120]);
});

test("an earlier holder takes the node of a later one if it starts sooner there", () => {
  const cluster = new Cluster(pools({ x: 2, y: 2 }), undefined, { constraints: true });
  cluster.gang("a", "a", [[1, 8]], lasting(2 * hour, { on: [1] }));
  cluster.gang("b", "a", [[1, 8]], { limit: 3 * hour, runs: hour, on: [2] });
  cluster.gang("c", "a", [[2, 8]], lasting(3 * hour, { on: [3, 4] }));
  cluster.gang("one", "a", [[1, 8, selecting({ pool: "x" })]], lasting(hour));
  cluster.gang("two", "a", [[3, 8]], lasting(hour));
  expect(cluster.reservationOf("two")).toMatchObject({ startAt: 3 * hour });
  cluster.wait(day);
  expect([cluster.waitOf("one"), cluster.waitOf("two")]).toEqual([hour, 3 * hour]);
});

test("a call without requests changes no start time beside a job that overruns", () => {
  const waitWith = (pollsAt?: number) => {
    const cluster = new Cluster(nodesOf(5, 8));
    cluster.gang("overrun", "a", [[1, 8]], { limit: hour });
    for (const [i, hours] of [4, 5, 5].entries())
      cluster.gang(`timed${i}`, "a", [[1, 8]], lasting(hours * hour));
    cluster.gang("wide", "a", [[3, 8]], lasting(hour));
    cluster.gang("long", "a", [[1, 8]], lasting(20 * hour));
    if (pollsAt) cluster.later(pollsAt, () => cluster.send([]));
    cluster.wait(day);
    return cluster.waitOf("long");
  };
  // Once the overrun is expected to last 256 minutes, `wide` waits for 5h and has a spare node.
  const expected = hour + 128 * minute + 1;
  expect([undefined, 100 * minute, 200 * minute].map(waitWith)).toEqual(Array(3).fill(expected));
});
