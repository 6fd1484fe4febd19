import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import {
  inPodGroup,
  inVolcano,
  labelled,
  pod,
  podGroup,
  pods,
  runningOn,
  volcanoGroup,
} from "../support/objects.js";
import { live, offline, ofJob } from "../support/three-nodes.js";

const native = inPodGroup("train");

test("deleting or editing the PodGroup of a running gang does not lift its quota", () => {
  const group = volcanoGroup({ minMember: 1, queue: "small" });
  const cluster = live([group, ...pods("train", 3, inVolcano)]);
  expect(cluster.add(volcanoGroup({ minMember: 1 })).nodesOf("")).toBe("a1");
  cluster.delete("PodGroup/train").add(pod("next", labelled({ queue: "root.small" })));
  expect(cluster.nodesOf("")).toBe("a1");
  expect(cluster.delete("Pod/next").restart().nodesOf("")).toBe("a1");
  expect(cluster.pending("train-1")?.sentence).toContain("there is no PodGroup");
  expect(cluster.add(group).pending("train-1")?.queue).toBe("root.small");
});

test.each<[string, Json[]]>([
  ["missing", []],
  ["invalid", [podGroup("train", -1)]],
])("beside a running member, pods wait while their PodGroup is %s", (_, groups) => {
  const objects = [...groups, pod("first", native, runningOn("a1")), ...pods("train", 2, native)];
  const cluster = live(objects);
  expect(offline(objects) + cluster.nodesOf("train")).toBe("");
  expect(cluster.add(podGroup("train", 3)).nodesOf("train")).toBe("b1 b2");
});

test.each<[string, (attempt: string) => Json]>([
  ["a recreated Job", ofJob],
  ["a restarted JobSet", (attempt) => labelled({ "jobset.sigs.k8s.io/restart-attempt": attempt })],
])("earlier successes do not lower the minimum of %s", (_, inAttempt) => {
  const objects = [
    podGroup("train", 3),
    pod("old", native, inAttempt("0"), runningOn("a1", "Succeeded")),
    ...pods("train", 2, native, inAttempt("1")),
  ];
  const cluster = live(objects);
  expect(offline(objects) + cluster.nodesOf("train")).toBe("");
  expect(cluster.add(pod("train-2", native, inAttempt("1"))).nodesOf("train")).toBe("a1 b1 b2");
});
