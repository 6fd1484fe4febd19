import { describe, expect, test } from "vitest";
import { decay } from "../../../../src/core/model/queue/past-usage.js";
import {
  configInForce,
  entitlement,
  explain,
  type SchedulerConfig,
  type SchedulerState,
} from "../../../../src/index.js";
import { decodeConfig } from "../../../../src/protocol/config/index.js";
import { snapshot } from "../../../../src/protocol/snapshot.js";
import { aConfig } from "../../../../src/testing/a-config.js";
import {
  fairShareField,
  fairShareResources,
} from "../../../../src/watch/metrics/fair-share-samples.js";
import { throughText } from "../../../support/through-text.js";
import { slow } from "../../../support/tiers.js";
import { hour, minute, SharedCluster } from "./shared-cluster.js";

const [a, b] = [{ queue: "a" }, { queue: "b" }];
const fairShareOf = ({ state }: SharedCluster, name: string) =>
  entitlement(state, { queuePath: `root.${name}` })?.fairShare;

function decode(root: string, partition = ""): { config: SchedulerConfig; warnings: string[] } {
  const decoded = decodeConfig(
    `partitions: [{ ${partition} queues: [{ name: root, submitacl: "*", ${root} }] }]`,
  );
  if (!decoded.ok) throw new Error(decoded.issues[0]?.message);
  return { config: decoded.config, warnings: decoded.warnings.map(({ message }) => message) };
}

const dynamic = "placementrules: [{ name: provided, create: true }],";

describe("B-34 weights", () => {
  test.each([
    ["a fairshare.weight=3; b fairshare.weight=2; c", "a b c", [12, 8, 4]],
    ["a fairshare.weight=0.5; b", "a b", [8, 16]],
    ["a fairshare.weight=3; b guaranteed gpu=12", "a b", [9, 15]],
    ["a fairshare.weight=3; b guaranteed gpu=20", "a b", [3, 21]],
    ["a fairshare.weight=9 max gpu=6; b fairshare.weight=2; c", "a b c", [6, 12, 6]],
    ["a fairshare.weight=1 max gpu=14; b", "a b", [12, 12]],
    ["idle fairshare.weight=9 guaranteed gpu=9; a; b", "a b", [12, 12]],
    ["p fairshare.weight=2; p.a fairshare.weight=3; p.b; c", "p.a p.b c", [12, 4, 8]],
  ])("24 GPUs among %s", (lines, queues, expected) => {
    const config = aConfig(...lines.split("; ").map((line) => `root.${line}`));
    const names = queues.split(" ");
    const cluster = new SharedCluster(config, 3, "gpu=8 vcore=64");
    cluster.submit(24, ...names.map((queue) => ({ queue, size: "gpu=1 vcore=8" })));
    expect(cluster.held(queues)).toEqual(expected);
    expect(names.map((name) => fairShareOf(cluster, name)?.resources.gpu)).toEqual(expected);
  });

  test("a queue that borrows nothing gets one job, however small its weight", () => {
    const config = aConfig("root.a fairshare.weight=1000", "root.b");
    expect(new SharedCluster(config, 1, "gpu=8").submit(8, a, b).held("a b")).toEqual([7, 1]);
  });

  test("without weights, queues borrow in proportion to their guarantees", () => {
    const config = aConfig("root.a guaranteed gpu=2", "root.b guaranteed gpu=1");
    const cluster = new SharedCluster(config, 3, "gpu=8").submit(24, a, b);
    expect(cluster.held("a b")).toEqual([16, 8]);
    expect(fairShareOf(cluster, "a")).toBeUndefined();
  });

  test("each queue is measured by its dominant resource", () => {
    const cluster = new SharedCluster(
      aConfig("root.a fairshare.weight=2", "root.b"),
      1,
      "gpu=20 vcore=20",
    );
    cluster.submit(10, { ...a, size: "gpu=2 vcore=1" }, { ...b, size: "gpu=1 vcore=2" });
    expect([cluster.held("a"), cluster.held("b", "vcore")]).toEqual([[16], [8]]);
  });

  test("an unused GPU guarantee gives no precedence for CPUs", () => {
    const config = aConfig("root.a guaranteed gpu=4", "root.b fairshare.weight=2");
    const cluster = new SharedCluster(config, 1, "gpu=8 vcore=12");
    cluster.submit(12, { ...a, size: "vcore=1" }, { ...b, size: "vcore=1" });
    expect(cluster.held("a b", "vcore")).toEqual([4, 8]);
  });

  test("a dynamic queue has the weight of its template for as long as it exists", () => {
    const { config } = decode(
      "childtemplate: { properties: { fairshare.weight: 3 } }, queues: [{ name: a }]",
      dynamic,
    );
    const cluster = new SharedCluster(config, 1, "gpu=8").submit(8, a, { ...b, runMs: minute });
    expect(cluster.held("a b")).toEqual([2, 6]);
    expect(fairShareOf(cluster.run(hour), "a")).toBeUndefined();
  });

  test("explain and the metrics follow the weights", () => {
    const config = aConfig("root.a", "root.b fairshare.weight=4");
    const { state } = new SharedCluster(config, 1, "gpu=8").submit(8, a, b);
    const explanation = explain(state, { applicationID: "j8", allocationKey: "j8-0" });
    expect(explanation?.turn.queues).toEqual([{ name: "root.b", by: "share" }]);
    expect(fairShareResources(state).map(({ value }) => value)).toEqual([2, 6]);
    expect(fairShareField(state, "weight").map(({ value }) => value)).toEqual([1, 4]);
  });
});

