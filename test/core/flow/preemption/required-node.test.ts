import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Request } from "../../../../src/core/contract/input.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";
import { slow } from "../../../support/tiers.js";
import { profiles, World } from "../queue/world.js";

const onN1 = { tags: { "yunikorn.apache.org/requiredNode": "n1" } };

/** The cluster has room, and none of it can be had. */
const spare = aNode("n2", "v=9", { action: "CREATE_DRAIN" });

const confirm = (key: string) => aRelease("x", key, "PREEMPTED_BY_SCHEDULER");

/** The keys of those who were told to go in the last call. */
function gone({ response }: World): readonly string[] {
  const told = (response?.releasedAllocations ?? []).filter(({ preemption }) => preemption);
  return told.map(({ allocationKey }) => allocationKey);
}

describe.each(profiles)("%s: an ask that can run on one node only", (profile) => {
  const [partition] = aConfig("root.a", "root.b").partitions;
  if (partition === undefined) throw new Error("there is a partition");
  const preemption = { enabled: false, quotaEnabled: false };
  const full = () =>
    new World({ partitions: [{ ...partition, preemption }] }, profile)
      .at(0, aNode("n1", "v=4"), spare, anApplication("x"))
      .at(0, anApplication("d", { queueName: "root.b" }))
      .at(1, ...["k1", "k2", "k3", "k4"].map((key) => anAllocation("x", key, "v=1", "n1")));

  test("C-65, C-191 it preempts at once, although preemption is disabled", () => {
    const world = full().at(2, anAsk("d", "k", "v=2", onN1));
    expect(gone(world)).toEqual(["k1", "k2"]);
    expect(world.at(3, confirm("k1")).placed).toEqual([]);
    expect(world.at(4, confirm("k2")).placed).toEqual(["k"]);
  });

  test("C-196 one effect names the preemptor", () => {
    const world = full().at(2, anAsk("d", "k", "v=1", onN1));
    const [release] = world.response?.releasedAllocations ?? [];
    const ask = { applicationID: "d", allocationKey: "k" };
    expect(release?.preemption).toEqual({ rule: "required-node", queue: "root.b", ask });
    expect(release?.message).toContain("daemon set ask: k");
    expect(gone(world.at(60_000).at(600_000))).toEqual([]);
  });

  test("no other ask takes the freed capacity", () => {
    const world = full()
      .at(2, anAsk("d", "k", "v=2", onN1))
      .at(3, anAsk("x", "late", "v=1"));
    expect(world.at(4, confirm("k1")).placed).toEqual([]);
    expect(world.at(5, confirm("k2")).placed).toEqual(["k"]);
  });

  test("C-195 nothing is preempted if all candidates do not suffice", () => {
    const urgent = anAllocation("x", "hp", "v=3", "n1", { priority: 9 });
    const world = new World(aConfig("root.a"), profile)
      .at(0, aNode("n1", "v=4"), spare, anApplication("x"))
      .at(0, anAllocation("x", "k1", "v=1", "n1"), urgent)
      .at(1, anAsk("x", "k", "v=2", onN1));
    expect(gone(world)).toEqual([]);
    expect(world.at(2, aRelease("x", "hp")).placed).toEqual(["k"]);
  });

  test("C-195 the next search preempts once the candidates suffice", () => {
    const urgent = ["h1", "h2"].map((key) => anAllocation("x", key, "v=1", "n1", { priority: 9 }));
    const world = new World(aConfig("root.a"), profile)
      .at(0, aNode("n1", "v=3"), spare, anApplication("x"))
      .at(0, anAllocation("x", "k1", "v=1", "n1"), ...urgent)
      .at(1, anAsk("x", "k", "v=2", onN1));
    expect(gone(world)).toEqual([]);
    expect(gone(world.at(2, aRelease("x", "h1")))).toEqual([]);
    expect(gone(world.at(15_001))).toEqual(["k1"]);
    expect(world.at(15_002, confirm("k1")).placed).toEqual(["k"]);
  });

  test("C-195 capacity released for another reason also counts", () => {
    const seat = { ...aPlaceholder("g", "ph", "v=1", "tg"), priority: 9 };
    const world = new World(aConfig("root.a"), profile)
      .at(0, aNode("n1", "v=2"), spare, anApplication("x"))
      .at(0, aGang("g", "v=1", { executionTimeoutMilliSeconds: 5000 }), seat)
      .at(1, anAllocation("x", "k1", "v=1", "n1"), anAsk("x", "k", "v=2", onN1));
    expect(gone(world)).toEqual([]);
    world.at(5000).at(5001, aRelease("g", "ph", "TIMEOUT"));
    expect(gone(world.at(15_001))).toEqual(["k1"]);
    world.at(15_002, confirm("k1"));
    expect(world.placed).toEqual(["k"]);
  });

  test("C-197 two of them get separate capacity, in turn", () => {
    const world = full().at(2, anAsk("d", "k", "v=2", onN1), anAsk("d", "l", "v=1", onN1));
    expect(gone(world)).toEqual(["k1", "k2", "k3"]);
    world.at(3, confirm("k1"), confirm("k2"), confirm("k3"));
    expect([...world.placed].sort()).toEqual(["k", "l"]);
  });
});

test(
  "C-191 to C-197 among all else every state is sound, with or without memory",
  slow,
  async () => {
    const key = fc.constantFrom("a", "b", "c", "d", "e", "f");
    const what = fc.record({
      kind: fc.constantFrom("ask", "bound", "bound", "placed", "placed", "release", "confirm"),
      key,
      node: fc.constantFrom("n1", "n2"),
      size: fc.integer({ min: 1, max: 3 }),
      priority: fc.constantFrom(0, 0, 1),
      wait: fc.constantFrom(0, 1, 3000),
    });
    let evicted = 0;
    await fc.assert(
      fc.property(
        fc.constantFrom(...profiles),
        fc.array(what, { minLength: 20, maxLength: 40 }),
        (profile, all) => {
          const nodes = ["n1", "n2"].map((id) => aNode(id, "v=4"));
          const world = new World(aConfig("root.a"), profile).at(
            0,
            ...nodes,
            spare,
            anApplication("x"),
          );
          for (const { kind, key, node, size, priority, wait } of all) {
            const told = [...world.app("x").allocations.rows()].filter(
              ({ released }) => released !== null,
            );
            const tags = { "yunikorn.apache.org/requiredNode": node };
            const requests: Readonly<Record<typeof kind, readonly Request[]>> = {
              ask: [anAsk("x", key, `v=${size}`, { priority })],
              bound: [anAsk("x", `${key}-${node}`, `v=${size}`, { priority, tags })],
              placed: [anAllocation("x", key, `v=${size}`, node, { priority })],
              release: [aRelease("x", key)],
              confirm: told.slice(0, size).map((one) => confirm(one.key)),
            };
            world.at(world.state.now + wait, ...(requests[kind] ?? []));
            evicted += gone(world).length;
          }
        },
      ),
      { numRuns: 30, seed: 9 },
    );
    expect(evicted).toBeGreaterThan(9);
  },
);
