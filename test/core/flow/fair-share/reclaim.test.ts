import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { checkInvariants } from "../../../../src/index.js";
import { decodeConfig } from "../../../../src/protocol/config/index.js";
import { aConfig } from "../../../../src/testing/a-config.js";
import { blockIn, readPage, sectionNamed } from "../../../support/markdown.js";
import { checkProperty, fewerInCI, slow, slowSampled } from "../../../support/tiers.js";
import { hour, type Job, minute, SharedCluster } from "./shared-cluster.js";

const [a, b, c] = [{ queue: "a" }, { queue: "b" }, { queue: "c" }];
const reclaim = "fairshare.reclaim=enabled";

/** Twelve GPUs. `lines` describes root, then the queues below it. */
function clusterOf(lines: string): SharedCluster {
  return new SharedCluster(
    aConfig(...`root ${lines}`.replaceAll("; ", ";root.").split(";")),
    3,
    "gpu=4 vcore=16",
  );
}

describe("B-34 reclaim", () => {
  test.each([
    ["; a guaranteed gpu=2 fairshare.weight=1; b guaranteed gpu=2", "a b", [2, 10]],
    [`${reclaim}; a guaranteed gpu=2; b guaranteed gpu=2`, "a b", [6, 6]],
    [`${reclaim} fairshare.halflife=1h; a; b`, "a b", [6, 6]],
    [`${reclaim}; a fairshare.weight=3; b fairshare.weight=2; c`, "a b c", [6, 4, 2]],
    [`${reclaim}; a max gpu=2; b; c`, "a b c", [2, 5, 5]],
    [`${reclaim}; a; b guaranteed gpu=10`, "a b", [1, 11]],
    [`${reclaim}; a; b preemption=disabled`, "a b", [0, 12]],
    [`${reclaim}; a preemption=fence; b`, "a b", [0, 12]],
    [`${reclaim}; a; b offset=1`, "a b", [0, 12]],
    [`${reclaim}; p ${reclaim}; p.a fairshare.weight=2; p.b; c`, "p.a p.b c", [4, 2, 6]],
    [`; p ${reclaim}; p.a; p.b; c`, "c p.a p.b", [0, 6, 6]],
  ])("the last queue came first: %s", (lines, queues, expected) => {
    const jobs = queues.split(" ").map((queue) => ({ queue, size: "gpu=1 vcore=3" }));
    const cluster = clusterOf(lines)
      .submit(12, ...jobs.slice(-1))
      .run(minute);
    expect(
      cluster
        .submit(12, ...jobs.slice(0, -1))
        .run(24 * hour)
        .held(queues),
    ).toEqual(expected);
    expect(cluster.evictions).toHaveLength(12 - (expected.at(-1) ?? 0));
  });

  test("the documented example gives 8 and 4, and names the rule of each eviction", () => {
    const page = readPage("concepts/fair-share-and-priority.md");
    const decoded = decodeConfig(blockIn(sectionNamed(page, "Weights"), "yaml"));
    if (!decoded.ok) throw new Error(decoded.issues[0]?.message);
    const cluster = new SharedCluster(decoded.config, 3, "gpu=4")
      .submit(12, b)
      .submit(12, a)
      .run(hour);
    expect(cluster.held("a b")).toEqual([8, 4]);
    expect(cluster.evictions.map(({ rule }) => rule)).toEqual([
      ...Array(2).fill("guarantee"),
      ...Array(6).fill("fair-share"),
    ]);
  });

  test("gangs are evicted whole, and only while the order does not flip", () => {
    const cluster = clusterOf(`${reclaim}; a; b`)
      .submit(3, { ...b, members: 4 })
      .submit(3, { ...a, members: 4 });
    expect(cluster.run(24 * hour).held("a b")).toEqual([4, 8]);
    expect(cluster.evictions).toHaveLength(1);
  });

  test.each([
    [2, [4, 8]],
    [3, [0, 12]],
  ])("a node is cleared only if a queue of weight %i can give all of it", (weight, expected) => {
    const cluster = clusterOf(`${reclaim}; a; b fairshare.weight=${weight}`)
      .submit(12, b)
      .submit(1, { ...a, size: "gpu=4" });
    expect(cluster.run(24 * hour).held("a b")).toEqual(expected);
  });

  test("a queue at its fair share loses nothing, even at the lowest priority", () => {
    const cluster = clusterOf(`${reclaim}; a; b; c`)
      .submit(4, { ...b, priority: -1 })
      .submit(8, c)
      .submit(12, a);
    expect(cluster.run(hour).held("a b c")).toEqual([4, 4, 4]);
  });

  test("a heavy past user does not evict the work that was preferred to it", () => {
    const cluster = clusterOf(`${reclaim} fairshare.halflife=1d; a; b`)
      .submit(12, { ...a, runMs: 48 * hour })
      .run(48 * hour);
    expect(cluster.submit(12, a, b).run(hour).held("a b")).toEqual([0, 12]);
  });

  test("evictions end, with the same decisions without the index", slowSampled, async () => {
    const upTo = (max: number) => fc.integer({ min: 1, max });
    const names = ["p.a", "p.b", "c", "d"];
    const settings = fc
      .tuple(upTo(3), fc.nat(3), fc.constantFrom("unlimited", "guaranteed"))
      .map(
        ([weight, gpu, limit]) =>
          `fairshare.weight=${weight} guaranteed gpu=${gpu} preemption.neverpreempt=${limit}`,
      );
    const job = fc.record({
      queue: fc.constantFrom(...names),
      size: fc.tuple(fc.nat(2), upTo(6)).map(([gpu, vcore]) => `gpu=${gpu} vcore=${vcore}`),
      members: upTo(3),
      priority: fc.constantFrom(0, 0, 0, 1),
      neverPreempt: fc.constantFrom(false, false, false, true),
    });
    const property = fc.property(
      fc.array(settings, { minLength: 4, maxLength: 4 }),
      fc.constantFrom("0", "1h"),
      fc.array(fc.tuple(upTo(4), job), { minLength: 4, maxLength: 7 }),
      (queues, halfLife, batches) => {
        const parent = `${reclaim} fairshare.halflife=${halfLife}`;
        const lines = [
          parent,
          `p ${parent} guaranteed gpu=6`,
          ...queues.map((text, i) => `${names[i]} ${text}`),
        ].join("; ");
        const [cached, rebuilt] = [clusterOf(lines), clusterOf(lines)];
        rebuilt.beforeCall = (state) => ({ ...state });
        for (const cluster of [cached, rebuilt]) {
          for (const [count, each] of batches) cluster.submit(count, each).run(5 * minute);
          cluster.run(hour);
        }
        expect(rebuilt.effects).toEqual(cached.effects);
        const { length } = cached.evictions;
        expect(cached.run(hour).evictions).toHaveLength(length);
        expect(checkInvariants(cached.state)).toEqual([]);
      },
    );
    await checkProperty(property, { seed: 34, numRuns: 12, endOnFailure: true });
  });
});

