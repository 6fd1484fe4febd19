import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { AllocationAsk } from "../../../../src/core/contract/input.js";
import type { Release } from "../../../../src/core/contract/response.js";
import type { Evictions } from "../../../../src/core/model/profile/evictions.js";
import { amountOf, minus } from "../../../../src/core/model/resources/resources.js";
import { aNode, anAsk, aPlaceholder, aRelease, resources } from "../../../../src/testing/index.js";
import { reload, treeOf } from "../../../support/reload.js";
import { checkProperty, sampled, slow } from "../../../support/tiers.js";
import { configOf, submit, World } from "../queue/world.js";

/** A file with these queues, all of which are brought back below a max after 5 s. */
function file(queues: string): string {
  const root = `{name: root, submitacl: "*", properties: {quota.preemption.delay: 5s}`;
  const partition = "name: default, preemption: {quotapreemptionenabled: true}";
  return `{partitions: [{${partition}, queues: [${root}, queues: [${queues}]}]}]}`;
}

/** One of them, with what it may have and what it is promised, as they stand in a file. */
function queue(name: string, max: string, guaranteed = "", ...below: readonly string[]): string {
  const children = below.length === 0 ? "" : `, queues: [${below.join(", ")}]`;
  return `{name: ${name}, resources: {max: {${max}}, guaranteed: {${guaranteed}}}${children}}`;
}

/** Those who are told to go, in the order in which that is said. */
function victimsIn({ response }: World): readonly Release[] {
  return (response?.releasedAllocations ?? []).filter(({ preemption }) => preemption !== undefined);
}

const keysIn = (world: World) => victimsIn(world).map(({ allocationKey }) => allocationKey);

const offered = { allowPreemptSelf: true, allowPreemptOther: false };

/** An ask of `x` that offers itself as a victim, unless the details say otherwise. */
function member(key: string, size: string, more: Partial<AllocationAsk> = {}): AllocationAsk {
  return anAsk("x", key, size, { preemptionPolicy: offered, ...more });
}

const createdAt = (second: number) => ({ tags: { creationTime: `${second}` } });

/** `root.a` with these, whose max is lowered at 10000 s; the state is that of 5 s later. */
function lowered(members: readonly AllocationAsk[], max: string): World {
  return new World(configOf(file(queue("a", ""))), "modern")
    .at(10_000_000, aNode("n1", "m=99 g=99"), submit("x", "root.a"), ...members)
    .at(10_000_000, reload(file(queue("a", max))))
    .at(10_004_999)
    .at(10_005_000);
}

describe("victims in a leaf", () => {
  const ranked = (...sizes: readonly number[]) =>
    sizes.map((size, priority) => member(`k${size}`, `m=${size}`, { priority }));

  test.each<[string, readonly AllocationAsk[], max: string, victims: string]>([
    ["C-213 never more than the amount", ranked(5, 6, 3, 4), "m: 10", "k3 k5"],
    ["C-213 whoever is larger stays", ranked(10, 8), "m: 10", "k8"],
    ["C-213 what is left over stays", ranked(3, 6, 4), "m: 5", "k3 k4"],
    ["C-213 nobody goes who is too large", ranked(10), "m: 5", ""],
    [
      "C-212 ordinary ones, then those that did not offer themselves, then the first of all",
      [
        member("a", "m=2", { originator: true, priority: -9 }),
        member("b", "m=2", {
          preemptionPolicy: { ...offered, allowPreemptSelf: false },
          priority: -5,
        }),
        member("c", "m=2"),
      ],
      "m: 2",
      "b c",
    ],
    [
      "C-212 who has little else goes first",
      [member("a", "m=2 g=2", { priority: -1 }), member("b", "m=2")],
      "m: 2",
      "b",
    ],
    [
      "C-212 then the lower priority",
      [member("a", "m=2"), member("b", "m=2", { priority: -1 })],
      "m: 2",
      "b",
    ],
    [
      "C-212 then the later hour",
      [member("a", "m=2", createdAt(3599)), member("b", "m=3", createdAt(3600))],
      "m: 2",
      "b",
    ],
    [
      "C-212 of one hour the smaller",
      [member("a", "m=3", createdAt(3599)), member("b", "m=2", createdAt(0))],
      "m: 2",
      "b",
    ],
    ["C-212 then the key", [member("b", "m=2"), member("a", "m=2")], "m: 2", "a"],
    [
      "C-211 nobody who has nothing of it",
      [member("a", "g=2"), member("b", "m=2")],
      "m: 1, g: 2",
      "",
    ],
    [
      "C-211 nobody who can run nowhere else",
      [
        member("a", "m=2", { tags: { "yunikorn.apache.org/requiredNode": "n1" } }),
        member("b", "m=2", { priority: 9 }),
      ],
      "m: 2",
      "b",
    ],
    [
      "Q-118 what max does not name is not counted",
      [member("a", "m=2 g=9"), member("b", "m=2")],
      "m: 2",
      "b",
    ],
  ])("%s", (_, members, max, victims) => {
    expect(keysIn(lowered(members, max)).join(" ")).toBe(victims);
  });

  test("C-214 one effect per application names the rule and the queue", () => {
    const world = new World(configOf(file(queue("a", ""))))
      .at(0, aNode("n1", "m=9"), submit("y", "root.a"), submit("x", "root.a"))
      .at(1, anAsk("y", "k", "m=1"), anAsk("x", "k", "m=1"), anAsk("x", "j", "m=1"))
      .at(1000, reload(file(queue("a", "m: 1"))))
      .at(6000);
    const told = world.response?.effects.map((effect) =>
      effect.kind === "releasedAllocations"
        ? effect.releases.map(
            ({ applicationID, allocationKey }) => `${applicationID} ${allocationKey}`,
          )
        : [],
    );
    expect(told).toEqual([["x j", "x k"]]);
    const [release] = victimsIn(world);
    expect(release?.preemption).toEqual({ rule: "quota", queue: "root.a", ask: null });
    expect(release?.terminationType).toBe("PREEMPTED_BY_SCHEDULER");
    expect(release?.message).toContain("root.a");
  });
});

