import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { slow } from "../../support/tiers.js";
import { claimingPod, gpuClass, gpuNode, gpus, where, withAttributes } from "../support/devices.js";
import {
  annotated,
  claim,
  container,
  foreign,
  inQueue,
  labelled,
  mounting,
  node,
  object,
  pod,
  pods,
  runningOn,
  tenantLabel,
  yunikorn,
} from "../support/objects.js";
import { clusterOf, group, inGroup, ownedBy } from "../support/operator-pods.js";
import { record } from "../support/recording.js";

const folder = new Folder();
const minute = 60_000;
let count = 0;
const newFolder = () => join(folder.path, `recording-${count++}`);
const filesIn = (path) => readdirSync(path).map((name) => join(path, name));
const explain = (path, ...args) => ganger("explain", "--state", path, ...args);
const sentenceOf = (path, ...args) =>
  JSON.parse(explain(path, "--json", ...args).stdout).applications[0].pods[0].waitsFor.sentence;

const apart = {
  spec: {
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { labelSelector: { matchLabels: { app: "db" } }, topologyKey: "kubernetes.io/hostname" },
        ],
      },
    },
  },
};
const tainted = { spec: { taints: [{ key: "repair", effect: "NoSchedule" }] } };

const reasons = {
  "a full cluster": [pod("other", runningOn("a1")), pod("p")],
  "a quota": [node("a2"), pod("other", inQueue("small")), pod("p", inQueue("small"))],
  "a taint": [node("a1", tainted), pod("p")],
  "a node selector": [pod("p", { spec: { nodeSelector: { disk: "ssd" } } })],
  "a pod of another scheduler": [
    pod("db", container(0), foreign, labelled({ app: "db" }), runningOn("a1")),
    pod("p", apart),
  ],
  "a missing PodGroup": [pod("p", inGroup("none"))],
  "missing members": [group("g", 3), pod("p", inGroup("g"))],
  "an invalid declaration": [pod("p", annotated({ [`${yunikorn}/task-groups`]: "[" }))],
  "a device selector": [
    gpuClass,
    ...gpuNode("b1", [withAttributes({ model: "small" })]),
    ...claimingPod("p", gpus(1, where('model == "large"'))),
  ],
  "devices in use": [
    gpuClass,
    ...gpuNode("b1", 2),
    ...claimingPod("first", gpus(2)),
    ...claimingPod("p", gpus(1)),
  ],
  "a binding condition": [
    gpuClass,
    ...gpuNode("b1", [{ bindingConditions: ["Attached"], bindingFailureConditions: ["Broken"] }]),
    ...claimingPod("p", gpus(1)),
  ],
  "an unbound claim": [claim("data", "none"), pod("p", mounting("data"))],
};

test.each(
  Object.keys(reasons).flatMap((name) => [
    [name, "before"],
    [name, "after"],
  ]),
)(
  "explain repeats the reason of the live cluster: %s, %s the recording began",
  async (name, when) => {
    const [cluster, path] = [clusterOf("a1", when === "before" ? reasons[name] : []), newFolder()];
    const recording = record(cluster, path);
    if (when === "after") cluster.add(...reasons[name]);
    cluster.wait(minute);
    await recording.flush();
    expect(sentenceOf(path, "p")).toBe(cluster.pending("p")?.sentence ?? "pending");
    expect(ganger("replay", path).code).toBe(0);
  },
);

