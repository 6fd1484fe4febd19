import { expect, test } from "vitest";
import { jobNameOf, listNodeProblems } from "../../../src/kubernetes/control/status-details.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { node } from "../support/objects.js";

test.each([
  ["lab/Job/train/0b5c-11", "lab/Job/train"],
  ["lab/PodGroup/train", undefined],
  ["spark-17", undefined],
])("the status page calls the application %s %s", (id, name) => {
  expect(jobNameOf(id)).toBe(name);
});

test("the status page says which nodes are cordoned, unhealthy or refused", () => {
  const tainted = (key) => ({ spec: { taints: [{ key, effect: "NoSchedule" }] } });
  const { book } = new ObjectCluster([
    node("a1", tainted("nvidia.com/gpu")),
    node("a2", { spec: { unschedulable: true } }),
    node("a3", tainted("node.kubernetes.io/not-ready")),
    node("a4"),
  ]).shim;
  const refusal = book.refusals.entry("lab", "scope", "a4", 0);
  refusal.text = "pods failed to start there";
  book.refusals.enforce(refusal, Infinity);
  expect(listNodeProblems(book)).toEqual([
    { nodeID: "a2", state: "cordoned", reasons: [] },
    { nodeID: "a3", state: "not-ready", reasons: [] },
    { nodeID: "a4", state: "open", reasons: ["namespace lab: pods failed to start there"] },
  ]);
});
