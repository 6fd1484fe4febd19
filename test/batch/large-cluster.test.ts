// The simulation's clusters are too small for estimates, surveys and shared failures to matter.
import { describe, expect, test } from "vitest";
import { advance } from "../../src/index.js";
import { restore, snapshot } from "../../src/protocol/index.js";
import { slow, testMany } from "../support/tiers.js";
import {
  dice,
  hour,
  minute,
  nodesOf,
  owner,
  racks,
  range,
  second,
  seeds,
  selecting,
} from "./support/cluster.js";
import { fairShare, SharedCluster, tenants } from "./support/shared-cluster.js";

const inRack = { spec: { topology: { required: "rack" } } };
const racksOfFour = (count) => racks(...range(count).map(() => 4));

testMany(seeds(12))("B-31 a reservation has the earliest start: seed %i", (seed) => {
  const { int, pick, oneIn } = dice(seed);
  const cluster = new SharedCluster(racksOfFour(10));
  const running = new Map();
  for (const node of range(40)) {
    for (let free = 8; free > 0;) {
      const task = { node, size: Math.min(free, pick(1, 2, 4, 8)), limit: int(1, 60) * hour };
      const id = `t${node}-${free}`;
      cluster.tasks(id, "a", 1, task.size, { on: [node + 1], limit: task.limit });
      running.set(id, task);
      free -= task.size;
    }
  }
  const [size, isInRack] = [pick(3, 4, 8), oneIn(2)];
  const count = isInRack ? 4 * Math.floor(8 / size) - int(0, 1) : int(12, 30);
  cluster.gang("wide", "a", [[count, size]], isInRack ? inRack : {});
  const fitsAt = (time) => {
    const free = range(40).map(() => 8);
    for (const task of running.values()) if (task.limit > time) free[task.node] -= task.size;
    const domains = isInRack ? range(10).map((i) => free.slice(4 * i, 4 * i + 4)) : [free];
    return domains.some((each) => each.reduce((n, gpu) => n + Math.floor(gpu / size), 0) >= count);
  };
  for (let round = 0; round < 12 && !fitsAt(0); round++) {
    const earliest = range(61).find((i) => fitsAt(i * hour)) * hour;
    expect(cluster.reservationOf("wide").startAt).toBe(earliest);
    cluster.wait(minute);
    const id = pick(...running.keys());
    running.delete(id);
    cluster.end(id);
  }
});

describe("among 640 victims", () => {
  /** 20 racks, whose 80 nodes run tasks of one GPU. They start in the order of the list. */
  function filled(order, optionsOn = () => ({})) {
    const cluster = new SharedCluster(racksOfFour(20), owner(64));
    for (const node of order) {
      for (const i of range(8))
        cluster.tasks(`t${node}-${i}`, "b", 1, 1, { on: [node], ...optionsOn(node, i) });
      cluster.wait(20 * minute);
    }
    return cluster;
  }
  const nodes = range(80).map((i) => i + 1);

  test("B-42 a gang takes the rack that loses the least work", slow, () => {
    const youngest = [49, 50, 51, 52];
    // One node of every other rack is younger still, which must not mislead the search.
    const decoys = nodes.filter((node) => node % 4 === 0 && node !== 52).slice(0, 10);
    const rest = nodes.filter((node) => !youngest.includes(node) && !decoys.includes(node));
    const cluster = filled([...rest, ...youngest, ...decoys]);
    cluster.gang("owner", "a", [[4, 8]], inRack);
    cluster.wait(minute);
    expect(cluster.nodesOf("owner")).toEqual(youngest.map((node) => `n${node}`));
    expect(cluster.evictions).toHaveLength(32);
  });

  test.each([
    ["anywhere", {}],
    ["in one rack", inRack],
  ])("the only two nodes that can be cleared are found %s", slow, (_, options) => {
    const cluster = filled(nodes, (node, i) => ({ policy: { neverPreempt: node > 2 && i === 0 } }));
    cluster.gang("too-large", "a", [[3, 8]], options);
    cluster.gang("owner", "a", [[2, 8]], options);
    cluster.wait(minute);
    expect([cluster.nodesOf("owner"), cluster.evictions.length]).toEqual([["n1", "n2"], 16]);
  });
});