/** A tree `p` of which each leaf holds so many allocations of m=1. */
function fullTree(before: string, held: Readonly<Record<string, number>>): World {
  const world = new World(configOf(file(before)), "modern").at(0, aNode("n1", "m=999"));
  for (const [path, count] of Object.entries(held)) {
    const keys = Array.from({ length: count }, (_, i) => `k${i}`);
    world.at(0, submit(path, path), ...keys.map((key) => anAsk(path, key, "m=1")));
  }
  return world;
}

/** How much each of these queues is to give up. */
function given(world: World, ...paths: readonly string[]): readonly number[] {
  return paths.map((path) => amountOf(world.queue(path).preempting, "m"));
}

describe("the shares of the leaves", () => {
  test("C-208, C-209 are proportional to usage above the guarantee", slow, () => {
    const tree = (max: string) =>
      queue("p", max, "", queue("a", "", "m: 20"), queue("b", ""), queue("c", "", "m: 30"));
    const world = fullTree(tree(""), { "root.p.a": 60, "root.p.b": 40, "root.p.c": 25 });
    world.at(1000, reload(file(tree("m: 80")))).at(6000);
    expect(given(world, "root.p.a", "root.p.b", "root.p.c")).toEqual([22, 22, 0]);
  });

  test("C-215 all releases name the queue that exceeds its maximum", () => {
    const tree = (max: string) => queue("p", max, "", queue("a", ""), queue("b", ""));
    const world = fullTree(tree(""), { "root.p.a": 3, "root.p.b": 3 });
    world.at(1000, reload(file(tree("m: 4")))).at(6000);
    expect(victimsIn(world).map(({ preemption }) => preemption?.queue)).toEqual([
      "root.p",
      "root.p",
    ]);
    expect(victimsIn(world).map(({ message }) => message.split(" ").at(-1))).toEqual([
      "root.p.a",
      "root.p.b",
    ]);
  });

  test("C-210 level by level", slow, () => {
    const tree = (max: string) =>
      queue("p", max, "", queue("a", "", "m: 10", queue("x", ""), queue("y", "")), queue("b", ""));
    const world = fullTree(tree(""), { "root.p.a.x": 40, "root.p.a.y": 20, "root.p.b": 50 });
    world.at(1000, reload(file(tree("m: 10")))).at(6000);
    expect(given(world, "root.p.a.x", "root.p.a.y", "root.p.b")).toEqual([33, 16, 50]);
  });

  test("C-207 no queue above falls below its guarantee", slow, () => {
    const tree = (max: string) => queue("p", "", "m: 90", queue("a", max), queue("b", ""));
    const world = fullTree(tree(""), { "root.p.a": 60, "root.p.b": 40 });
    world.at(1000, reload(file(tree("m: 30")))).at(6000);
    expect(given(world, "root.p.a", "root.p.b")).toEqual([10, 0]);
  });

  test("Q-118 nor does a descendant, and its siblings make up the difference", () => {
    const tree = (max: string) =>
      queue(
        "p",
        max,
        "",
        queue("a", "", "", queue("x", "", "m: 40"), queue("y", "")),
        queue("b", ""),
      );
    const world = fullTree(tree(""), { "root.p.a.x": 40, "root.p.a.y": 10, "root.p.b": 50 });
    world.at(1000, reload(file(tree("m: 40")))).at(6000);
    expect(given(world, "root.p.a.x", "root.p.a.y", "root.p.b")).toEqual([0, 10, 50]);
  });
});

