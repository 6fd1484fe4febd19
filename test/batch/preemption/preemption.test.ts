import { expect, test } from "vitest";
import { explain, renderExplanation } from "../../../src/index.js";
import { describeBothForms, expectStart } from "../support/both-forms.js";
import {
  Cluster,
  day,
  guaranteed,
  hour,
  inOneRack,
  minute,
  nodesOf,
  owner,
  racks,
  range,
  second,
  selecting,
  stopMs,
} from "../support/cluster.js";

describeBothForms("B-12, B-14 reclaim", (clusterOf) => {
  test("a gang reclaims its guarantee from tasks", () => {
    const cluster = clusterOf(nodesOf(2, 4), owner(4));
    cluster.tasks("borrower", "b", 8, 1);
    cluster.gang("g", "a", [[2, 2]]);
    expectStart(cluster, "g", 5 * minute);
    expect(cluster.evicted.length).toBe(4);
  });

  test("a gang reclaims from a gang", () => {
    const cluster = clusterOf(nodesOf(2, 4), owner(8));
    cluster.gang("borrower", "b", [[2, 4]]);
    cluster.gang("g", "a", [[2, 4]]);
    expectStart(cluster, "g", 5 * minute);
  });

  test("an elastic gang reclaims only its minimum", () => {
    const cluster = clusterOf(nodesOf(1, 4), { a: guaranteed(2), b: guaranteed(2) });
    cluster.tasks("borrower", "b", 4, 1);
    cluster.gang("g", "a", [[2, 1]], { extra: 2 });
    expectStart(cluster, "g", 5 * minute);
    expect(cluster.evicted.length).toBe(2);
  });

  test("a victim may be larger than the guarantee", () => {
    const cluster = clusterOf(nodesOf(1, 8), owner(4));
    cluster.tasks("borrower", "b", 1, 8);
    cluster.tasks("t", "a", 1, 2);
    expectStart(cluster, "t", 5 * minute);
  });

  test("a borrower's node reservations do not stop reclaim", () => {
    const cluster = clusterOf(nodesOf(4, 8), owner(16));
    cluster.tasks("borrower", "b", 12, 3);
    cluster.wait(minute);
    cluster.tasks("t", "a", 1, 3);
    expectStart(cluster, "t", 5 * minute);
  });

  test("no eviction for a gang that still would not fit", () => {
    const cluster = clusterOf(nodesOf(2, 4), owner(8));
    cluster.tasks("borrower", "b", 1, 4);
    cluster.tasks("high", "b", 1, 4, { priority: 9 });
    cluster.gang("g", "a", [[2, 4]]);
    cluster.wait(hour);
    expect(cluster.evicted.length).toBe(0);
  });

  test("no eviction for a gang above its guarantee", () => {
    const cluster = clusterOf(nodesOf(2, 4), { a: guaranteed(4), b: guaranteed(4) });
    cluster.tasks("borrower", "b", 8, 1);
    cluster.gang("g", "a", [[3, 2]]);
    cluster.wait(hour);
    expect(cluster.evicted.length).toBe(0);
  });

  test("no eviction when no single rack can be freed", () => {
    const cluster = clusterOf(racks(2, 2), owner(16), { constraints: true });
    cluster.tasks("high", "b", 2, 8, { on: [1, 3], priority: 9 });
    cluster.tasks("borrower", "b", 2, 8);
    cluster.gang("g", "a", [[2, 8, inOneRack("g")]]);
    cluster.wait(hour);
    expect(cluster.evicted.length).toBe(0);
  });

  test("victims are taken from one rack", () => {
    const cluster = clusterOf(racks(2, 2), owner(16), { constraints: true });
    cluster.tasks("high", "b", 1, 8, { on: [2], priority: 9 });
    cluster.tasks("borrower", "b", 3, 8);
    cluster.gang("g", "a", [[2, 8, inOneRack("g")]]);
    expectStart(cluster, "g", 5 * minute);
    expect(cluster.evicted.length).toBe(2);
  });

  test("freed capacity is the preemptor's, also against a higher priority", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(16));
    cluster.tasks("quick", "b", 1, 8);
    cluster.tasks("slow", "b", 1, 8, { stopsAfter: 5 * minute });
    cluster.gang("g", "a", [[2, 8]]);
    cluster.wait(minute);
    cluster.tasks("late", "b", 1, 8, { priority: 9 });
    expectStart(cluster, "g", 5 * minute);
    expect(cluster.running("late")).toBe(0);
  });

  test("the last application slot is the preemptor's too", () => {
    const cluster = clusterOf(nodesOf(1, 9), {
      a: { ...guaranteed(9), maxApplications: 1 },
      b: {},
    });
    cluster.tasks("borrower", "b", 1, 8);
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(31 * second);
    cluster.tasks("late", "a", 1, 1);
    expectStart(cluster, "g", stopMs);
  });

  test("a gang that loses a nominated node is planned again", () => {
    const cluster = clusterOf(nodesOf(3, 8), owner(16));
    cluster.tasks("borrower", "b", 3, 8, { on: [1, 2, 3] });
    cluster.gang("g", "a", [[2, 8]]);
    cluster.wait(31 * second);
    cluster.loseNode(3);
    expectStart(cluster, "g", stopMs);
    expect(cluster.evicted).toHaveLength(3);
  });

  test("a gang reclaims headroom under a full parent", () => {
    const cluster = clusterOf(nodesOf(4, 8), { p: { max: { gpu: 16 }, queues: owner(8) } });
    cluster.tasks("borrower", "p.b", 4, 4, { retry: true });
    cluster.gang("g", "p.a", [[2, 4]]);
    expectStart(cluster, "g", minute);
    expect(cluster.evicted).toHaveLength(2);
  });

  test("a unit larger than an eviction limit is evicted alone", () => {
    const cluster = clusterOf(nodesOf(4, 8), owner(8), { evictions: { perCall: 2 } });
    cluster.gang("v", "b", [[4, 8]]);
    cluster.tasks("t", "a", 1, 8);
    expectStart(cluster, "t", minute);
    expect(cluster.evicted).toHaveLength(4);
  });

  test("the limit of one queue does not count the evictions of another in the same call", () => {
    const queues = { ...owner(32), c: {} };
    const cluster = clusterOf(nodesOf(4, 8), queues, { evictions: { perQueueAndMinute: 1 } });
    cluster.gang("v", "b", [[2, 8]]);
    cluster.gang("w", "c", [[2, 8]]);
    for (const id of ["s", "t"]) cluster.gang(id, "a", [[2, 8]]);
    cluster.wait(31 * second);
    expect(cluster.evicted.sort()).toEqual(["v", "v", "w", "w"]);
  });
});

