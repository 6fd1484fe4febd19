import { describe, expect, test } from "vitest";
import {
  type Constraints,
  type Expression,
  type Labels,
  refuseNode,
  scoreNode,
  type Taint,
  type Toleration,
} from "../../src/constraints/index.js";

const node = (labels: Labels, taints: readonly Taint[] = []) => ({ id: "n1", labels, taints });

/** A pod that needs a node which meets one of these terms. */
const needs = (...terms: readonly (readonly Expression[])[]): Constraints => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: terms.map((matchExpressions) => ({ matchExpressions })),
      },
    },
  },
});

test.each<[Labels, Labels, string | undefined]>([
  [{}, {}, undefined],
  [{ disk: "ssd" }, { disk: "ssd", zone: "a" }, undefined],
  [{ disk: "ssd" }, { disk: "hdd" }, "node selector disk=ssd does not match"],
  [{ zone: "a", disk: "ssd" }, { zone: "a" }, "node selector disk=ssd does not match"],
  [{ constructor: "x" }, {}, "node selector constructor=x does not match"],
])("a node selector %j on a node with %j: %s", (nodeSelector, labels, reason) => {
  expect(refuseNode({ nodeSelector }, node(labels))).toBe(reason);
});

describe("each operator of node affinity", () => {
  test.each<[string, readonly string[] | undefined, Labels, boolean]>([
    ["In", ["a", "b"], { key: "b" }, true],
    ["In", ["a", "b"], { key: "c" }, false],
    ["In", ["a", "b"], {}, false],
    ["NotIn", ["a"], { key: "b" }, true],
    ["NotIn", ["a"], { key: "a" }, false],
    ["NotIn", ["a"], {}, true],
    ["Exists", undefined, { key: "" }, true],
    ["Exists", undefined, {}, false],
    ["DoesNotExist", undefined, {}, true],
    ["DoesNotExist", undefined, { key: "a" }, false],
    ["Gt", ["9"], { key: "10" }, true],
    ["Gt", ["10"], { key: "10" }, false],
    ["Gt", ["9"], { key: "many" }, false],
    ["Gt", ["9"], {}, false],
    ["Lt", ["9"], { key: "-8" }, true],
    ["Lt", ["9"], { key: "9" }, false],
    ["Lt", [], { key: "9" }, false],
    ["Like", ["a"], { key: "a" }, false],
  ])("key %s %j on %j: %s", (operator, values, labels, isMet) => {
    const expression = { key: "key", operator, ...(values === undefined ? {} : { values }) };
    expect(refuseNode(needs([expression]), node(labels)) === undefined).toBe(isMet);
  });
});

describe("terms of node affinity", () => {
  const inZone = (zone: string): Expression => ({ key: "zone", operator: "In", values: [zone] });
  const withGPU: Expression = { key: "gpu", operator: "Exists" };

  test("one of them is enough, and it counts whole", () => {
    const constraints = needs([inZone("a"), withGPU], [inZone("b")]);
    expect(refuseNode(constraints, node({ zone: "b" }))).toBeUndefined();
    expect(refuseNode(constraints, node({ zone: "a", gpu: "1" }))).toBeUndefined();
    expect(refuseNode(constraints, node({ zone: "a" }))).toBe(
      "node affinity (zone in a and gpu exists, or zone in b) does not match",
    );
  });

  test("an empty one matches nothing", () => {
    expect(refuseNode(needs([]), node({}))).toBeDefined();
    expect(refuseNode(needs(), node({}))).toBeDefined();
  });

  test("a field is the name of the node", () => {
    const onNode = (name: string): Constraints => {
      const matchFields = [{ key: "metadata.name", operator: "In", values: [name] }];
      const required = { nodeSelectorTerms: [{ matchFields }] };
      const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
      return { affinity: { nodeAffinity } };
    };
    expect(refuseNode(onNode("n1"), node({}))).toBeUndefined();
    expect(refuseNode(onNode("n2"), node({}))).toBe(
      "node affinity (metadata.name in n2) does not match",
    );
  });
});

const gpu: Taint = { key: "gpu", value: "true", effect: "NoSchedule" };

test.each<[Taint, Toleration | undefined, string | undefined]>([
  [gpu, undefined, "untolerated taint gpu=true:NoSchedule"],
  [gpu, { key: "gpu", value: "true", effect: "NoSchedule" }, undefined],
  [gpu, { key: "gpu", operator: "Equal", value: "true" }, undefined],
  [gpu, { key: "gpu", operator: "Exists" }, undefined],
  [gpu, { operator: "Exists" }, undefined],
  [gpu, { key: "gpu", value: "false" }, "untolerated taint gpu=true:NoSchedule"],
  [gpu, { key: "cpu", operator: "Exists" }, "untolerated taint gpu=true:NoSchedule"],
  [
    gpu,
    { key: "gpu", operator: "Exists", effect: "NoExecute" },
    "untolerated taint gpu=true:NoSchedule",
  ],
  [gpu, { key: "gpu", operator: "Like", value: "true" }, "untolerated taint gpu=true:NoSchedule"],
  [{ key: "old", effect: "NoExecute" }, undefined, "untolerated taint old:NoExecute"],
  [{ key: "old", effect: "NoExecute" }, { key: "old" }, undefined],
  [{ key: "old", effect: "PreferNoSchedule" }, undefined, undefined],
])("taint %j, toleration %j: %s", (taint, toleration, reason) => {
  const tolerations = toleration === undefined ? [] : [toleration];
  expect(refuseNode({ tolerations }, node({}, [taint]))).toBe(reason);
});

test("a node scores the weights that it meets, less 100 for each soft taint", () => {
  const likes = (weight: number, key: string) => ({
    weight,
    preference: { matchExpressions: [{ key, operator: "Exists" }] },
  });
  const preferred = [likes(5, "ssd"), likes(3, "gpu"), { weight: 9, preference: {} }];
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: preferred };
  const constraints: Constraints = {
    affinity: { nodeAffinity },
    tolerations: [{ key: "busy", operator: "Exists" }],
  };
  const taint = (key: string) => ({ key, effect: "PreferNoSchedule" });
  expect(scoreNode(constraints, node({ ssd: "", gpu: "" }))).toBe(8);
  expect(scoreNode(constraints, node({ gpu: "" }, [taint("busy")]))).toBe(3);
  expect(scoreNode(constraints, node({ gpu: "" }, [taint("old"), gpu]))).toBe(-97);
});
