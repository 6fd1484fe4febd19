// One site of Kueue, in the scheduler, in dry runs and in simulations.
import { describe, expect, test } from "vitest";
import { loadRun } from "../../src/cli/input/load-run.js";
import { readRunSettings } from "../../src/cli/input/run-settings.js";
import type { WorkloadArguments } from "../../src/cli/input/workload-arguments.js";
import { findLeaf } from "../../src/query/placement.js";
import { simulate } from "../../src/sim/run/simulate.js";
import type { Json } from "../kubernetes/bed/api.js";
import { HandoverCluster } from "../kubernetes/support/handover-cluster.js";
import { clusterQueue, inLocalQueue, localQueue } from "../kubernetes/support/kueue-objects.js";
import {
  gpu,
  inNamespace,
  labelled,
  lastingJob,
  merge,
  nodes,
  object,
  pod,
  pods,
} from "../kubernetes/support/objects.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
let files = 0;
const write = (text: string): string => folder.file(`file-${files++}`, text);
const listOf = (items: readonly Json[]): string =>
  write(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
const print = (objects: readonly Json[]): string =>
  ganger("validate", listOf(objects), "--print").stdout;

const site = [
  clusterQueue("vision-cq", 16),
  clusterQueue("speech-cq", 8),
  clusterQueue("fast", 8, { cohortName: "lab" }),
  clusterQueue("Slow.v2", 8, { cohortName: "lab" }),
  clusterQueue("unused", 8),
  localQueue("vision/user-queue", "vision-cq"),
  localQueue("speech/user-queue", "speech-cq"),
  localQueue("audio/vision-cq", "speech-cq"),
  localQueue("robots/urgent", "fast"),
  localQueue("robots/batch.v2", "Slow.v2"),
  localQueue("swapped/fast", "Slow.v2"),
  localQueue("swapped/slow-v2", "fast"),
  localQueue("maps/a", "fast"),
  localQueue("maps/default", "vision-cq"),
  object("v1", "ResourceQuota", "all", inNamespace("speech"), {
    spec: { hard: { [`requests.${gpu}`]: 64 } },
  }),
];
const ofJob = (name: string): Json => ({
  metadata: { ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name, controller: true }] },
});

function run(workload: WorkloadArguments, queues: string) {
  const loaded = loadRun({ workload, settings: readRunSettings(queues), seed: 1 });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded));
  const { jobs } = simulate(loaded.workload, loaded.settings);
  return { leaves: jobs.map(({ queue }) => queue), warnings: loaded.warnings.join("\n") };
}
const simulated = (objects: readonly Json[], queues: string) =>
  run({ file: listOf(objects), nodes: `2x${gpu}=8,vcore=64`, runTime: 1000 }, queues);

function explain(queues: string, exported: readonly Json[], ...args: string[]) {
  const cluster = ["--nodes", listOf(nodes("a1 a2")), "--pods", listOf(exported)];
  return ganger("explain", ...cluster, "--queues", queues, ...args);
}
const explainedLeaves = (...args: Parameters<typeof explain>): string[] =>
  JSON.parse(explain(...args, "--json").stdout).applications.map(({ queue }: Json) => queue);