describeBothForms("B-13 victim units", (clusterOf) => {
  test("one victim is enough for eight small tasks", () => {
    const cluster = clusterOf(nodesOf(8, 8), owner(32));
    cluster.tasks("borrower", "b", 8, 8);
    cluster.tasks("t", "a", 8, 1);
    expectStart(cluster, "t", 5 * minute);
    expect(cluster.evicted.length).toBe(1);
  });

  test("one gang is evicted, not a member of each", () => {
    const cluster = clusterOf(nodesOf(16, 8), owner(32));
    for (const i of range(4))
      cluster.gang(`v${i}`, "b", [[4, 8]], { on: range(4).map((k) => 4 * k + i + 1) });
    cluster.wait(minute);
    cluster.tasks("t", "a", 4, 8);
    expectStart(cluster, "t", 5 * minute);
    expect(new Set(cluster.evicted).size).toBe(1);
  });

  test("a lone task is evicted before a gang on other nodes", () => {
    const cluster = clusterOf(nodesOf(5, 8), owner(8));
    cluster.gang("v", "b", [[4, 8]], { on: [1, 2, 3, 4] });
    cluster.wait(minute);
    cluster.tasks("lone", "b", 1, 8);
    cluster.tasks("t", "a", 1, 8);
    expectStart(cluster, "t", 5 * minute);
    expect(cluster.evicted.join()).toBe("lone");
  });

  test("preemption leaves no gang below its minimum", () => {
    const cluster = clusterOf(nodesOf(2, 4), owner(4));
    cluster.gang("v", "b", [[2, 4]]);
    cluster.tasks("t", "a", 1, 4);
    expectStart(cluster, "t", 5 * minute);
    expect(cluster.running("v")).toBe(0);
  });

  test("the lowest priority is evicted first", () => {
    const cluster = clusterOf(nodesOf(1, 4), owner(2));
    cluster.tasks("low", "b", 1, 2, { priority: 1 });
    cluster.wait(minute);
    cluster.tasks("middle", "b", 1, 2, { priority: 5 });
    cluster.tasks("t", "a", 1, 2, { priority: 9 });
    expectStart(cluster, "t", 5 * minute);
    expect(cluster.evicted.join()).toBe("low");
  });

  test("the largest borrower gives first", () => {
    const cluster = clusterOf(nodesOf(1, 9), {
      a: guaranteed(3),
      b: guaranteed(2),
      c: guaranteed(2),
    });
    cluster.tasks("large", "b", 6, 1);
    cluster.wait(minute);
    cluster.tasks("small", "c", 3, 1);
    cluster.tasks("t", "a", 1, 1);
    expectStart(cluster, "t", 5 * minute);
    expect(cluster.evicted.join()).toBe("large");
  });

  test("a victim that violates a disruption budget is chosen last", () => {
    const budgetViolations = (victims) =>
      victims.filter(({ applicationID }) => applicationID === "covered").length;
    const cluster = clusterOf(nodesOf(2, 8), owner(8), { host: { budgetViolations } });
    cluster.tasks("other", "b", 1, 8);
    cluster.tasks("covered", "b", 1, 8);
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["other"]);
  });

  test("an originator is chosen last", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(8));
    cluster.tasks("other", "b", 1, 8);
    cluster.tasks("driver", "b", 1, 8, { ask: { originator: true } });
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(minute);
    expect(cluster.evicted).toEqual(["other"]);
  });

  test("required-node preemption evicts a gang whole", () => {
    const cluster = clusterOf(nodesOf(2, 8));
    cluster.gang("v", "a", [[2, 8]]);
    cluster.tasks("daemon", "a", 1, 1, { tags: { "yunikorn.apache.org/requiredNode": "n1" } });
    expectStart(cluster, "daemon", minute);
    expect(cluster.evicted).toEqual(["v", "v"]);
  });

  test("quota preemption evicts a gang whole", () => {
    const queue = { max: { gpu: 32 }, properties: { "quota.preemption.delay": "1m" } };
    const cluster = clusterOf(
      nodesOf(4, 8),
      { a: queue },
      { partition: { preemption: { enabled: true, quotaEnabled: true } } },
    );
    for (const id of ["old", "new"]) cluster.gang(id, "a", [[2, 8]]);
    const config = structuredClone(cluster.config);
    config.partitions[0].root.queues[0].max = { gpu: 24 };
    cluster.send([{ kind: "configure", config }]);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual(["new", "new"]);
  });

  test("B-16 a never-preemptible gang is no victim", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(16));
    cluster.gang("v", "b", [[2, 8]], { policy: { neverPreempt: true } });
    cluster.gang("g", "a", [[2, 8]]);
    cluster.wait(day);
    expect(cluster.running("v")).toBe(2);
  });
});

