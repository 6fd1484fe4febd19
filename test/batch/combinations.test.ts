import { expect, test } from "vitest";
import { explain, renderExplanation } from "../../src/index.js";
import { describeBothForms, expectStart } from "./both-forms.js";
import {
  Cluster,
  guaranteed,
  hour,
  minute,
  nodesOf,
  owner,
  racks,
  second,
  selecting,
} from "./cluster.js";

const retry = true;

describeBothForms("B-14 guarantees of several resource types", (clusterOf) => {
  const nodes = nodesOf(2, { gpu: 8, vcore: 64 });
  const size = { gpu: 8, vcore: 4 };

  test("a CPU guarantee does not protect borrowed GPUs", () => {
    const cluster = clusterOf(nodes, { a: guaranteed(16), b: guaranteed({ vcore: 64 }) });
    cluster.tasks("cpu", "b", 2, { vcore: 4 }, { retry });
    cluster.tasks("borrower", "b", 2, size, { retry });
    cluster.gang("g", "a", [[1, size]], { retry });
    expectStart(cluster, "g", minute);
    expect(cluster.evicted).toEqual(["borrower"]);
  });

  test("a CPU guarantee does not reclaim guaranteed GPUs", () => {
    const cluster = clusterOf(nodes.slice(1), { a: guaranteed(4), b: guaranteed({ vcore: 64 }) });
    cluster.tasks("small", "a", 1, 2, { retry });
    cluster.tasks("large", "a", 1, 6, { retry });
    cluster.gang("g", "b", [[1, size]], { retry });
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
  });

  test("GPUs are taken from the queue that borrows GPUs, not from one that borrows CPUs", () => {
    const team = guaranteed({ gpu: 8, vcore: 8 });
    const cluster = clusterOf(nodes, { a: team, b: team, c: guaranteed(1) });
    cluster.tasks("borrower", "c", 1, size);
    cluster.tasks("owner", "b", 1, size);
    cluster.tasks("cpu", "b", 2, { vcore: 50 });
    cluster.gang("g", "a", [[1, size]]);
    expectStart(cluster, "g", minute);
    expect(cluster.evicted).toEqual(["borrower"]);
  });
});