describe.each<[string, Json, Json, string]>([
  ["vision", inLocalQueue("user-queue"), {}, "root.vision-cq"],
  ["speech", inLocalQueue("user-queue"), {}, "root.speech-cq"],
  ["speech", {}, inLocalQueue("user-queue"), "root.speech-cq"],
  ["speech", {}, {}, "root.speech-cq"],
  ["speech", {}, inLocalQueue("vision-cq"), "root.speech-cq"],
  ["speech", {}, labelled({ queue: "root.vision-cq" }), "root.speech-cq"],
  ["speech", {}, labelled({ queue: "root.namespaces.speech" }), "root.speech-cq"],
  ["audio", inLocalQueue("vision-cq"), inLocalQueue("vision-cq"), "root.speech-cq"],
  ["robots", inLocalQueue("urgent"), {}, "root.lab.fast"],
  ["robots", {}, inLocalQueue("Urgent"), "root.lab.fast"],
  ["robots", inLocalQueue("batch.v2"), {}, "root.lab.slow-v2"],
  ["robots", inLocalQueue("urgent"), inLocalQueue("batch.v2"), "root.lab.fast"],
  ["robots", inLocalQueue("urgent"), labelled({ queue: "emails" }), "root.lab.fast"],
  ["robots", {}, labelled({ queue: "root.lab.fast" }), "root.lab.fast"],
  ["robots", {}, inLocalQueue("fast"), "root.lab.fast"],
  ["robots", {}, labelled({ "kueue.x-k8s.io/local-queue-name": "urgent" }), "root.lab.fast"],
  ["robots", {}, {}, "root.lab.slow-v2"],
  ["swapped", inLocalQueue("fast"), {}, "root.lab.slow-v2"],
  ["swapped", {}, inLocalQueue("slow-v2"), "root.lab.fast"],
  ["maps", inLocalQueue("a"), {}, "root.lab.fast"],
  ["maps", {}, {}, "root.vision-cq"],
  ["maps", inLocalQueue("misspelled"), {}, "root.vision-cq"],
  ["tools", {}, {}, "root.namespaces.tools"],
  ["tools", {}, inLocalQueue("vision-cq"), "root.namespaces.tools"],
  ["tools", {}, inLocalQueue("unused"), "root.namespaces.tools"],
  ["tools", {}, labelled({ queue: "root.namespaces.speech" }), "root.namespaces.tools"],
])("a Job in %s with %j, and %j on its pods, runs in %s", (namespace, own, ofPods, leaf) => {
  const job = merge(lastingJob("train", 1, ofPods), own, inNamespace(namespace));
  const member = pod("train-0", ofJob("train"), ofPods, inNamespace(namespace));

  test("in the scheduler, also after a change of leader", () => {
    const cluster = new HandoverCluster(print(site), job, member);
    expect(Object.values(cluster.leaves)).toEqual([leaf]);
    expect(Object.values(cluster.restart().leaves)).toEqual([leaf]);
  });

  test.each([
    ["the export", () => listOf(site)],
    ["the printed file", () => write(print(site))],
  ])("in dry runs and simulations with %s", (_, fileOf) => {
    const queues = fileOf();
    expect(explainedLeaves(queues, [job, member])).toEqual([leaf]);
    expect(explainedLeaves(queues, [], "--job", listOf([job]))).toEqual([leaf]);
    expect(simulated([job], queues).leaves).toEqual([leaf]);
  });
});

test("the label of a JobSet counts in dry runs and simulations", () => {
  const replicatedJobs = [{ name: "workers", template: { spec: lastingJob("", 1).spec } }];
  const set = object("jobset.x-k8s.io/v1alpha2", "JobSet", "train", { spec: { replicatedJobs } });
  const objects = [merge(set, inLocalQueue("urgent"), inNamespace("robots"))];
  for (const queues of [listOf(site), write(print(site))]) {
    expect(explainedLeaves(queues, [], "--job", listOf(objects))).toEqual(["root.lab.fast"]);
    expect(explain(queues, [], "--job", listOf(objects)).stderr).not.toMatch(/ignored|Kueue/);
    expect(simulated(objects, queues).leaves).toEqual(["root.lab.fast"]);
  }
});

test("a simulation with the printed file does not miss Kueue's quotas", () => {
  const job = merge(lastingJob("train", 1), inLocalQueue("urgent"), inNamespace("robots"));
  expect(simulated([job], write(print(site))).warnings).not.toContain("quotas are not applied");
});

test("what-if submits a job to the LocalQueues of the new file", () => {
  const job = merge(lastingJob("train", 2), inLocalQueue("user-queue"), inNamespace("speech"));
  const before = write(print(site.filter(({ kind }) => kind === "ClusterQueue")));
  const { stdout, stderr } = ganger(
    ...["what-if", "--nodes", listOf(nodes("a1 a2")), "--pods", listOf([]), "--queues", before],
    ...["--new-queues", write(print(site)), "--job", listOf([job])],
  );
  expect(stdout).toContain("root.speech-cq");
  expect(stderr).not.toContain("is ignored");
});

test.each([
  ["robots", true],
  ["vision", false],
])("an admitted pod in %s without its Job gets a warning: %s", (namespace, isWarned) => {
  const admitted = labelled({ "kueue.x-k8s.io/podset": "main" });
  const member = pod("train-0", ofJob("train"), admitted, inNamespace(namespace));
  expect(explain(listOf(site), [member]).stderr.includes("wrong ClusterQueue")).toBe(isWarned);
});