describeBothForms("B-15 preemption within a queue", (clusterOf) => {
  const queues = { a: { properties: { "preemption.withinqueue": "enabled" } } };

  test.each([
    [queues, 100, 2],
    [queues, 0, 0],
    [{ a: {} }, 100, 0],
  ])("with %j, priority %i evicts %i", (config, priority, count) => {
    const cluster = clusterOf(nodesOf(2, 4), config);
    cluster.gang("v", "a", [[2, 4]]);
    cluster.gang("g", "a", [[2, 4]], { priority });
    cluster.wait(hour);
    expect([cluster.evicted.length, cluster.running("g")]).toEqual([count, count]);
  });

  test("only the surplus member is evicted", () => {
    const cluster = clusterOf(nodesOf(3, 4), queues);
    cluster.gang("v", "a", [[2, 4]], { extra: 1 });
    cluster.gang("g", "a", [[1, 4]], { priority: 100 });
    expectStart(cluster, "g", minute);
    expect(cluster.running("v")).toBe(2);
    expect(cluster.evictions[0].preemption.rule).toBe("priority");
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
    cluster.gang("degraded", "b", [[3, 8]], { retry: true });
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
    cluster.tasks("low", "a", 1, 8, { retry: true });
    cluster.tasks("borrower", "b", 1, 8, { retry: true });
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
    cluster.tasks("borrower", "b", 1, 8, { retry: true });
    cluster.tasks("low", "a", 1, 4, { retry: true });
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