describe("when", () => {
  const a = (max: string) => reload(file(queue("a", max)));
  const full = () => fullTree(queue("a", "m: 8"), { "root.a": 8 });

  test("Q-117 once: a remaining excess stays", () => {
    const world = new World(configOf(file(queue("a", ""))), "modern")
      .at(0, aNode("n1", "m=9"), submit("x", "root.a"), anAsk("x", "k", "m=9"))
      .at(1000, a("m: 8"))
      .at(6000);
    expect(victimsIn(world)).toEqual([]);
    expect(world.response?.wakeAt).toBeNull();
  });

  test("Q-118 terminating victims count as freed", () => {
    const world = full().at(1000, a("m: 6")).at(6000);
    expect(keysIn(world)).toEqual(["k0", "k1"]);
    expect(keysIn(world.at(7000, a("m: 5")).at(12_000))).toEqual(["k2"]);
  });

  test("C-216 nothing is preempted if usage fell by itself", () => {
    const world = full().at(1000, a("m: 7")).at(2000, aRelease("root.a", "k0")).at(6000);
    expect(victimsIn(world)).toEqual([]);
  });

  test("C-206 a queue precedes its descendants, which are checked a second later", () => {
    const tree = (above: string, below: string) =>
      queue("p", above, "", queue("a", below), queue("b", ""));
    const world = fullTree(tree("", ""), { "root.p.a": 8, "root.p.b": 8 });
    world.at(1000, reload(file(tree("m: 12", "m: 4")))).at(6000);
    expect(given(world, "root.p.a", "root.p.b")).toEqual([2, 2]);
    expect(world.response?.wakeAt).toBe(7000);
    expect(given(world.at(7000), "root.p.a", "root.p.b")).toEqual([4, 2]);
  });

  test("C-205, Q-120 asks that wait neither start it nor stop it, nor are they needed", () => {
    const world = full().at(1000, anAsk("root.a", "late", "m=1"));
    const timers = world.state.partitions.flatMap((one) => [...one.timers.rows()]);
    expect(timers.filter(({ kind }) => kind === "quota")).toEqual([]);
    expect(keysIn(world.at(1000, a("m: 7")).at(6000))).toEqual(["k0"]);
    expect(keysIn(world.at(7000, aRelease("root.a", "k0", "PREEMPTED_BY_SCHEDULER")))).toEqual([]);
    expect(world.placed).toEqual([]);
  });

  test.each<[string, Partial<Evictions>, readonly (readonly [at: number, gone: number])[]]>([
    [
      "so many a call",
      { perCall: 2 },
      [
        [6000, 2],
        [66_000, 2],
        [126_000, 0],
      ],
    ],
    [
      "so many of one queue a minute",
      { perQueueAndMinute: 3 },
      [
        [6000, 3],
        [66_000, 1],
        [126_000, 0],
      ],
    ],
    [
      "nobody who has just begun",
      { minimumRunMs: 50_000 },
      [
        [6000, 0],
        [66_000, 4],
        [126_000, 0],
      ],
    ],
  ])("C-150 %s, and the others a minute later", (_, evictions, steps) => {
    const world = new World(configOf(file(queue("a", "m: 8"))), "modern", {}, { evictions })
      .at(0, aNode("n1", "m=9"), submit("x", "root.a"))
      .at(0, ...["a", "b", "c", "d", "e"].map((key) => anAsk("x", key, "m=1")))
      .at(1000, a("m: 1"));
    const gone = steps.map(([at]) => [at, keysIn(world.at(at)).length]);
    expect(gone).toEqual(steps);
    expect(world.response?.wakeAt).toBeNull();
  });

  test("C-201 regardless of the settings for reclaim", () => {
    const properties = "preemption.policy: disabled, quota.preemption.delay: 5s";
    const text = (max: string) =>
      treeOf(
        `{name: a, resources: {max: {${max}}}, properties: {${properties}}}`,
        "preemption: {enabled: false, quotapreemptionenabled: true}",
      );
    const world = new World(configOf(text("m: 2")))
      .at(
        0,
        aNode("n1", "m=9"),
        submit("x", "root.a"),
        anAsk("x", "k", "m=1"),
        anAsk("x", "j", "m=1"),
      )
      .at(1000, reload(text("m: 1")))
      .at(6000);
    expect(keysIn(world)).toEqual(["j"]);
  });

  test("C-220, C-221, G-49b a placeholder is preempted unless it is being replaced", () => {
    const world = new World(configOf(file(queue("a", "m: 2"))), "modern")
      .at(0, aNode("n1", "m=9"), submit("x", "root.a"))
      .at(1, aPlaceholder("x", "ph-1", "m=1", "tg"), aPlaceholder("x", "ph-2", "m=1", "tg"))
      .at(2, anAsk("x", "r", "m=1", { taskGroupName: "tg" }))
      .at(1000, a("m: 1"));
    expect(keysIn(world.at(6000))).toEqual(["ph-2"]);
  });

  test("C-222, G-49b a placeholder that went leaves its member normally", () => {
    const world = new World(configOf(file(queue("a", "m: 2"))), "modern")
      .at(0, aNode("n1", "m=9"), submit("x", "root.a"))
      .at(1, aPlaceholder("x", "ph", "m=2", "tg"))
      .at(1000, a("m: 1"))
      .at(6000)
      .at(7000, a("m: 2"), anAsk("x", "r", "m=2", { taskGroupName: "tg" }));
    expect(world.placed).toEqual([]);
    world.at(8000, aRelease("x", "ph", "PREEMPTED_BY_SCHEDULER"));
    expect(world.placed).toEqual(["r"]);
    expect(world.app("x").taskGroups.get("tg")?.timedOut).toBe(1);
  });

  test("C-186 a victim counts until its confirmation, which has no effect", () => {
    const world = full().at(1000, a("m: 7")).at(6000);
    const held = () => [world.queue("root").allocated, world.queue("root.a").preempting];
    expect(held()).toEqual([resources("m=8"), resources("m=1")]);
    world.at(7000, aRelease("root.a", "k0", "PREEMPTED_BY_SCHEDULER"));
    expect(held()).toEqual([resources("m=7"), resources("")]);
    expect(world.response?.effects).toEqual([]);
  });
});