describe("the scheduler", () => {
  const sweep = (namespace: string, name: string, ...ofPods: Json[]): Json[] =>
    [
      merge(lastingJob("sweep", 4), { spec: { completions: 40 } }, inLocalQueue(name)),
      ...pods("sweep", 4, ofJob("sweep"), ...ofPods),
    ].map((each) => merge(each, inNamespace(namespace)));

  test.each([[{}], [inLocalQueue("user-queue")]])("keeps the quota, with %j on pods", (ofPods) => {
    const cluster = new HandoverCluster(print(site), ...sweep("vision", "user-queue", ofPods));
    expect(cluster.nodesOf("sweep")).toBe("a1 a2");
    expect(cluster.warnings.join()).not.toContain("is ignored");
  });

  test("tells a Job that its LocalQueue does not exist", () => {
    expect(new HandoverCluster(print(site), ...sweep("vision", "typo")).warnings.join()).toMatch(
      /Queue "typo" is ignored: .* root.vision-cq/,
    );
  });

  test("keeps a running Job in its queue if its label is edited", () => {
    const cluster = new HandoverCluster(print(site), ...sweep("maps", "a"));
    cluster.patch("Job/sweep", inLocalQueue("default")).restart();
    expect(Object.values(cluster.leaves)).toEqual(["root.lab.fast"]);
  });

  test("follows a LocalQueue that a new file points elsewhere", () => {
    const queues = [clusterQueue("closed", 0), clusterQueue("open", 8)];
    const fileFor = (name: string) => print([...queues, localQueue("vision/main", name)]);
    const cluster = new HandoverCluster(fileFor("closed"), pod("old", inNamespace("vision")));
    cluster.edit(fileFor("open")).add(...sweep("vision", "main"));
    expect([cluster.nodesOf("old"), cluster.nodesOf("sweep")]).toEqual(["", "a1"]);
  });

  test("evicts nothing when the file gets its LocalQueues", () => {
    const before = print(site.filter(({ kind }) => kind !== "LocalQueue"));
    const cluster = new HandoverCluster(before, ...sweep("vision", "user-queue"));
    cluster.edit(print(site)).wait(600_000).changeLeader().wait(600_000);
    expect([cluster.nodesOf("sweep"), cluster.evicted]).toEqual(["a1 a2 a3 a4", []]);
  });

  test("leaves the queues of Volcano open to namespaces without LocalQueues", () => {
    const volcano = object("scheduling.volcano.sh/v1beta1", "Queue", "shared", { spec: {} });
    const { partition } = new HandoverCluster(print([...site, volcano])).shim.book;
    const request = { applicationID: "a", ugi: { user: "ada" }, tags: { namespace: "tools" } };
    expect(findLeaf(partition, { ...request, queueName: "root.shared" })).toBe("root.shared");
  });
});

test("the printed file is valid, also with thousands of namespaces in a queue", () => {
  const many = Array.from({ length: 9000 }, (_, i) => localQueue(`team-${i}/main`, "fast"));
  for (const objects of [site, [...site, ...many]])
    expect(ganger("validate", "--strict", write(print(objects))).code).toBe(0);
});

test("validate names the LocalQueues that need attention, and no others", () => {
  const { stdout } = ganger("validate", listOf([...site, localQueue("lost/main", "gone")]));
  expect(stdout).toContain('LocalQueues without their ClusterQueue ("lost/main")');
  expect(stdout).toMatch(/several ClusterQueues.* \("robots", "swapped", "maps"\)/);
  expect(stdout).not.toContain("user-queue");
});

test("validate warns of an entry that names no LocalQueue", () => {
  const file = "partitions: [{ queues: [{ name: a, properties: { submit.localqueues: ml } }] }]";
  expect(ganger("validate", write(file)).stdout).toContain('invalid value "ml"');
});

test("a simulation names the jobs that a ClusterQueue does not accept", () => {
  const job = merge(lastingJob("train", 1), inLocalQueue("vision-cq"), inNamespace("tools"));
  expect(simulated([job], listOf(site)).warnings).toContain('"vision-cq" run without a quota');
});

test("the jobs of a log, which have no namespace, run in the queue that they name", () => {
  const file = write("at,run,team\n0,60,speech-cq\n1,60,fast\n2,60,unused\n3,60,other\n");
  const log = { file, nodes: `1x${gpu}=8`, columns: "submit=at,run=run,gpu=1,queue=team" };
  const leaves = ["root.speech-cq", "root.lab.fast", "root.unused", "root.other"];
  for (const queues of [listOf(site), write(print(site))])
    expect(run(log, queues).leaves).toEqual(leaves);
});

describe("a suspended workload", () => {
  const inVision = merge(inLocalQueue("user-queue"), inNamespace("vision"));
  const job = merge(lastingJob("train", 1), inVision, { spec: { suspend: true } });
  const pytorchReplicaSpecs = { Master: { template: job.spec.template } };
  const pyTorchJob = object("kubeflow.org/v1", "PyTorchJob", "train", inVision, {
    spec: { runPolicy: { suspend: true }, pytorchReplicaSpecs },
  });

  test.each([job, pyTorchJob])("is named by explain --job: $kind", (workload) => {
    const { stderr } = explain(write(print(site)), [], "--job", listOf([workload]));
    expect(stderr).toMatch(/"train": It is suspended.* without-kueue/);
  });

  test("needs no warning in a simulation", () => {
    expect(simulated([job], write(print(site))).warnings).not.toContain("suspended");
  });

  test("is named in an export", () => {
    const { stderr } = explain(write(print(site)), [job, lastingJob("other", 1)]);
    expect(stderr).toMatch(/1 Job is suspended.*spec.suspend.*: vision\/train\n/);
  });
});
