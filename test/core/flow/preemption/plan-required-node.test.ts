import { expect, test } from "vitest";
import type { PlacedAllocation } from "../../../../src/core/contract/input.js";
import { planOnNode } from "../../../../src/core/flow/preemption/yunikorn/required-node.js";
import type { MemberEntry } from "../../../../src/core/index/entries.js";
import { newMember } from "../../../../src/core/index/new-entries.js";
import { claiming, markReleased, moveMember } from "../../../../src/core/ledger/bookkeeping.js";
import { buildIndex } from "../../../../src/core/ledger/build-index.js";
import type { PreemptionPolicy } from "../../../../src/core/model/application/ask.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  resources,
} from "../../../../src/testing/index.js";
import { World } from "../queue/world.js";

const offered: PreemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: false };
const kept: PreemptionPolicy = { allowPreemptSelf: false, allowPreemptOther: false };

/** One that stands on the node; it offers itself unless the details say otherwise. */
function placed(key: string, size: string, more: Partial<PlacedAllocation> = {}) {
  return anAllocation("x", key, size, "n1", { preemptionPolicy: offered, ...more });
}

const createdAt = (second: number) => ({ allocationTags: { creationTime: `${second}` } });
const onlyHere = { allocationTags: { "yunikorn.apache.org/requiredNode": "n1" } };

/** A node, those who stand there, and whoever may want to run nowhere else. */
function nodeWith(capacity: string, members: readonly PlacedAllocation[]) {
  const world = new World(aConfig("root.a"), "modern");
  world.at(100_000, aNode("n1", capacity), anApplication("x"), ...members);
  const { names, partitions } = buildIndex(world.state);
  const [partition] = partitions;
  const node = partition?.nodes.get("n1");
  const app = partition?.applications.get("x");
  if (node === undefined || app === undefined) throw new Error("there is a node and who is on it");
  const ask = (key: string, size: string, priority = 0): MemberEntry => {
    const shape = { ...shapeOf(app.members.values()), key, priority, requiredNode: "n1" };
    return newMember(app, shape, names.sizeOf(resources(size)));
  };
  const member = (key: string) => {
    const known = app.members.get(key);
    if (known === undefined) throw new Error(`there is no ${key}`);
    return known;
  };
  return { node, ask, member };
}

function shapeOf(members: Iterable<MemberEntry>) {
  const [any] = members;
  if (any === undefined) throw new Error("somebody stands there");
  return any.shape;
}

const example = [
  placed("r1", "v=2"),
  placed("r2", "v=1", { priority: -5 }),
  placed("r3", "v=5", { priority: -10, preemptionPolicy: kept }),
  placed("o1", "v=1", { priority: -10, originator: true }),
  placed("hp", "v=3", { priority: 5 }),
];

const cases: readonly (readonly [
  title: string,
  capacity: string,
  members: readonly PlacedAllocation[],
  ask: readonly [size: string, priority?: number],
  victims: string | undefined,
])[] = [
  ["C-194 what is free already counts", "v=13", example, ["v=4"], "r1 r2"],
  ["C-194 without anything free it takes more", "v=12", example, ["v=4"], "r3"],
  ["C-194 an ask that fits takes nobody", "v=16", example, ["v=4"], ""],
  ["C-194 nobody goes where all are not enough", "v=13", example, ["v=11"], undefined],
  ["C-193 the one that made the others goes last", "v=13", example, ["v=10"], "o1 r1 r2 r3"],
  [
    "C-192 a higher priority is no victim",
    "v=3",
    [placed("hp", "v=3", { priority: 5 })],
    ["v=1", 4],
    undefined,
  ],
  [
    "C-192 an equal priority is one",
    "v=3",
    [placed("hp", "v=3", { priority: 5 })],
    ["v=1", 5],
    "hp",
  ],
  [
    "C-192 who can run nowhere else stays",
    "v=3",
    [placed("d", "v=3", onlyHere)],
    ["v=1"],
    undefined,
  ],
  [
    "C-192 who has nothing of what is wanted stays",
    "v=2 m=2",
    [placed("m", "m=2"), placed("v", "v=2")],
    ["v=1"],
    "v",
  ],
  [
    "C-193 the lower priority goes before the newer",
    "v=4",
    [placed("a", "v=2", { priority: -1, ...createdAt(1) }), placed("b", "v=2", createdAt(2))],
    ["v=2"],
    "a",
  ],
  [
    "C-193 the newer goes first",
    "v=4",
    [placed("a", "v=2", createdAt(2)), placed("b", "v=2", createdAt(1))],
    ["v=2"],
    "a",
  ],
  ["C-193 the smaller goes first", "v=5", [placed("a", "v=3"), placed("b", "v=2")], ["v=2"], "b"],
  ["C-193 the key decides at last", "v=4", [placed("b", "v=2"), placed("a", "v=2")], ["v=2"], "a"],
  [
    "C-194 whoever is not needed after all is spared",
    "v=4",
    [placed("a", "v=1"), placed("b", "v=3")],
    ["v=3"],
    "b",
  ],
];

test.each(cases)("%s", (_, capacity, members, [size, priority], victims) => {
  const { node, ask } = nodeWith(capacity, members);
  const plan = planOnNode(ask("k", size, priority), node);
  expect(
    plan
      ?.map(({ shape }) => shape.key)
      .sort()
      .join(" "),
  ).toBe(victims);
});

test("C-197 victims and freed capacity are not counted twice", () => {
  const { node, ask, member } = nodeWith("v=9", [placed("a", "v=4"), placed("b", "v=4")]);
  const plan = (wanted: MemberEntry) => planOnNode(wanted, node)?.map(({ shape }) => shape.key);
  const first = ask("k-1", "v=4");
  expect(plan(first)).toEqual(["a"]);
  markReleased(member("a"), "PREEMPTED_BY_SCHEDULER", 0);
  expect(plan(ask("k-2", "v=4"))).toEqual([]);
  const releases = [member("a")];
  const claim = {
    kind: "preemption",
    ask: first,
    node,
    counted: false,
    releases,
    madeAt: 0,
  } as const;
  moveMember(first, claiming(claim));
  expect(plan(ask("k-2", "v=4"))).toEqual(["b"]);
  expect(plan(ask("k-2", "v=6"))).toBeUndefined();
});

test("C-224 an ask awaiting replacement is not a victim", () => {
  const { node, ask } = nodeWith("v=5", [placed("a", "v=1")]);
  const parked = ask("r", "v=4");
  const releases: MemberEntry[] = [];
  const claim = {
    kind: "replacement",
    ask: parked,
    node,
    counted: true,
    releases,
    madeAt: 0,
  } as const;
  moveMember(parked, claiming(claim));
  expect(planOnNode(ask("k", "v=1"), node)).toHaveLength(1);
  expect(planOnNode(ask("k", "v=2"), node)).toBeUndefined();
});
