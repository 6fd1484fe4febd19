// Edits that change where pods fit, although the core gets no request for them.
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import {
  container,
  foreign,
  inTaskGroups,
  labelled,
  pod,
  rack,
  runningOn,
} from "../support/objects.js";
import { bound, clusterOf } from "../support/operator-pods.js";
import { record } from "../support/recording.js";

const folder = new Folder();
const minute = 60_000;
const tolerations = [{ key: "pool", operator: "Exists" }];
const minResource = { cpu: "1" };
const withWorkers = (fields: object) =>
  inTaskGroups("train", [
    { name: "driver", minMember: 1, minResource },
    { name: "workers", minMember: 8, minResource, ...fields },
  ]);

test.each([
  ["tolerations", {}],
  ["nodeSelector", { tolerations, nodeSelector: { [rack]: "typo" } }],
])("a replay follows an edit of a task group's %s", async (name, wrong) => {
  const path = join(folder.path, name);
  const taints = [{ key: "pool", effect: "NoSchedule" }];
  const cluster = clusterOf("a1").patch("Node/a1", { spec: { taints } });
  const recording = record(cluster, path);
  cluster.add(pod("driver", container(0), withWorkers(wrong), { spec: { tolerations } }));
  expect(bound(cluster.wait(minute), "driver")).toBe(0);
  cluster.patch("Pod/driver", withWorkers({ tolerations })).wait(minute);
  await recording.flush();
  expect(cluster.objects.get("Pod/driver").spec.nodeName).toBe("a1");
  expect(ganger("replay", path)).toMatchObject({ code: 0, stderr: "" });
});

test.each([
  ["ganger", {}],
  ["another scheduler", foreign],
])("a replay follows the labels of a pod that %s has bound", async (name, scheduler) => {
  const path = join(folder.path, name);
  const labels = { role: "primary" };
  const term = { labelSelector: { matchLabels: labels }, topologyKey: rack };
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  const cluster = clusterOf("a1", [pod("server", container(1), scheduler, runningOn("a1"))]);
  const recording = record(cluster, path);
  await recording.flush();
  cluster.add(pod("client", container(1), { spec: { affinity: { podAffinity } } }));
  expect(bound(cluster.wait(minute), "client")).toBe(0);
  cluster.patch("Pod/server", labelled(labels)).wait(minute);
  await recording.flush();
  expect(bound(cluster, "client")).toBe(1);
  expect(ganger("replay", path)).toMatchObject({ code: 0, stderr: "" });
});