describe("B-34 saturated queues weighted 3:2:1 get those GPU hours within 5 %", () => {
  function saturate(
    root: string,
    nodes: number,
    sizes: readonly number[],
    hasLimit: boolean,
    hours: number,
  ): SharedCluster {
    const config = aConfig(
      `root ${root}`,
      "root.a fairshare.weight=3",
      "root.b fairshare.weight=2",
      "root.c",
    );
    const cluster = new SharedCluster(config, nodes, "gpu=8");
    let seed = 7;
    const below = (bound: number): number => {
      seed = (seed * 48271) % 2147483647;
      return seed % bound;
    };
    const next = ({ queue }: Job): Job => ({
      queue,
      hasLimit,
      size: "gpu=8",
      members: sizes[below(sizes.length)] ?? 1,
      runMs: (30 + below(60)) * minute,
    });
    cluster.successorOf = next;
    return cluster
      .submit(1, ...[..."abc".repeat(6)].map((queue) => next({ queue })))
      .run(hours * hour);
  }

  test.each(
    fewerInCI([
      ["tasks", "", 7, [1], false, 30],
      ["tasks with limits and reclaim", reclaim, 7, [1], true, 30],
      ["gangs with limits", "", 16, [2, 4], true, 60],
      ["gangs with reclaim", reclaim, 16, [2, 4], false, 120],
      ["gangs with past usage", "fairshare.halflife=7d", 16, [2, 4], false, 120],
      ["gangs that fill the cluster", "", 2, [2], false, 200],
    ]),
  )("%s", slow, (_, ...setUp) => {
    const { gpuHours } = saturate(...setUp);
    const sixth = (gpuHours.get("root") ?? 0) / 6;
    for (const [i, name] of ["c", "b", "a"].entries()) {
      const ratio = (gpuHours.get(`root.${name}`) ?? 0) / (sixth * (i + 1));
      expect(Math.abs(ratio - 1), name).toBeLessThan(0.05);
    }
  });

  test("without evictions once the shares are reached", slow, () => {
    expect(saturate(reclaim, 12, [2], true, 20).evictions).toEqual([]);
  });
});
