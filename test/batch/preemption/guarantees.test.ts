import { describe, expect, test } from "vitest";
import { describeBothForms, expectStart } from "../support/both-forms.js";
import {
  day,
  guaranteed,
  hour,
  minute,
  nodesOf,
  onEach,
  owner,
  range,
  second,
} from "../support/cluster.js";
import {
  consolidation,
  fairShare,
  fence,
  newer,
  SharedCluster,
  tenants,
} from "../support/shared-cluster.js";

const halves = (properties?) =>
  new SharedCluster(nodesOf(2, 8), tenants({ a: 8, b: 8 }, properties), { root: properties });

test("an owner reclaims a whole node from small tasks", () => {
  const cluster = halves();
  cluster.tasks("sweep", "a", 16, 1);
  cluster.wait(hour);
  cluster.tasks("owner", "b", 1, 8);
  cluster.wait(2 * minute);
  expect([cluster.running("owner"), cluster.lost("sweep")]).toEqual([1, 8]);
});

test.each([
  [fence, 1],
  [{}, 0],
])("against a higher priority, with %j, %i owners start", (properties, count) => {
  const cluster = halves(properties);
  cluster.tasks("urgent", "a", 60, 8, { priority: 1 });
  cluster.wait(hour);
  cluster.tasks("owner", "b", 1, 1);
  cluster.wait(2 * minute);
  expect(cluster.running("owner")).toBe(count);
});

test.each([{}, fairShare, newer, consolidation("always")])(
  "guaranteed work never stops for a borrower, with %j",
  (properties) => {
    const cluster = halves(properties);
    cluster.tasks("owner", "a", 1, 1);
    cluster.gang("borrower", "b", [[2, 8]]);
    cluster.wait(2 * day);
    expect(cluster.evicted).toEqual([]);
  },
);

test.each([
  ["a", "b", false],
  ["b", "a", false],
  ["a", "b", true],
])(
  "an owner in %s starts before a borrower in %s (neverPreempt: %s)",
  (own, other, neverPreempt) => {
    const cluster = halves();
    cluster.together(() => {
      cluster.gang("owner", own, [[1, 8]]);
      cluster.gang("borrower", other, [[2, 8]], { policy: { neverPreempt } });
    });
    cluster.wait(hour);
    expect([cluster.waitOf("owner"), cluster.evicted]).toEqual([0, []]);
  },
);

test.each([
  ["guests", 8],
  ["department.b", 0],
])("with its department's guarantee, a team takes from %s %i GPUs", (queue, lost) => {
  const cluster = new SharedCluster(nodesOf(2, 8), {
    department: { ...guaranteed(16), queues: owner(2) },
    guests: {},
  });
  cluster.tasks("sweep", queue, 16, 1);
  cluster.tasks("team", "department.a", 1, 8);
  cluster.wait(hour);
  expect([8 * cluster.running("team"), cluster.lost("sweep")]).toEqual([lost, lost]);
});

test.each([1, 8])(
  "a job of %i gets the idle node that its queue's borrowing gang has reserved",
  (size) => {
    const cluster = new SharedCluster(nodesOf(3, 8), tenants({ a: 8, b: 16 }));
    cluster.tasks("long", "a", 2, 8);
    cluster.gang("large", "b", [[3, 8]]);
    cluster.wait(hour);
    cluster.tasks("small", "b", 1, size);
    cluster.wait(minute);
    expect([cluster.running("small"), cluster.evicted]).toEqual([1, []]);
  },
);

test("nothing is started and evicted at the same instant", () => {
  const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 8, b: 16, c: 8, d: 8 }));
  const startedAt = new Map();
  const runTimes = [];
  cluster.observe = (_, { response }) => {
    for (const { kind, allocationKey, releases = [] } of response.effects) {
      if (kind === "newAllocation") startedAt.set(allocationKey, cluster.now);
      for (const each of releases)
        if (each.preemption) runTimes.push(cluster.now - startedAt.get(each.allocationKey));
    }
  };
  const submit = (at, queue, group, options?) =>
    cluster.later(at * minute, () =>
      cluster.gang(`at${at}`, queue, [group], { stopsAfter: 30 * second, ...options }),
    );
  submit(5, "a", [2, 8]);
  submit(10, "a", [3, 1]);
  submit(25, "c", [2, 4], { extra: 2 });
  submit(50, "b", [1, 8], { runs: 10 * minute });
  submit(60, "b", [2, 8], { extra: 2 });
  cluster.wait(2 * hour);
  expect(runTimes).not.toEqual([]);
  expect(runTimes).not.toContain(0);
});

describe("preemption.withinqueue: newer", () => {
  test.each([
    [1, 8],
    [2, 4],
  ])("starts %i × %i although later small jobs keep using the guarantee", (count, size) => {
    const cluster = halves(newer);
    cluster.tasks("borrower", "b", 2, 7);
    for (const i of range(12))
      cluster.later((i + 1) * hour, () =>
        cluster.tasks(`small${i}`, "a", 1, 1, { runs: 90 * minute }),
      );
    cluster.wait(250 * minute);
    cluster.gang("large", "a", [[count, size]], { runs: hour });
    cluster.wait(day);
    expect(cluster.waitOf("large")).toBeLessThan(4 * hour);
    expect(cluster.evicted.length).toBeLessThan(5);
  });

  test("spares older jobs", () => {
    const cluster = halves(newer);
    cluster.tasks("borrower", "b", 2, 7);
    cluster.tasks("small", "a", 1, 1);
    cluster.tasks("large", "a", 1, 8);
    cluster.wait(day);
    expect(cluster.evicted).toEqual([]);
  });
});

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

test.each([
  ["a move", 2, tenants({ a: 8, b: 8 }), "a", "consolidation"],
  [
    "a department's guarantee",
    7,
    { d: { ...guaranteed(8), queues: tenants({ a: 2 }) }, b: guaranteed(8) },
    "d.a",
    "guarantee",
  ],
])("newer combines with %s", (_, size, queues, leaf, rule) => {
  const cluster = new SharedCluster(nodesOf(2, 8), queues, {
    root: { ...newer, ...consolidation("guaranteed") },
  });
  cluster.tasks("other", "b", 2, size, onEach(2));
  cluster.tasks("large", leaf, 1, 8);
  cluster.tasks("later", leaf, 1, 1);
  cluster.wait(62 * minute);
  expect([cluster.running("large"), ...cluster.rules]).toEqual([1, "priority", rule]);
});
