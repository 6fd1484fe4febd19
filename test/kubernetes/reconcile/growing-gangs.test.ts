import { describe, expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  composite,
  inPodGroup,
  inQueue,
  merge,
  nodes,
  pod,
  podGroup,
  pods,
} from "../support/objects.js";

const hour = 3_600_000;
const member = inPodGroup("train");
const all = { spec: { disruptionMode: { all: {} } } };
const minCount = (count) => ({ spec: { schedulingPolicy: { gang: { minCount: count } } } });
const flat = [podGroup("train", 2, {}, "v1beta1"), ...pods("train", 2, member)];

describe.each([
  ["disruptionMode: all", flat, all],
  ["ganger/disruption: gang", flat, annotated({ "ganger/disruption": "gang" })],
  ["a parent and disruptionMode: all", composite(1, ["train"]), all],
])("a running group with %s whose minCount is raised", (_, objects, mode) => {
  const declared = objects.map((each) => (each.kind === "PodGroup" ? merge(each, mode) : each));
  const raise = () =>
    new ObjectCluster([...nodes("a1 a2"), ...declared])
      .wait(hour)
      .patch("PodGroup/train", minCount(4))
      .wait(hour)
      .add(...pods("new", 2, member))
      .wait(hour);

  test("keeps running, and grows as nodes come", () => {
    const cluster = raise()
      .add(...nodes("a3"))
      .wait(hour)
      .add(...nodes("a4"));
    expect([cluster.nodesOf("new"), cluster.evicted]).toEqual(["a3 a4", []]);
  });

  test("is evicted below its former minimum", () => {
    expect(raise().delete("Node/a1", "Pod/train-0").wait(hour).evicted).toEqual(["train-1"]);
  });

  test("is evicted below the new minimum once it has reached that", () => {
    const cluster = raise()
      .add(...nodes("a3 a4"))
      .delete("Node/a1", "Pod/train-0");
    cluster
      .add(pod("replacement", member))
      .patch("PodGroup/train", annotated({ "ganger/grace-period-seconds": "600" }));
    expect(cluster.wait(hour).evicted.sort()).toEqual(["new-0", "new-1", "train-1"]);
  });

  test("is preempted as a unit, and then needs the new minimum", () => {
    const cluster = raise()
      .add(pod("urgent", inQueue("org.prod")))
      .wait(60_000);
    expect(cluster.evicted.sort()).toEqual(["train-0", "train-1"]);
    expect(cluster.delete("Pod/urgent", "Pod/train-0", "Pod/train-1").wait(hour).nodesOf("")).toBe(
      "",
    );
  });
});