test("--at, replay and report span a change of leader", slow, async () => {
  const [cluster, path] = [clusterOf("a1 a2"), newFolder()];
  const first = record(cluster, path);
  cluster.add(group("old", 2), ...pods("old", 2, inGroup("old"))).wait(minute);
  cluster.add(group("new", 2), ...pods("new", 2, inGroup("new"))).wait(minute);
  const { sentence } = cluster.pending("new-0");
  await first.flush();
  const second = record(cluster.restart(), path);
  cluster.wait(minute).delete("Pod/old-0", "Pod/old-1").wait(minute);
  await second.flush();

  expect(sentenceOf(path, "new", "--at", "1970-01-01T00:01:30Z")).toBe(sentence);
  expect(explain(path, "new").stdout).not.toContain(sentence);
  expect(explain(path, "--at", "1970-01-01T00:00:01Z").stderr).toContain("and no further");
  expect(ganger("replay", path).code).toBe(0);
  const report = ganger("report", path, "--out", join(folder.path, "report.html"));
  expect([report.code, report.stdout]).toEqual([
    0,
    expect.stringMatching(/1 done, 0 rejected, 1 running/),
  ]);
});

test("no environment variable, command or other annotation is recorded", async () => {
  const secret = container(1, {
    command: ["secret"],
    args: ["secret"],
    env: [{ name: "secret", value: "secret" }],
  });
  const applied = annotated({ "kubectl.kubernetes.io/last-applied-configuration": "secret" });
  const objects = (name) => [
    group(name, 1, undefined, applied),
    pod(name, secret, applied, inGroup(name)),
    pod(`${name}-other`, secret, applied, foreign, runningOn("a1")),
  ];
  const [cluster, path] = [clusterOf("a1", objects("early")), newFolder()];
  const recording = record(cluster, path);
  cluster.add(...objects("late")).wait(minute);
  await recording.flush();
  const text = filesIn(path)
    .map((file) => gunzipSync(readFileSync(file)).toString())
    .join();
  expect([text.includes("late-other"), text.includes("secret")]).toEqual([true, false]);
});

test("a recording that is cut off at any byte stays readable", slow, async () => {
  const [cluster, path] = [clusterOf("a1"), newFolder()];
  const recording = record(cluster, path);
  await recording.flush();
  const [file] = filesIn(path);
  const snapshotSize = statSync(file).size;
  for (const each of pods("p", 3)) {
    cluster.add(each).wait(minute);
    await recording.flush();
  }
  const whole = readFileSync(file);
  for (let size = snapshotSize; size < whole.length; size += 31) {
    writeFileSync(file, whole.subarray(0, size));
    expect([size, ganger("replay", path).code]).toEqual([size, 0]);
  }
  writeFileSync(file, whole.subarray(0, 100));
  expect(ganger("replay", path).stderr).toContain("has no complete snapshot");
});

test("scheduling goes on while the folder cannot be written, and recording resumes", async () => {
  const blocker = folder.file("blocker", "");
  const [cluster, path] = [clusterOf("a1"), join(blocker, "recording")];
  const recording = record(cluster, path);
  await recording.flush();
  expect(cluster.add(pod("p")).wait(3000).nodesOf("p")).toBe("a1");
  expect(recording.recorder.hasStopped).toBe(true);
  rmSync(blocker);
  cluster.wait(minute).add(pod("q")).wait(minute);
  await recording.flush();
  expect(recording.notices).toEqual([
    expect.stringMatching(/^warn: .*stopped/),
    "info: recording has resumed",
  ]);
  expect(recording.recorder.hasStopped).toBe(false);
  expect(sentenceOf(path, "q")).toBe(cluster.pending("q").sentence);
});

test("only the oldest segments are deleted to stay within the limit", slow, async () => {
  const [cluster, path, limit] = [clusterOf("a1"), newFolder(), 100_000];
  const recording = record(cluster, path, limit);
  await recording.flush();
  writeFileSync(join(path, "notes.txt"), "");
  for (let i = 0; i < 80; i++) {
    cluster.add(pod(`p${i}`, labelled({ noise: randomBytes(2000).toString("hex") })));
    cluster.wait(3000).delete(`Pod/p${i}`);
    await recording.flush();
    const size = filesIn(path).reduce((sum, file) => sum + statSync(file).size, 0);
    expect(size).toBeLessThanOrEqual(limit);
  }
  expect(readdirSync(path)).toContain("notes.txt");
  expect([recording.notices, ganger("replay", path).code]).toEqual([[], 0]);
  expect(explain(path, "--at", "1970-01-01T00:00:10Z").stderr).toContain("and no further");
});