describe("B-35 past usage", () => {
  const config = aConfig("root fairshare.halflife=1d", "root.a", "root.b");
  const whole = { size: "gpu=8", runMs: hour };

  test("the decay factor is a power of two", () => {
    for (const x of [0, 1e-9, 0.3, 0.999, 1, 7.5, 63.9])
      expect(decay(x) * 2 ** x).toBeCloseTo(1, 14);
    expect(decay(1e15)).toBe(0);
  });

  test.each([
    [1, "24h"],
    [2, "30m"],
    [2, "1h"],
    [2, "4h"],
    [2, "7d"],
  ])("jobs of %i members that fill the cluster alternate (half-life %s)", (members, halfLife) => {
    const config = aConfig(`root fairshare.halflife=${halfLife}`, "root.a", "root.b");
    const cluster = new SharedCluster(config, members, "gpu=8");
    cluster.submit(10, { ...a, ...whole, members }).submit(10, { ...b, ...whole, members });
    expect(cluster.run(20 * hour).starts.join("")).toBe("ab".repeat(10));
  });

  test("halves with each half-life, survives a reload, and ends with the property", () => {
    const cluster = new SharedCluster(config, 1, "gpu=8").submit(1, {
      ...a,
      ...whole,
      runMs: 24 * hour,
    });
    expect(fairShareOf(cluster.run(24 * hour), "a")?.pastUsage).toBe(0.5);
    cluster.send([{ kind: "configure", config: configInForce(cluster.state) }]).run(24 * hour);
    expect(fairShareField(cluster.state, "pastUsage").map(({ value }) => value)).toEqual([0.25, 0]);
    cluster.send([{ kind: "configure", config: aConfig("root.a") }]);
    expect([...snapshot(cluster.state)].join("")).not.toContain("pastUsage");
  });

  test("X-01 the share of a queue without pending asks follows its past usage", () => {
    const cluster = new SharedCluster(config, 1, "gpu=8").submit(1, { ...a, ...whole });
    const shareIn = (state: SchedulerState) => entitlement(state, { queuePath: "root.a" })?.share;
    const afterJob = shareIn(cluster.run(hour).state) ?? 0;
    const { state } = cluster.run(24 * hour);
    expect(shareIn(state)).toBeCloseTo(1 + (afterJob - 1) / 2, 9);
    expect(shareIn(state)).toBe(shareIn(Object.freeze({ ...state })));
  });

  test("does not touch a guarantee", () => {
    const guaranteed = aConfig("root fairshare.halflife=1h", "root.a guaranteed gpu=3", "root.b");
    const cluster = new SharedCluster(guaranteed, 1, "gpu=8").submit(9, { ...a, ...whole });
    expect(
      cluster
        .run(9 * hour)
        .submit(8, a, b)
        .held("a b"),
    ).toEqual([3, 5]);
  });

  test("outlives a dynamic queue, until it has decayed", () => {
    const { config } = decode("properties: { fairshare.halflife: 1h }", dynamic);
    const cluster = new SharedCluster(config, 1, "gpu=8")
      .submit(1, { ...a, ...whole })
      .run(2 * hour);
    expect(fairShareOf(cluster, "a")).toBeUndefined();
    cluster.submit(1, { ...a, ...whole }, { ...b, ...whole }).run(30 * hour);
    expect(cluster.starts).toEqual(["a", "b", "a"]);
    const { state } = cluster.submit(1, { queue: "c" }).run(hour);
    expect(state.partitions[0]?.queues.get("root")?.pastUsage).toMatchObject([{ path: "root.c" }]);
  });

  test("depends neither on the frequency of calls nor on the index", slow, () => {
    const [plain, polled, restored] = ["plain", "polled", "restored"].map((mode) => {
      const cluster = new SharedCluster(config, 2, "gpu=4");
      if (mode === "restored") cluster.beforeCall = throughText;
      cluster.submit(
        8,
        { ...a, size: "gpu=3", runMs: 47 * minute },
        { ...b, size: "gpu=2", runMs: hour },
      );
      cluster.run(5 * hour, mode === "polled" ? 77_777 : 5 * hour);
      return [cluster.effects, [...snapshot(cluster.state)]];
    });
    expect(polled).toEqual(plain);
    expect(restored).toEqual(plain);
  });
});

