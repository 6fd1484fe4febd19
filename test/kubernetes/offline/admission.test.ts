import { expect, test } from "vitest";
import { gpu, labelled, node, object, pod, runningOn } from "../support/objects.js";
import { submit } from "./submit.js";

test("a GPU pod tolerates the GPU taint only on a managed cluster", () => {
  const tainted = { spec: { taints: [{ key: gpu, value: "present", effect: "NoSchedule" }] } };
  const managed = labelled({ "eks.amazonaws.com/nodegroup": "gpu" });
  expect(submit(pod("p"), [node("a1", tainted, managed)]).nodes).toEqual(["a1"]);
  expect(submit(pod("p"), [node("a1", tainted)]).nodes).toEqual([]);
});

test("a priority comes from exported pods if its class is missing", () => {
  const high = { spec: { priorityClassName: "high" } };
  const running = pod("old", high, { spec: { priority: 7 } }, runningOn("a1"));
  expect(submit(pod("p", high), [node("a1"), running]).pods[0]?.priority).toBe(7);
  expect(submit(pod("p", high)).warnings).toContain('PriorityClass "high" was not found');
});

test("the default priority class, the LimitRange and the RuntimeClass apply", () => {
  const limits = [{ type: "Container", default: { cpu: 4, memory: 1000 } }];
  const { pods } = submit(pod("p", { spec: { runtimeClassName: "vm" } }), [
    node("a1"),
    object("v1", "LimitRange", "defaults", { spec: { limits } }),
    object("node.k8s.io/v1", "RuntimeClass", "vm", { overhead: { podFixed: { cpu: "250m" } } }),
    object("scheduling.k8s.io/v1", "PriorityClass", "batch", {
      value: 3,
      globalDefault: true,
      preemptionPolicy: "Never",
    }),
  ]);
  expect(pods).toMatchObject([
    { priority: 3, mayPreempt: false, resources: { vcore: 1250, memory: 1000 } },
  ]);
});

test("a pod-level limit is the request if no container has one", () => {
  const { pods } = submit(pod("p", { spec: { resources: { limits: { cpu: 4, memory: 1000 } } } }));
  expect(pods[0]?.resources).toMatchObject({ vcore: 1000, memory: 1000 });
});