test("Q-118 no queue loses more than its excess, or guaranteed resources", sampled, async () => {
  const amount = fc.integer({ min: 0, max: 9 });
  const leaf = fc.record({
    promised: amount,
    sizes: fc.array(fc.tuple(amount, amount), { maxLength: 6 }),
  });
  const worlds = fc.record({
    leaves: fc.array(leaf, { minLength: 1, maxLength: 4 }),
    more: fc.tuple(amount, amount),
  });
  await checkProperty(
    fc.property(worlds, ({ leaves, more }) => {
      const promised = leaves.reduce((sum, each) => sum + each.promised, 0);
      const max = resources(`m=${promised + more[0]} g=${promised + more[1]}`);
      const tree = (ceiling: string) =>
        queue(
          "p",
          ceiling,
          "",
          ...leaves.map((each, i) =>
            queue(`q${i}`, "", `m: ${each.promised}, g: ${each.promised}`),
          ),
        );
      const world = new World(configOf(file(tree(""))), "modern").at(0, aNode("n1", "m=999 g=999"));
      for (const [i, { sizes }] of leaves.entries()) {
        world.at(0, submit(`x${i}`, `root.p.q${i}`));
        world.at(
          0,
          ...sizes
            .filter(([m, g]) => m + g > 0)
            .map(([m, g], k) => anAsk(`x${i}`, `k${k}`, `m=${m} g=${g}`)),
        );
      }
      world
        .at(1000, reload(file(tree(`m: ${amountOf(max, "m")}, g: ${amountOf(max, "g")}`))))
        .at(6000);
      const { allocated } = world.queue("root.p");
      for (const type of ["m", "g"].filter(
        (each) => amountOf(allocated, each) > amountOf(max, each),
      )) {
        const left = (path: string) =>
          amountOf(minus(world.queue(path).allocated, world.queue(path).preempting), type);
        expect(left("root.p")).toBeGreaterThanOrEqual(amountOf(max, type));
        for (const [i, each] of leaves.entries()) {
          const path = `root.p.q${i}`;
          expect(left(path)).toBeGreaterThanOrEqual(
            Math.min(each.promised, amountOf(world.queue(path).allocated, type)),
          );
        }
      }
    }),
    { numRuns: 40 },
  );
});
