import { describe, expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import {
  clusterOf,
  kai,
  native,
  nodes,
  objectsOf,
  pairs,
  volcano,
} from "../support/group-trees.js";
import {
  annotated,
  boundTo,
  claim,
  foreign,
  inQueue,
  merge,
  mounting,
  pod,
  pods,
  runningOn,
  storageClass,
  volume,
  zone,
} from "../support/objects.js";
import { offline } from "../support/three-nodes.js";
import { runTree } from "../support/tree-run.js";

const [minute, hour] = [60_000, 3_600_000];
const four = "ax1 ax2 ax3 ax4";
const urgent = pod("urgent", inQueue("org.prod"));
const inZone = (name) => ({ spec: { nodeSelector: { [zone]: name } } });
const whole = annotated({ "ganger/disruption": "gang" });
const patched = (objects, name, patch) =>
  objects.map((each) => (name.test(each.metadata.name) ? merge(each, patch) : each));
/** How many pods of the groups p, q and r are bound. */
const counts = (cluster) =>
  [..."pqr"].map((name) => cluster.nodesOf(name).match(/\w+/g)?.length ?? 0);

describe.each(Object.entries({ kai, native, volcano }))("%s subgroups", (_, format) => {
  const twoOfThree = objectsOf(format, { minimum: 2, children: pairs("pqr") });
  const both = objectsOf(format, { children: pairs("pq") });

  test("take the nodes of a deleted sibling that they can stand in for", () => {
    const cluster = clusterOf("ax1 ax2", objectsOf(format, { minimum: 1, children: pairs("pq") }));
    expect(counts(cluster)).toEqual([2, 0, 0]);
    expect(counts(cluster.delete("Pod/p-0", "Pod/p-1").wait(15_000))).toEqual([0, 2, 0]);
  });

  test("start without one whose nodes do not exist, offline too", () => {
    expect(counts(clusterOf(four, patched(twoOfThree, /^p-/, inZone("b"))))).toEqual([0, 2, 2]);
    const children = pairs(["train1", "train2"]);
    const objects = patched(objectsOf(format, { minimum: 1, children }), /^train$/, whole);
    expect(offline(patched(objects, /^train1-/, inZone("c"))).split(" ")).toHaveLength(2);
  });

  test("start without one whose nodes stay busy, as soon as the others fit", () => {
    const others = ["ax1", "bx1", "bx2"].map((name) => pod(name, foreign, runningOn(name)));
    const cluster = clusterOf(`${four} bx1 bx2`, [
      ...others,
      ...patched(twoOfThree, /^p-/, inZone("b")),
    ]);
    expect(counts(cluster.wait(hour))).toEqual([0, 0, 0]);
    expect(counts(cluster.delete("Pod/ax1").wait(5000))).toEqual([0, 2, 2]);
  });

  test("a surplus pod does not start alone when the rest of its subgroup is deleted", () => {
    const cluster = clusterOf(four, [...both, pod("q-2", ...format.member("q"))]);
    expect(counts(cluster.delete("Pod/q-0", "Pod/q-1"))).toEqual([2, 0, 0]);
    expect(counts(cluster.restart())).toEqual([2, 0, 0]);
  });

  test("optional ones are charged to the queue of the oldest pod", () => {
    const children = [..."pqr"].map((name) => ({ name, size: 1, level: zone }));
    const objects = patched(objectsOf(format, { minimum: 1, children }), /^p-0/, inQueue("small"));
    expect(counts(clusterOf(four, objects))).toEqual([1, 0, 0]);
  });

  test("stay pending above the maximum of their queue, although a zone would hold all", () => {
    const objects = objectsOf(format, { level: zone, minimum: 1, children: pairs("pq") });
    const cluster = clusterOf(four, patched(objects, /-/, inQueue("small")));
    expect(cluster.pending("p-0")?.sentence).toContain("root.small");
  });

  test("all wait for the claim of one", () => {
    const cluster = clusterOf(`${four} ax5 ax6`, [
      storageClass("disk"),
      claim("data", "disk"),
      ...patched(twoOfThree, /^p-0/, mounting("data")),
    ]);
    expect(counts(cluster)).toEqual([0, 0, 0]);
    cluster.add(volume("v", "disk", "a")).patch("PersistentVolumeClaim/data", boundTo("v"));
    expect(counts(cluster)).toEqual([2, 2, 2]);
  });

  test("start without one whose volume is out of reach", () => {
    const storage = [claim("data", "disk", boundTo("v")), volume("v", "disk", "b")];
    expect(
      counts(clusterOf(four, [...storage, ...patched(twoOfThree, /^p-0/, mounting("data"))])),
    ).toEqual([0, 2, 2]);
  });

  test("an optional one is not bound while the minimum is denied", () => {
    const cluster = clusterOf(`${four} ax5 ax6`, []);
    cluster.isDenied = (action) => action.kind === "bind" && !action.pod.name.startsWith("r");
    expect(counts(cluster.add(...twoOfThree))).toEqual([0, 0, 0]);
  });

  test.each([
    ["", "bx1 bx2 bx3 bx4"],
    ["b", "ax1 ax2"],
  ])(
    "prefer a zone that also holds the optional ones, unless it is denied: %j",
    (denied, expected) => {
      const cluster = clusterOf("ax1 ax2 bx1 bx2 bx3 bx4", []);
      cluster.isDenied = (action) => action.kind === "bind" && action.nodeName[0] === denied;
      for (const each of objectsOf(format, { level: zone, minimum: 1, children: pairs("pq") }))
        cluster.add(each).wait(100);
      expect(cluster.wait(3000).nodesOf("")).toBe(expected);
    },
  );

  test("a start that is denied for one is evicted", slow, () => {
    const cluster = clusterOf(four, []);
    cluster.isDenied = (action) => action.kind === "bind" && action.pod.name.startsWith("q");
    expect(
      cluster
        .add(...both)
        .wait(6 * minute)
        .evicted.sort(),
    ).toEqual(["p-0", "p-1"]);
  });

  test("follow an edited minimum, and survive the recreation of their group", () => {
    const declare = (minimum) => format.declare({ minimum, children: pairs("pqr") });
    const cluster = clusterOf(`${four} ax5`, [...twoOfThree, ...declare(3)]);
    expect(counts(cluster)).toEqual([0, 0, 0]);
    expect(counts(cluster.add(...declare(2)))).toEqual([2, 2, 0]);
    expect(counts(cluster.add(...declare(3)))).toEqual([2, 2, 0]);
    cluster.delete(`${declare(2)[0].kind}/train`).add(...nodes("ax6"));
    expect(counts(cluster)).toEqual([2, 2, 0]);
    expect([counts(cluster.add(...declare(2)).wait(hour)), cluster.evicted]).toEqual([
      [2, 2, 2],
      [],
    ]);
  });

  describe.each([false, true])("disrupted as a unit, with a restart: %s", (restarts) => {
    const objects = patched(twoOfThree, /^train$/, whole);
    const resume = (cluster) => (restarts ? cluster.restart() : cluster);

    test("lose only an optional one, as a whole, if that suffices", () => {
      const cluster = resume(clusterOf(`${four} ax5 ax6`, objects));
      expect(cluster.add(urgent).wait(minute).evicted.sort().join()).toMatch(/^(.)-0,\1-1$/);
    });

    test("keep running while enough of them are intact", () => {
      const cluster = clusterOf(`${four} ax5 ax6`, objects);
      cluster
        .delete(`Node/${cluster.nodesOf("p-0")}`, "Pod/p-0")
        .add(pod("p-2", ...format.member("p")));
      expect(resume(cluster).wait(6 * minute).evicted).toEqual(["p-1"]);
    });

    test("are not evicted for an optional one after another has succeeded", () => {
      const cluster = clusterOf(four, patched(objects, /^r-/, inZone("b")));
      for (const name of ["q-0", "q-1"])
        cluster.patch(`Pod/${name}`, { status: { phase: "Succeeded" } });
      expect(resume(cluster).wait(hour).evicted).toEqual([]);
    });
  });
});

test("a composite with disruptionMode all is preempted together with its optional children", () => {
  const objects = objectsOf(native, { minimum: 2, children: pairs("pqr") });
  const all = { spec: { disruptionMode: { all: {} } } };
  const cluster = clusterOf(`${four} ax5 ax6`, patched(objects, /^train$/, all));
  expect(cluster.add(urgent).wait(minute).evicted).toHaveLength(6);
});

describe.each([false, true])("children with disruptionMode all, with a restart: %s", (restarts) => {
  const start = () => {
    const objects = objectsOf(native, { children: pairs("pq") });
    const cluster = clusterOf(
      four,
      patched(objects, /^[pq]$/, { spec: { disruptionMode: { all: {} } } }),
    );
    return restarts ? cluster.restart() : cluster;
  };

  test("are preempted one at a time", () => {
    expect(start().add(urgent).wait(minute).evicted.sort().join()).toMatch(/^(.)-0,\1-1$/);
  });

  test("are preempted with their surplus pods, but survive their loss", () => {
    const cluster = start()
      .delete("Pod/q-0", "Pod/q-1")
      .add(...pods("pp", 2, ...native.member("p")));
    cluster.delete(`Node/${cluster.nodesOf("p-0")}`, "Pod/p-0");
    expect(cluster.wait(hour).evicted).toEqual([]);
    expect(cluster.add(urgent).wait(minute).evicted.sort()).toEqual(["p-1", "pp-0", "pp-1"]);
  });

  test("do not take their siblings with them when they lose a node", () => {
    const cluster = start();
    cluster.delete(`Node/${cluster.nodesOf("q-0")}`, "Pod/q-0");
    expect(cluster.wait(hour).evicted).toEqual(["q-1"]);
  });
});

test.each(Object.entries({ kai, native }))(
  "a recreated %s child joins the zone of a later sibling",
  (_, format) => {
    const inner = {
      name: "inner",
      level: zone,
      minimum: 1,
      children: [{ name: "p", size: 1 }, ...pairs("q")],
    };
    const objects = objectsOf(format, { children: [inner, { name: "r", size: 1 }] });
    const cluster = clusterOf(
      four,
      objects.filter(({ metadata }) => !/^q-/.test(metadata.name)),
    );
    cluster.add(...pods("q", 2, ...format.member("q")));
    cluster
      .delete(`Node/${cluster.nodesOf("p")}`, "Pod/p-0")
      .add(...nodes("bx1"), pod("p-1", ...format.member("p")));
    expect(cluster.nodesOf("p")).toBe("");
    expect(cluster.add(...nodes("ay1")).nodesOf("p")).toBe("ay1");
  },
);

test("the pods of an earlier run do not count towards Volcano's minMember", () => {
  const cluster = clusterOf(
    four,
    objectsOf(volcano, { minimum: 0, spec: { minMember: 4 }, children: pairs("pq") }),
  );
  for (const name of ["p-0", "p-1", "q-0", "q-1"])
    cluster.patch(`Pod/${name}`, { status: { phase: "Succeeded" } });
  expect(
    cluster
      .add(...pods("next-p", 2, ...volcano.member("p")))
      .wait(hour)
      .nodesOf("next"),
  ).toBe("");
  expect(cluster.add(...pods("next-q", 2, ...volcano.member("q"))).nodesOf("next")).toBe(four);
});

test("a parent that takes the place of a lost child does not start in part", () => {
  const inner = { name: "inner", minimum: 2, children: pairs("pqr") };
  const children = [inner, { name: "s", size: 1 }, { name: "t", size: 1 }];
  const cluster = clusterOf(
    four,
    patched(objectsOf(kai, { minimum: 2, children }), /^train$/, whole),
  );
  expect(counts(cluster.delete("Pod/s-0"))).toEqual([0, 0, 0]);
  cluster.add(pod("s-1", ...kai.member("s"))).wait(hour);
  expect([cluster.pending("s-1"), cluster.evicted]).toEqual([undefined, []]);
});

test("the smallest child is tried in every zone before a larger one", () => {
  const children = [{ name: "p", size: 1 }, ...pairs("q")];
  const objects = patched(
    objectsOf(kai, { level: zone, minimum: 1, children }),
    /^[pq]-/,
    inQueue("small"),
  );
  expect(counts(clusterOf("ax1 ax2 bx1 bx2", patched(objects, /^p-/, inZone("b"))))).toEqual([
    1, 0, 0,
  ]);
});

test("a nested composite starts whichever of its objects comes last", slow, () => {
  const objects = objectsOf(native, {
    children: [{ name: "inner", children: pairs("p") }, ...pairs("q")],
  });
  for (const last of objects) {
    const cluster = clusterOf(
      four,
      objects.filter((each) => each !== last),
    );
    expect([cluster.nodesOf(""), cluster.add(last).nodesOf("")]).toEqual(["", four]);
  }
});

test.each([
  ["a stuck victim whose unit changes", 20_149, true],
  ["stuck victims that have replacements", 20_484, true],
  ["a new node after an eviction", 40_273, false],
  ["a surplus pod beside succeeded subgroups", 40_592, false],
])("the invariants of a random tree hold with %s", slow, (_, seed, hasStuckVictims) => {
  expect(runTree(seed, { hasStuckVictims }).starts).toBeGreaterThan(0);
});

test(
  "random trees start whole, keep their domains and quota, and lose no pod needlessly",
  slow,
  () => {
    const starts = Array.from({ length: 12 }, (_, seed) => runTree(seed).starts);
    expect(starts.filter((count) => count > 0).length).toBeGreaterThan(7);
  },
);