describe("batch settings in queues.yaml", () => {
  test("all but the weight are inherited, and all survive a snapshot and a reload", () => {
    const properties = `application.sort.policy: due, fairshare.weight: 2.5,
      fairshare.halflife: 1h, fairshare.reclaim: true,
      preemption.withinqueue: enabled, preemption.neverpreempt: guaranteed`;
    const { config } = decode(
      `queues: [{ name: p, properties: { ${properties} }, queues: [{ name: a }] }]`,
      "topologylevels: [block, rack],",
    );
    const cluster = new SharedCluster(config, 1, "gpu=1");
    cluster.send([{ kind: "configure", config: configInForce(throughText(cluster.state)) }]);
    const [partition] = cluster.state.partitions;
    const [parent, leaf] = ["root.p", "root.p.a"].map(
      (path) => partition?.queues.get(path)?.settings,
    );
    expect(partition?.topologyLevels).toEqual(["block", "rack"]);
    expect([parent?.fairShareWeight, leaf?.fairShareWeight]).toEqual([2.5, undefined]);
    expect(leaf).toMatchObject({
      applicationSortPolicy: "due",
      fairShareHalfLifeMs: hour,
      reclaimsFairShare: true,
      preemptsWithinQueue: true,
      confinesNeverPreempt: true,
    });
  });

  test.each([
    ["fairshare.weight: 0", "using 1"],
    ["fairshare.weight: -2", "using 1"],
    ["fairshare.weight: heavy", "using 1"],
    ["fairShare_weight: 2", "did you mean fairshare.weight"],
    ["preemption.withinqueue: sometimes", "using disabled"],
    ["fairshare.reclaim: enabled", "set it on the parent"],
  ])("%s on a leaf is a warning", (property, text) => {
    const { warnings } = decode(`queues: [{ name: a, properties: { ${property} } }]`);
    expect(warnings).toEqual([expect.stringContaining(text)]);
  });

  test("a repeated topology level is an error", () => {
    expect(() => decode("", "topologylevels: [rack, rack],")).toThrow('"rack" is listed twice');
  });
});
