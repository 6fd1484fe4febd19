import { expect, test } from "vitest";
import { describeBothForms } from "../support/both-forms.js";
import { Cluster, hour, minute, owner, second } from "../support/cluster.js";

/** `B1(r1[2 2])` is block B1 with rack r1, whose two nodes hold two members each. */
function tree(text) {
  let block = "B1";
  return [...text.matchAll(/(\w+)\(|(\w*)\[([^\]]*)\]/g)].flatMap(([, opened, rack, sizes]) => {
    block = opened ?? block;
    return (sizes?.split(" ") ?? []).map((size) => ({
      size: Number(size),
      attributes: rack ? { block, rack } : {},
    }));
  });
}

const levels = { partition: { topologyLevels: ["block", "rack"] } };
const inRack = { spec: { topology: { required: "rack" } } };
const segment = { size: 4, required: "rack" };
const racksOf = (cluster) => cluster.labelsOf("g", "rack").join("").replaceAll("r", "");

describeBothForms("B-40 to B-42 topology", (clusterOf) => {
  test.each([
    ["r1[2 2 2] r2[2 2] r3[2 1]", 4, { required: "rack" }, "2222"],
    ["r1[2 1] r2[2 1]", 4, { required: "rack" }, ""],
    ["B1(r1[2] r2[2]) B2(r3[3] r4[2])", 5, { preferred: "rack" }, "33344"],
    ["B1(r1[2] r2[2]) B2(r3[3] r4[2])", 7, { preferred: "rack" }, "3334411"],
    ["B1(r1[2] r2[2]) B2(r3[3] r4[2])", 7, { required: "block", preferred: "rack" }, ""],
    ["B1(r1[5] r2[4] r3[2] r4[1])", 7, { required: "block", preferred: "rack" }, "1111133"],
    ["B1(r1[3] r2[3] r3[3]) B2(r4[5] r5[4])", 8, { required: "block", segment }, "44445555"],
    ["B1(r1[2]) B2(r1[2]) [4]", 4, { required: "rack" }, ""],
    // One rack beats a tighter block.
    ["B1(r1[2] r2[2]) B2(r3[4] r4[2])", 4, { required: "block", preferred: "rack" }, "3333"],
    // The preferred level is unknown.
    ["r1[2]", 2, { preferred: "nvlink" }, "11"],
  ])("%s, %i members, %j", (nodes, count, topology, expected) => {
    const cluster = clusterOf(tree(nodes), undefined, levels);
    cluster.gang("g", "a", [[count, 1]], { spec: { topology } });
    cluster.wait(hour);
    expect(racksOf(cluster)).toBe(expected);
    expect(cluster.reservationOf("g")).toBeUndefined();
  });

  test("two task groups take a rack each in one block", () => {
    const cluster = clusterOf(tree("B1(r1[4] r2[1] r3[1]) B2(r4[4] r5[2])"), undefined, levels);
    cluster.gang(
      "g",
      "a",
      [4, 2].map((count) => [count, 1, {}, { required: "rack" }]),
      { spec: { topology: { required: "block" } } },
    );
    expect(racksOf(cluster)).toBe("444455");
  });

  const nested = [
    [0, 1, {}, { required: "block" }],
    [2, 1, {}, { required: "rack" }, "g0"],
    [1, 1, {}, undefined, "g0"],
    [2, 1, {}, { required: "rack" }],
  ];

  test.each([
    ["B1(r1[2]) B2(r2[2] r3[1])", "22311"],
    ["B1(r1[2]) B2(r2[2]) B3(r3[1])", ""],
  ])("task groups share the block of their parent in %s", (nodes, expected) => {
    const cluster = clusterOf(tree(nodes), undefined, levels);
    cluster.gang("g", "a", nested);
    expect(racksOf(cluster)).toBe(expected);
  });

  test("preemption respects the request of a parent", () => {
    const cluster = clusterOf(tree("B1(r1[2]) B2(r2[2] r3[1]) B3(r4[1])"), owner(5), levels);
    cluster.tasks("v", "b", 1, 1, { on: [3] });
    cluster.gang("g", "a", nested);
    cluster.wait(minute);
    expect([racksOf(cluster), cluster.evicted]).toEqual(["22311", ["v"]]);
  });

  test.each([
    ["r1[1] r2[2] r3[4]", "333322"],
    ["r1[1] r2[1] r3[5]", ""],
  ])("a partial segment takes one rack in %s", (nodes, expected) => {
    const cluster = clusterOf(tree(nodes), undefined, levels);
    cluster.gang("g", "a", [[6, 1]], {
      spec: { topology: { segment }, allowPartialSegments: true },
    });
    expect(racksOf(cluster)).toBe(expected);
  });

  test("preemption takes the rack with the cheapest victims", () => {
    const cluster = clusterOf(tree("r1[1 1 1 1] r2[1 1 1 1]"), owner(4), levels);
    cluster.tasks("v", "b", 3, 1, { on: [8, 3, 4] });
    cluster.gang("g", "a", [[4, 1]], inRack);
    cluster.wait(minute);
    expect([racksOf(cluster), cluster.evicted]).toEqual(["2222", ["v"]]);
  });

  test.each([
    ["r1[1 1 1 1]", "111"],
    ["r1[1 1 1]", "222"],
  ])("after a node loss in %s it runs in %s", (rack, expected) => {
    const cluster = clusterOf(tree(`${rack} r2[1 1 1]`), undefined, levels);
    cluster.gang("g", "a", [[3, 1]], { ...inRack, on: [1, 2, 3], retry: true });
    cluster.loseNode(1);
    cluster.wait(hour);
    expect(racksOf(cluster)).toBe(expected);
  });

  test("a replacement joins the segment of the lost member", () => {
    const cluster = clusterOf(tree("r1[1 1 1 1 2] r2[4 1]"), undefined, levels);
    cluster.gang("g", "a", [[8, 1]], {
      spec: { topology: { segment } },
      on: [1, 2, 3, 4, 6, 6, 6, 6],
      retry: true,
    });
    cluster.loseNode(2);
    cluster.wait(minute);
    expect(racksOf(cluster)).toBe("11122221");
  });

  test("surplus members stay in the required domain", () => {
    const cluster = clusterOf(tree("r1[1 1 1] r2[1]"), undefined, levels);
    cluster.gang("g", "a", [[2, 1]], { ...inRack, extra: 2 });
    expect(racksOf(cluster)).toBe("111");
  });

  test.each([[[4, 6, 7, 8]], [[6, 7, 8, 4]]])(
    "a reservation holds one rack, with backfill inside it (%j)",
    (on) => {
      const cluster = clusterOf(tree("r1[1 1 1 1] r2[1 1 1 1]"), undefined, levels);
      for (const node of on) {
        cluster.tasks(`busy${node}`, "a", 1, 1, { on: [node] });
        cluster.wait(second);
      }
      cluster.gang("g", "a", [[4, 1]], inRack);
      cluster.wait(hour);
      cluster.tasks("long", "a", 2, 1);
      cluster.tasks("short", "a", 1, 1, { limit: minute });
      expect([cluster.labelsOf("long", "rack"), cluster.labelsOf("short", "rack")]).toEqual([
        ["r2"],
        ["r1"],
      ]);
    },
  );

  test("small jobs are packed, so that whole nodes stay free", () => {
    const cluster = clusterOf(tree("r1[8 8 8 8]"));
    cluster.tasks("small", "a", 4, 1);
    cluster.gang("g", "a", [[3, 8]]);
    expect(cluster.running("g")).toBe(3);
  });
});

test.each([
  [0, "11"],
  [1, "222"],
  [9, "333333"],
])("B-41 the required domain is chosen for %i pending surplus members too", (extra, expected) => {
  const cluster = new Cluster(tree("r1[2] r2[4] r3[6]"), undefined, levels);
  cluster.gang("g", "a", [[2, 1]], { ...inRack, extra });
  expect(racksOf(cluster)).toBe(expected);
});

test.each([
  [[1, 3, 4], "r2"],
  [[3, 4, 1], "r2"],
  [[1, 3], "r1"],
  [[3, 1], "r1"],
])("a gang that already spans racks on nodes %j grows in %s", (on, rack) => {
  const cluster = new Cluster(tree("r1[1 1] r2[1 1 1]"), undefined, levels);
  cluster.gang("g", "a", [[on.length, 1]], { ...inRack, on, extra: 1 });
  expect(cluster.labelsOf("g", "rack").slice(on.length)).toEqual([rack]);
});
