import { describe, expect, test } from "vitest";
import { estimateStart, outstanding, renderExplanation, whatIf } from "../../../src/index.js";
import { affinity, guaranteed, hour, minute, owner, selecting } from "../support/cluster.js";
import { nodesIn, pairs, TreeCluster } from "../support/tree-cluster.js";

const four = "ax ax ax ax";
const six = `${four} ax ax`;
const inZone = (zone) => ({ tags: selecting({ zone }) });
const [member, whole] = [{ disruption: "member" }, { disruption: "gang" }];
const required = (level) => ({ topology: { required: level } });

describe.each([member, whole])("B-50, B-51 a tree with %j", (mode) => {
  const twoOf = { ...mode, minGroups: 2 };

  test.each([
    ["no node", inZone("b")],
    ["a conflict with itself", { tags: affinity("podAntiAffinity", "p", "zone") }],
    ["too large a member", { size: 9 }],
    ["too few asks", { asks: 1 }],
  ])("starts without a group that has %s", (_, flaw) => {
    const cluster = new TreeCluster(`${four} ax`).tree(
      [...pairs("p", flaw), ...pairs("qr")],
      twoOf,
    );
    expect(cluster.counts()).toEqual([0, 2, 2]);
  });

  test("starts with groups that have an affinity", () => {
    const follower = { tags: affinity("podAffinity", "r", "zone") };
    const groups = [...pairs("p", inZone("b")), ...pairs("qr", follower)];
    expect(new TreeCluster(four).tree(groups, twoOf).counts()).toEqual([0, 2, 2]);
  });

  test("prefers small groups, and starts the others whole", () => {
    const cluster = new TreeCluster(six).tree([{ name: "p", minMember: 3 }, ...pairs("qr")], twoOf);
    expect(cluster.counts()).toEqual([0, 2, 2]);
    cluster.addNodes(nodesIn("ax"));
    expect(cluster.counts()).toEqual([3, 2, 2]);
  });

  test("keeps a later group in the zone of its parent", () => {
    const cluster = new TreeCluster(`${four} ax bx bx`).tree(pairs("pqr"), {
      ...twoOf,
      ...required("zone"),
    });
    expect(cluster.reasonOf("r")).toMatchObject({ kind: "no-domain", fits: 1 });
    cluster.addNodes(nodesIn("ay"));
    expect(cluster.racksOf("r")).toBe("ax ay");
  });

  test("prefers a zone that also holds the optional groups", () => {
    const spec = { ...mode, minGroups: 1, ...required("zone") };
    expect(new TreeCluster("ax ax bx bx bx bx").tree(pairs("pq"), spec).counts("pq")).toEqual([
      2, 2,
    ]);
  });

  test("starts a nested group with its own minimum", () => {
    const inner = { name: "inner", minMember: 0, minGroups: 2 };
    const groups = [{ name: "s", minMember: 1 }, inner, ...pairs("pqr", { parent: "inner" })];
    const cluster = new TreeCluster(four).tree(groups, { ...mode, minGroups: 1 });
    expect(cluster.counts("spqr")).toEqual([1, 0, 0, 0]);
    cluster.addNodes(nodesIn("ax"));
    expect(cluster.counts("spqr")).toEqual([1, 2, 2, 0]);
  });

  test.each([
    [2, [0, 0]],
    [3, [3, 0]],
  ])("makes up a total of 3 with whole groups or surplus members (%i asks)", (asks, counts) => {
    const groups = [...pairs("p", { asks }), ...pairs("q")];
    const cluster = new TreeCluster("ax ax ax").tree(groups, {
      ...mode,
      minGroups: 0,
      minTotalMembers: 3,
    });
    expect(cluster.counts("pq")).toEqual(counts);
  });

  test("restarts a recreated group whole, without its surplus member going first", () => {
    const cluster = new TreeCluster(four).tree(pairs("pq"), { ...mode, minGroups: 2 });
    expect(cluster.add("q").release("q", 2).counts("pq")).toEqual([2, 0]);
    expect(cluster.reasonOf("q").members).toEqual([{ name: "q", minMember: 1 }]);
    expect(cluster.add("q").counts("pq")).toEqual([2, 2]);
  });

  test("counts groups that have succeeded", () => {
    const cluster = new TreeCluster(four).tree([...pairs("pq"), ...pairs("r", inZone("b"))], twoOf);
    cluster.release("q", 2, { succeeded: true }).wait(hour);
    expect([cluster.counts(), cluster.evicted]).toEqual([[2, 0, 0], []]);
  });

  test("repairs its minimum with an optional group, ahead of other work", () => {
    const cluster = new TreeCluster(four, { a: {}, b: {} });
    cluster.tree(pairs("pqr"), twoOf);
    cluster.tasks("rival", "b", 2, 8);
    expect(cluster.release("q", 2).counts()).toEqual([2, 0, 2]);
  });

  test("does not leave the zone in which its failed members are expected", () => {
    const groups = [...pairs("p", inZone("a")), { name: "q", minMember: 3, ...inZone("b") }];
    const cluster = new TreeCluster("ax ax bx bx").tree(groups, {
      ...mode,
      minGroups: 1,
      ...required("zone"),
    });
    cluster.addNodes(nodesIn("bx"));
    cluster.release("p", 2, { replacementExpected: true }).wait(minute);
    expect(cluster.add("p", 2, 8, inZone("a").tags).counts("pq")).toEqual([2, 0]);
  });

  test("starts as placeholders", () => {
    const cluster = new TreeCluster(`${four} ax`).tree(pairs("pqr"), twoOf, { placeholders: true });
    expect(cluster.partition.placeholderCount).toBe(4);
  });

  test("B-52 reserves for a feasible choice, and starts with the first that fits", () => {
    const cluster = new TreeCluster("ax ax bx bx");
    cluster.tasks("inA", "a", 2, 8, { ...inZone("a"), limit: 5 * hour });
    cluster.tasks("inB", "a", 2, 8, { ...inZone("b"), limit: 5 * hour });
    const groups = [
      ...pairs("p", inZone("c")),
      ...pairs("q", inZone("a")),
      ...pairs("r", inZone("b")),
    ];
    cluster.tree(groups, { ...mode, minGroups: 1 });
    expect(cluster.reservationOf("job").nodes.toSorted()).toEqual(["n1", "n2"]);
    cluster.end("inB");
    expect(cluster.counts()).toEqual([0, 0, 2]);
  });

  test("B-52 preempts for the choice that has victims", () => {
    const cluster = new TreeCluster("ax ax bx bx", owner(16));
    cluster.tasks("safe", "b", 2, 8, { ...inZone("a"), policy: { neverPreempt: true } });
    cluster.tasks("borrower", "b", 2, 8, inZone("b"));
    cluster.tree([...pairs("p", inZone("a")), ...pairs("q", inZone("b"))], {
      ...mode,
      minGroups: 1,
    });
    cluster.wait(hour);
    expect([cluster.counts("pq"), cluster.lost("borrower")]).toEqual([[0, 2], 2]);
  });
});

