import { join } from "node:path";
import { expect, test } from "vitest";
import { configureRequest } from "../../../src/protocol/config/index.js";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import {
  annotated,
  container,
  gpu,
  labelled,
  object,
  pod,
  pods,
  queueFile,
  rack,
} from "../support/objects.js";
import {
  bound,
  clusterOf,
  group,
  inGroup,
  inPhase,
  inRackOf,
  job,
  ownedBy,
} from "../support/operator-pods.js";
import { record } from "../support/recording.js";

const folder = new Folder();
const minute = 60_000;
const ofJob = [inGroup("train"), ownedBy("Job", "train")];

test("a simulation does not count a stand-in as a pod", async () => {
  const path = join(folder.path, "stand-in");
  const objects = [group("train", 2), job("train", 2), ...pods("train", 2, ...ofJob)];
  const cluster = clusterOf("a1 a2", objects).patch("Pod/train-0", inPhase("Failed"));
  // With an invalid queue file, the recording begins before the places are restored.
  const load = (text: string) => cluster.tell({ kind: "queues", request: configureRequest(text) });
  cluster.unseen(() => cluster.restart()).unseen(() => load("partitions: 5"));
  const recording = record(cluster, path);
  load(queueFile).wait(minute);
  cluster.add(pod("retry", ...ofJob)).wait(minute);
  await recording.flush();
  const { code, stdout } = ganger("replay", path);
  expect([code, stdout]).toEqual([0, expect.stringContaining("#lost-0")]);
  const { done, total } = JSON.parse(ganger("simulate", path, "--json").stdout);
  expect([done, total.gangs]).toEqual([1, 1]);
  expect(ganger("simulate", path, "--resource=pods").stdout).toContain("pods hours");
});

test("a replay knows the labels of a place that is older than the recording", async () => {
  const path = join(folder.path, "labels");
  const labels = { app: "train" };
  const member = (node: string) =>
    pod(node, ...ofJob, container(1), labelled(labels), inRackOf(node));
  const cluster = clusterOf("a1 b1", [
    group("train", 2),
    job("train", 2),
    member("a1"),
    member("b1"),
  ]);
  const term = { labelSelector: { matchLabels: labels }, topologyKey: rack };
  const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  const recording = record(cluster.patch("Pod/b1", inPhase("Failed")), path);
  cluster.add(pod("other", container(1), { spec: { affinity: { podAntiAffinity } } })).wait(minute);
  await recording.flush();
  expect([bound(cluster, "other"), ganger("replay", path).stderr]).toEqual([0, ""]);
});

test.each(["before", "after"])(
  "a replay holds minResources on the same nodes, if the gang came %s the recording began",
  async (when) => {
    const path = join(folder.path, when);
    const spark = [group("spark", 1, 2), pod("driver", inGroup("spark"), inRackOf("b1"))];
    const blockers = pods("first", 1, inRackOf("b1"));
    const cluster = clusterOf("a1 a2 b1 b2", blockers);
    if (when === "before") cluster.add(...spark).wait(minute);
    const recording = record(cluster, path);
    if (when === "after") cluster.add(...spark);
    cluster.wait(minute).delete("Pod/first-0").wait(minute);
    cluster.add(...pods("other", 3)).wait(minute);
    await recording.flush();
    expect([cluster.nodesOf("other"), ganger("replay", path).stderr]).toEqual(["a1 a2", ""]);
  },
);

test("a changed namespace quota replays, and adds no job to a simulation", async () => {
  const path = join(folder.path, "quota");
  const quota = (gpus: number) => {
    const annotations = { "yunikorn.apache.org/namespace.quota": `{"${gpu}": "${gpus}"}` };
    return object("v1", "Namespace", "default", annotated(annotations));
  };
  const cluster = clusterOf("a1 a2", [quota(8)]);
  const recording = record(cluster, path);
  cluster.add(...pods("p", 2, labelled({ applicationId: "sweep" }))).wait(minute);
  expect(bound(cluster.add(quota(16)).wait(minute), "p")).toBe(2);
  await recording.flush();
  expect(ganger("replay", path).code).toBe(0);
  // Outside a gang, each pod is simulated as a job.
  const { done, total } = JSON.parse(ganger("simulate", path, "--json").stdout);
  expect([done, total.gangs]).toEqual([2, 0]);
});