describeBothForms("preemption combined with other features", (clusterOf) => {
  test.each([{ perCall: 4 }, { perQueueAndMinute: 4 }])(
    "B-12 the fewest victims are chosen if the cheapest exceed %o",
    (evictions) => {
      const cluster = clusterOf(nodesOf(4, 8), owner(16), { evictions });
      cluster.tasks("large", "b", 2, 8);
      cluster.tasks("small", "b", 14, 1);
      cluster.gang("g", "a", [[2, 8]]);
      expectStart(cluster, "g", minute);
      expect(cluster.evicted).toEqual(["large", "large"]);
    },
  );

  test("B-12 a gang is planned again when its nominated node is drained", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(8));
    cluster.tasks("quick", "b", 1, 8, { on: [1] });
    cluster.tasks("slow", "b", 1, 8, { on: [2], stopsAfter: hour });
    cluster.gang("g", "a", [[2, 4]]);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["slow"]);
    cluster.send([{ kind: "node", action: "DRAIN_NODE", nodeID: "n2" }]);
    expectStart(cluster, "g", minute);
  });

  test("B-13 one gang of four is evicted rather than two of three", () => {
    const cluster = clusterOf(nodesOf(10, 8), owner(32));
    for (const [id, count] of Object.entries({ four: 4, first: 3, second: 3 }))
      cluster.gang(id, "b", [[count, 8]]);
    cluster.gang("g", "a", [[4, 8]]);
    expectStart(cluster, "g", minute);
    expect(new Set(cluster.evicted)).toEqual(new Set(["four"]));
  });

  test("B-13 a degraded gang is evicted rather than a working task", () => {
    const cluster = clusterOf(nodesOf(4, 8), owner(16));
    cluster.gang("degraded", "b", [[3, 8]], { retry });
    cluster.tasks("working", "b", 1, 8);
    cluster.loseNode(1);
    cluster.gang("g", "a", [[1, 8]]);
    expectStart(cluster, "g", minute);
    expect(cluster.evicted).toEqual(["degraded", "degraded"]);
  });

  test.each([
    [16, ["borrower guarantee", "low priority"]],
    [15, []],
  ])("B-15 a gang of 16 with a guarantee of %i evicts %j", (guarantee, expected) => {
    const a = { ...guaranteed(guarantee), properties: { "preemption.withinqueue": "enabled" } };
    const cluster = clusterOf(nodesOf(2, 8), { a, b: {} });
    cluster.tasks("low", "a", 1, 8, { retry });
    cluster.tasks("borrower", "b", 1, 8, { retry });
    cluster.gang("g", "a", [[2, 8]], { priority: 5 });
    cluster.wait(hour);
    const evicted = cluster.evictions.map(
      (each) => `${each.applicationID} ${each.preemption.rule}`,
    );
    expect(evicted.sort()).toEqual(expected);
    expect(cluster.running("g")).toBe(expected.length);
  });

  test("B-15 work that is not in the way is not evicted to free the guarantee", () => {
    const a = { ...guaranteed(8), properties: { "preemption.withinqueue": "enabled" } };
    const cluster = clusterOf([{ size: 4 }, { size: 8 }], { a, b: {} });
    cluster.tasks("borrower", "b", 1, 8, { retry });
    cluster.tasks("low", "a", 1, 4, { retry });
    cluster.gang("g", "a", [[1, 8]], { priority: 5 });
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
  });

  test("B-14 a queue reclaims once a node loss leaves it within its guarantee", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(8));
    cluster.tasks("lost", "a", 1, 8, { on: [1] });
    cluster.tasks("borrower", "b", 1, 8);
    cluster.gang("g", "a", [[2, 4]]);
    cluster.wait(2 * minute);
    cluster.loseNode(1);
    expectStart(cluster, "g", minute);
  });

  test("B-14 a queue reclaims once another starts to borrow", () => {
    const cluster = clusterOf([{ size: 8 }, { size: 6 }], { a: guaranteed(8), b: guaranteed(4) });
    cluster.tasks("first", "b", 1, 4, { on: [1] });
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(2 * minute);
    cluster.tasks("second", "b", 1, 6);
    expectStart(cluster, "g", minute);
  });

  test("explain says when the preemption delay ends", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(8));
    cluster.tasks("borrower", "b", 2, 8);
    cluster.gang("within", "a", [[2, 4]]);
    cluster.wait(10 * second);
    cluster.gang("above", "a", [[2, 8]]);
    const why = (applicationID) => renderExplanation(explain(cluster.state, { applicationID }));
    expect(why("within")).toContain("It can preempt in 20s");
    expect(why("above")).not.toContain("preempt");
  });
});

describeBothForms("B-20 a gang whose selector matches too few nodes", (clusterOf) => {
  test("reserves no headroom", () => {
    const cluster = clusterOf(racks(1, 3), { a: { max: { gpu: 16 } } }, { constraints: true });
    cluster.tasks("running", "a", 1, 1);
    cluster.gang("g", "a", [[2, 8, selecting({ rack: "r1" })]]);
    cluster.wait(hour);
    cluster.tasks("t", "a", 1, 4);
    expectStart(cluster, "t", 0);
  });
});

test.each([0, hour])(
  "B-14 an ask preempts although an equal one, %i ms older, matches no node",
  (age) => {
    const cluster = new Cluster(racks(2), owner(16), { constraints: true });
    cluster.tasks("borrower", "b", 2, 8);
    cluster.tasks("t", "a", 1, 8, { tags: selecting({ rack: "none" }) });
    cluster.wait(age);
    cluster.send([cluster.ask(cluster.jobs.get("t"), { size: { gpu: 8 } })]);
    expectStart(cluster, "t", minute);
  },
);