describe("B-53, B-54 disruption", () => {
  const queues = { a: {}, b: guaranteed(48) };
  const preempt = (cluster, count) => {
    cluster.wait(hour);
    cluster.gang("owner", "b", [[count, 8]]);
    cluster.wait(minute);
    return cluster.evictedGroups;
  };

  test.each([
    [1, /^(pp|qq|rr)$/],
    [3, /^ppqqrr$/],
  ])("a whole tree loses an optional group first (%i nodes)", (count, victims) => {
    const cluster = new TreeCluster(six, queues).tree(pairs("pqr"), { minGroups: 2 });
    expect(preempt(cluster, count)).toMatch(victims);
  });

  test("a guarantee that covers the minimum does not protect the optional groups", () => {
    const cluster = new TreeCluster(six, { a: guaranteed(32), b: guaranteed(16) });
    expect(preempt(cluster.tree(pairs("pqr"), { minGroups: 2 }), 2)).toHaveLength(2);
  });

  test("a unit is preempted with its surplus member, and without its sibling", () => {
    const cluster = new TreeCluster(six, queues).tree(pairs("pq", { ...whole, asks: 3 }), member);
    expect(preempt(cluster, 1)).toMatch(/^(ppp|qqq)$/);
  });

  test.each([
    ["an optional group", pairs("pqr"), { minGroups: 2 }, "p"],
    ["a unit", pairs("pqr", whole), member, "p"],
    ["a needed group", pairs("pqr"), { minGroups: 3 }, "pqqrr"],
    ["a group of a member gang", pairs("pqr"), { ...member, minGroups: 3 }, ""],
  ])("after the grace period of %s", (_, groups, spec, released) => {
    const cluster = new TreeCluster(six).tree(groups, spec, { retry: false }).loseNodeOf("p");
    cluster.wait(5 * minute - 1);
    expect(cluster.evictedGroups).toBe("");
    cluster.wait(hour);
    expect(cluster.evictedGroups).toBe(released);
  });

  test("a unit is repaired whole", () => {
    const cluster = new TreeCluster(four).tree([{ name: "p", minMember: 4, ...whole }], member);
    cluster.loseNodeOf("p").loseNodeOf("p").addNodes(nodesIn("ax"));
    cluster.wait(minute);
    expect([cluster.counts("p"), cluster.reasonOf("p").releaseAt]).toEqual([[2], 5 * minute]);
    cluster.addNodes(nodesIn("ax"));
    cluster.wait(hour);
    expect([cluster.counts("p"), cluster.evicted]).toEqual([[4], []]);
  });

  test("a Soft tree starts one by one after its deadline", () => {
    const app = { gangSchedulingStyle: "Soft", startDeadlineMilliSeconds: minute };
    const cluster = new TreeCluster("ax").tree(pairs("pq"), { minGroups: 1 }, { app });
    cluster.wait(hour);
    expect(cluster.running("job")).toBe(1);
  });
});

