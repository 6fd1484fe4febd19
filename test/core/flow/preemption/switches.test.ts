import { describe, expect, test } from "vitest";
import type { HostCallbacks } from "../../../../src/core/contract/host.js";
import { aPlan, type Crowd } from "./a-plan.js";

const two: Crowd = {
  queues: ["root.a", "root.b guaranteed v=8"],
  nodes: ["n1 v=4", "n2 v=4"],
  held: ["a0 root.a n1 v=2", "a1 root.a n1 v=2", "a2 root.a n2 v=4"],
  ask: "root.b v=2",
};

const closed = ["root.a preemption=disabled", "root.b guaranteed v=8"];
const fenced = [
  "root.a",
  "root.p preemption=fence",
  "root.p.b guaranteed v=8",
  "root.b guaranteed v=8 preemption=fence",
];
const ownMax = ["root.a", "root.b guaranteed v=8 max v=1"];
const urgent = ["a0 root.a n1 v=2", "a1 root.a n1 v=2 priority=1", "a2 root.a n2 v=4 priority=1"];

describe("victim candidates", () => {
  const rows: readonly [string, Partial<Crowd>, string][] = [
    ["C-172 the first node by id of those that need as few", {}, "n1: a1"],
    ["C-152 nobody of a leaf that is closed", { queues: closed }, "no-help"],
    ["C-155 nobody beyond a fence", { queues: fenced }, "no-help"],
    ["C-163 nobody where nothing is guaranteed", { queues: ["root.a", "root.b"] }, "guarantee"],
    ["C-156 nobody where its own leaf is full", { queues: ownMax }, "no-help"],
    ["C-161 nobody who is more urgent", { held: urgent }, "n1: a0"],
  ];
  test.each(rows)("%s", (_, change, plan) => {
    expect(aPlan({ ...two, ...change })).toBe(plan);
  });
});

describe("profile options", () => {
  const undercut: Crowd = {
    queues: ["root.a guaranteed v=10", "root.b guaranteed v=10"],
    nodes: ["n1 v=12"],
    held: ["a0 root.a n1 v=4", "a1 root.a n1 v=2", "a2 root.a n1 v=6"],
    ask: "root.b v=2",
  };

  test("C-150 classic: preemption takes no queue below its guarantee", () => {
    expect(aPlan({ ...undercut, profile: "classic" })).toBe("n1: a1");
    expect(aPlan({ ...undercut, ask: "root.b v=4", profile: "classic" })).toBe("no-help");
    expect(aPlan({ ...undercut, ask: "root.b v=4" })).toBe("n1: a2");
  });
});

describe("C-90 host callbacks", () => {
  const free = (names: readonly string[]): HostCallbacks => ({
    predicate: (_, { id, allocated }) =>
      names.includes(id) && allocated["v"] !== 4 ? true : "full",
  });

  test("C-177 a node that it refuses for the ask is not emptied", () => {
    expect(aPlan({ ...two, host: free(["n2"]) })).toBe("n2: a2");
    expect(aPlan({ ...two, host: free([]) })).toBe("no-help");
  });

  test("C-171 a filtered node with free capacity is not tried", () => {
    const host: HostCallbacks = { predicate: (_, { allocated }) => allocated["v"] !== 2 || "no" };
    const crowd = { ...two, nodes: ["n1 v=4"], held: ["a0 root.a n1 v=2"], host };
    expect(aPlan(crowd)).toBe("no-help");
  });

  test("C-170 the host may require more victims", () => {
    const host: HostCallbacks = {
      predicate: (_, { allocated }) => ((allocated["v"] ?? 0) > 0 ? "not alone" : true),
    };
    expect(aPlan({ ...two, nodes: ["n1 v=4"], held: two.held.slice(0, 2), host })).toBe(
      "n1: a1 a0",
    );
  });

  test("C-176 its word about victims counts alone", () => {
    const asked: (readonly [string, readonly string[], number])[] = [];
    const host: HostCallbacks = {
      predicate: () => "never",
      preemptionPredicate: (_, { id }, victims, first) => {
        asked.push([id, victims.map(({ key }) => key), first]);
        return id === "n1" ? first + 1 : null;
      },
    };
    expect(aPlan({ ...two, host })).toBe("n1: a1 a0");
    expect(asked).toEqual([
      ["n1", ["a1", "a0"], 0],
      ["n2", ["a2"], 0],
    ]);
  });
});

test("C-173 C-174 C-175 more victims are preferred to an originator", () => {
  const held = ["s1 root.a n2 v=2", "s2 root.a n2 v=2", "o1 root.a n1 v=4 made"];
  expect(aPlan({ ...two, held, ask: "root.b v=4" })).toBe("n2: s2 s1");
  const onOne = ["s1 root.a n2 v=2 made", "s2 root.a n2 v=2 stays", "o1 root.a n1 v=4 stays"];
  expect(aPlan({ ...two, held: onOne, ask: "root.b v=4" })).toBe("n1: o1");
});

test.each([60, 240])("C-174 on %i nodes as many are compared as on any other number", (count) => {
  const ids = Array.from({ length: count }, (_, i) => `n${i}`);
  let asked = 0;
  const host: HostCallbacks = {
    preemptionPredicate: (_, __, ___, first) => {
      asked += 1;
      return first;
    },
  };
  const held = ids.flatMap((id) => [`x${id} root.a ${id} v=1`, `y${id} root.a ${id} v=1`]);
  aPlan({ ...two, nodes: ids.map((id) => `${id} v=2`), held, ask: "root.b v=2", host });
  expect(asked).toBe(50);
});