describe("B-13 among ten racks", () => {
  const nodes = range(20).map((i) => ({
    size: 8,
    attributes: { rack: `r${i >> 1}`, kind: i % 2 ? "y" : "x" },
  }));

  test("members that share a node take the one of low priority", () => {
    const cluster = new SharedCluster(nodes, owner(8));
    const fill = (node, priority) =>
      cluster.tasks(`on${node}`, "b", 2, 4, { on: [node, node], priority });
    fill(19, 0);
    cluster.wait(20 * hour);
    for (const i of range(18)) fill(i + 1, 0);
    cluster.wait(5 * hour);
    fill(20, -1);
    cluster.gang("owner", "a", [[2, 4]], inRack);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["on20", "on20"]);
  });

  test("cheap victims on nodes that a selector refuses do not count", () => {
    const cluster = new SharedCluster(nodes, owner(8), { constraints: true });
    const fill = (node) => cluster.tasks(`on${node}`, "b", 1, 8, { on: [node] });
    for (const node of [...range(9).map((i) => 2 * i + 2), 19]) fill(node);
    cluster.wait(10 * hour);
    fill(20);
    cluster.wait(15 * minute);
    for (const i of range(9)) fill(2 * i + 1);
    cluster.gang("owner", "a", [[1, 8, selecting({ kind: "y" })]], inRack);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["on20"]);
  });
});

test("an owner finds the only legal order of victims", () => {
  // Queue b borrows 3 GPUs. It can lose two tasks and then a gang, but nothing after the gang.
  const cluster = new SharedCluster(nodesOf(132, 5), tenants({ a: 10, b: 137, c: 520 }));
  const from = (first, count) => ({ on: range(count).map((i) => first + Math.floor(i / 5)) });
  cluster.tasks("old", "b", 130, 1, from(3, 130));
  cluster.tasks("other", "c", 520, 1, from(29, 520));
  cluster.wait(20 * hour);
  cluster.gang("pair", "b", [[2, 4]], { on: [1, 2] });
  cluster.tasks("small", "b", 2, 1, { on: [1, 2] });
  cluster.wait(20 * minute);
  cluster.gang("owner", "a", [[2, 5]]);
  cluster.wait(minute);
  expect(cluster.nodesOf("owner")).toEqual(["n1", "n2"]);
});

test("a backlog that may preempt nothing is not rewritten, and preempts once it may", () => {
  const cluster = new SharedCluster(nodesOf(3, 8), tenants({ a: 8, b: 8, c: 8 }));
  cluster.tasks("first", "a", 1, 8, { policy: { neverPreempt: true } });
  cluster.tasks("borrower", "b", 3, 5);
  cluster.tasks("backlog", "a", 1, 8);
  cluster.wait(minute);
  const row = () => cluster.partition.applications.get("backlog").asks;
  const before = row();
  for (const i of range(5)) {
    cluster.tasks(`tick${i}`, "c", 1, 1, { runs: 20 * second });
    cluster.wait(minute);
  }
  expect(row()).toBe(before);
  cluster.together(() => {
    cluster.end("first");
    cluster.tasks("daemon", "c", 1, 4, { on: [1], policy: { neverPreempt: true } });
  });
  cluster.wait(minute);
  expect(cluster.running("backlog")).toBe(1);
});

test.each(seeds(2))("a full cluster decides the same without its index: seed %i", slow, (seed) => {
  const { int, pick, oneIn } = dice(seed);
  const queues = tenants(Object.fromEntries(range(8).map((i) => [`q${i}`, pick(0, 24, 40)])));
  const cluster = new SharedCluster(racksOfFour(12), queues, { root: fairShare });
  let submitted = 0;
  const submit = () => {
    const [count, size] = pick([1, 1], [1, 1], [1, 2], [1, 4], [1, 8], [2, 8], [4, 8]);
    const runs = int(5, 90) * minute;
    cluster.gang(`j${submitted++}`, `q${Math.min(int(0, 7), int(0, 7))}`, [[count, size]], {
      runs,
      plain: count === 1,
      ...(oneIn(2) && { limit: 2 * runs }),
      ...(count > 1 && oneIn(2) && inRack),
    });
  };
  cluster.together(() => range(70).forEach(submit));
  cluster.observe = ([state, ...rest], { response, state: next }) => {
    if (!oneIn(16)) return;
    const again = advance(restore(snapshot(state)).state, ...rest);
    expect(again.response).toEqual(response);
    expect(again.state.partitions[0].reservations).toEqual(next.partitions[0].reservations);
  };
  for (let i = 0; i < 80; i++) {
    submit();
    cluster.wait(int(10, 80) * second);
  }
  expect(cluster.evictions.length).toBeGreaterThan(0);
});