describe("queries about a tree", () => {
  function waiting() {
    const cluster = new TreeCluster(four);
    cluster.tasks("other", "a", 1, 8);
    return cluster.tree([{ name: "p", minMember: 1, size: 9 }, ...pairs("qr")], { minGroups: 2 });
  }

  test("do not blame a group that it can do without", () => {
    const cluster = waiting();
    expect(cluster.reasonOf("p")).toMatchObject({ kind: "start-gate", wanted: 32 });
    const { remedies } = cluster.explain("job");
    expect(remedies).toContainEqual({
      changes: [{ kind: "end-application", applicationID: "other" }],
      isEnough: true,
    });
    const runtimes = ({ applicationID }) => (applicationID === "other" ? hour : undefined);
    const question = { applicationID: "job" };
    expect(estimateStart(cluster.state, question, { runtimes }, cluster.host).likely).toBe(hour);
    const removal = [{ kind: "removeApplication", applicationID: "other" }];
    expect(whatIf(cluster.state, { requests: removal }, cluster.host).placed).toHaveLength(4);
  });

  test("ask for the nodes of whole groups", () => {
    const cluster = waiting();
    const shapes = [{ name: "gpu", resources: { gpu: 8 } }];
    const { asks, nodes, leftOut } = outstanding(cluster.state, shapes, cluster.host);
    expect([asks.length, nodes[0].count]).toEqual([4, 1]);
    expect(leftOut.map(({ because }) => because.kind)).toEqual(["no-shape"]);
  });

  test.each([
    [{ minGroups: 2 }, '1 member of task group "q"'],
    [{ minGroups: 5 }, "2 subgroups"],
    [{ minGroups: 1, minTotalMembers: 5 }, "3 members not yet"],
  ])("say what %j lacks", (spec, text) => {
    const groups = [...pairs("p"), ...pairs("q", { asks: 1 }), ...pairs("r", { asks: 0 })];
    const cluster = new TreeCluster(six).tree(groups, spec);
    expect(renderExplanation(cluster.explain("job"))).toContain(text);
  });
});
