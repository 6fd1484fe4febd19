import { describe, expect, test } from "vitest";
import { constraintsHost, podTags } from "../../../../src/constraints/index.js";
import { changeProfile } from "../../../../src/core/change-profile.js";
import {
  advance,
  configInForce,
  createState,
  type Request,
  type SchedulerState,
} from "../../../../src/index.js";
import { aConfig } from "../../../../src/testing/a-config.js";
import { aNode, anAllocation, anApplication, anAsk } from "../../../../src/testing/builders.js";
import { throughText } from "../../../support/through-text.js";

const config = aConfig();
const nodeSort = { policy: "fair", weights: { vcore: 1, memory: 1 } } as const;
const spreading = { partitions: config.partitions.map((one) => ({ ...one, nodeSort })) };
const batch = createState({ config, profile: "batch" });
const host = constraintsHost();

function send(state: SchedulerState, ...requests: Request[]): SchedulerState {
  return advance(state, { requests }, 0, host).state;
}

function nodeOf({ partitions }: SchedulerState, key: string): string | undefined {
  return partitions[0]?.applications.get("app")?.allocations.get(key)?.nodeID;
}

/** How many of four nodes four small tasks occupy. */
function nodesUsed(state: SchedulerState, type = "gpu"): number {
  const ids = ["1", "2", "3", "4"];
  const nodes = ids.map((id) => aNode(id, `${type}=8 vcore=64`));
  const asks = ids.map((id) => anAsk("app", id, `${type}=1 vcore=1`));
  const next = send(state, ...nodes, anApplication("app"), ...asks);
  return new Set(ids.map((id) => nodeOf(next, id)).filter(Boolean)).size;
}

describe("the default node sort of batch", () => {
  test.each(["gpu", "nvidia.com/gpu", "google.com/tpu", "example.org/npu"])("packs %s", (type) => {
    expect(nodesUsed(batch, type)).toBe(1);
  });

  test("packs by accelerators before CPU, and keeps CPU work on CPU nodes", () => {
    const busy = send(
      batch,
      aNode("n1", "gpu=8 vcore=64"),
      aNode("n2", "gpu=8 vcore=64"),
      aNode("n3", "vcore=64"),
      anApplication("app"),
      anAllocation("app", "x", "vcore=60", "n1"),
      anAllocation("app", "y", "gpu=1", "n2"),
    );
    for (const state of [busy, throughText(busy)]) {
      const next = send(state, anAsk("app", "g", "gpu=1 vcore=1"), anAsk("app", "c", "vcore=1"));
      expect([nodeOf(next, "g"), nodeOf(next, "c")]).toEqual(["n2", "n3"]);
    }
  });

  test("yields to a configured policy, and returns when that is removed", () => {
    const configured = send(batch, { kind: "configure", config: spreading });
    expect(nodesUsed(configured)).toBe(4);
    expect(nodesUsed(send(configured, { kind: "configure", config }))).toBe(1);
    expect(nodesUsed(send(batch, { kind: "configure", config: configInForce(batch) }))).toBe(1);
  });

  test("follows a change of profile unless a policy is configured", () => {
    const upgraded = [config, spreading].map((config) =>
      changeProfile(createState({ config, profile: "modern" }), { config, profile: "batch" }),
    );
    expect(upgraded.map((state) => nodesUsed(throughText(state)))).toEqual([1, 4]);
    expect(nodesUsed(changeProfile(batch, { profile: "modern" }))).toBe(4);
  });
});

describe("a node UPDATE with attributes", () => {
  const tags = podTags({ constraints: { nodeSelector: { disk: "ssd" } } });
  const setUp = [
    aNode("n1", "gpu=1", { attributes: { rack: "r1" } }),
    anApplication("app"),
    anAsk("app", "x", "gpu=1", { tags }),
  ];
  const update = {
    kind: "node",
    action: "UPDATE",
    nodeID: "n1",
    attributes: { disk: "ssd" },
  } as const;
  const attributesOf = ({ partitions }: SchedulerState) =>
    partitions[0]?.nodes.get("n1")?.attributes;

  test("replaces them in batch, and starts the ask that waited for the label", () => {
    const state = send(send(batch, ...setUp), update);
    expect(attributesOf(state)).toEqual({ disk: "ssd" });
    expect(nodeOf(state, "x")).toBe("n1");
    expect(advance(state, { requests: [update] }, 0).response.ignored).toHaveLength(1);
  });

  test.each([
    ["in modern", createState({ config, profile: "modern" }), update],
    ["with an invalid capacity", batch, { ...update, schedulableResource: { gpu: -1 } }],
    ["when they are omitted", batch, aNode("n1", "gpu=2", { action: "UPDATE" })],
  ])("keeps them %s", (_, state, request) => {
    expect(attributesOf(send(state, ...setUp, request))).toEqual({ rack: "r1" });
  });
});