test("a Job is found by its name, and a time after the end gives a warning", async () => {
  const [cluster, path] = [clusterOf("a1", [pod("other")]), newFolder()];
  const recording = record(cluster, path);
  const selector = { spec: { nodeSelector: { disk: "ssd" } } };
  cluster.add(pod("train-x1", ownedBy("Job", "train"), selector)).wait(minute);
  await recording.flush();
  const { sentence } = cluster.pending("train-x1");
  for (const name of ["train", "default/train", "default/train-x1"])
    expect(sentenceOf(path, name)).toBe(sentence);
  expect(ganger("replay", path).stdout).toContain(sentence);
  expect(explain(path, "--at", "1970-01-02T00:00:00Z").stderr).toContain("nothing was recorded");
  expect(ganger("replay", filesIn(path)[0]).stderr).toContain("name its folder");
});

test("a quiet time gives no warning, before a later call or at the end", async () => {
  const [cluster, path] = [clusterOf("a1", [pod("first"), pod("second")]), newFolder()];
  const { recorder } = record(cluster, path);
  cluster.wait(60 * minute).add(pod("third"));
  await recorder.flush(120 * minute);
  const warningAt = (time) => ganger("explain", "second", "--state", path, "--at", time).stderr;
  expect(["1970-01-01T00:50:00Z", "1970-01-01T01:50:00Z"].map(warningAt)).toEqual(["", ""]);
  expect(warningAt("1970-01-01T02:10:00Z")).toContain("nothing was recorded");
});

test("a new segment begins if the open one is deleted", async () => {
  const [cluster, path] = [clusterOf("a1"), newFolder()];
  const recording = record(cluster, path);
  await recording.flush();
  rmSync(filesIn(path)[0]);
  cluster.add(...pods("p", 2)).wait(3000);
  await recording.flush();
  cluster.wait(minute).wait(minute);
  await recording.flush();
  expect(sentenceOf(path, "p-1")).toBe(cluster.pending("p-1").sentence);
});

test("a change of namespace labels is replayed", async () => {
  const term = {
    labelSelector: { matchLabels: { app: "db" } },
    namespaceSelector: { matchLabels: { team: "a" } },
    topologyKey: "kubernetes.io/hostname",
  };
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  const cluster = clusterOf("a1", [
    object("v1", "Namespace", "default"),
    pod("db", container(0), labelled({ app: "db" })),
    pod("p", { spec: { affinity: { podAffinity } } }),
  ]);
  const path = newFolder();
  const recording = record(cluster, path);
  cluster.patch("Namespace/default", labelled({ team: "a" })).wait(minute);
  await recording.flush();
  expect([cluster.nodesOf("p"), ganger("replay", path).code]).toEqual(["a1", 0]);
});

test("a simulation warns of a node that was used, and tainted by the end", async () => {
  const [cluster, path] = [clusterOf("a1 a2"), newFolder()];
  const recording = record(cluster, path);
  cluster
    .add(...pods("p", 2))
    .wait(minute)
    .patch("Node/a2", tainted);
  await recording.flush();
  expect(ganger("simulate", path).stderr).toContain("leaves out 1 node");
});

test("a recording follows a pod that is adopted and given back", async () => {
  const old = pod("old", container(1), foreign, runningOn("a1"), labelled({ app: "db" }));
  const [cluster, path] = [clusterOf("a1", [old]), newFolder()];
  const recording = record(cluster, path);
  for (const value of ["true", "false"]) {
    cluster.wait(minute).add(object("v1", "Namespace", "default", tenantLabel(value)));
    expect(cluster.add(pod(`p-${value}`, container(1), apart)).nodesOf("p-")).toBe("");
  }
  await recording.flush();
  expect(ganger("replay", path)).toMatchObject({ code: 0, stderr: "" });
});
