// Runs the commands of "Retire Kueue" in docs/guides/migrating.md, with Kueue's objects but not its controller.
import { execFile } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { crd, create } from "../bed/apply.js";
import { getProgram } from "../bed/programs.js";
import { until } from "../bed/until.js";
import { InstalledCluster, manifests, scheduledCondition } from "../support/installed-cluster.js";
import { clusterQueue, inLocalQueue, localQueue } from "../support/kueue-objects.js";
import { inNamespace, lastingJob, merge, nodes, object } from "../support/objects.js";

const root = join(import.meta.dirname, "../../..");
const cluster = new InstalledCluster({ hasControllers: true });
const inVision = inNamespace("vision");
const suspended = { spec: { suspend: true } };

const plain = lastingJob("", 1).spec.template;
const [bare, labelled] = [{ spec: plain.spec }, merge(plain, { metadata: { labels: { a: "b" } } })];
const ray = { headGroupSpec: { template: bare }, workerGroupSpecs: [{ template: labelled }] };
const roles = { Master: { template: plain }, Worker: { template: labelled } };
const replicatedJobs = [bare, labelled].map((template) => ({ template: { spec: { template } } }));
const leaderWorkerTemplate = { size: 2, leaderTemplate: bare, workerTemplate: plain };
/** The kinds of operators, each with a `spec` and the number of pod templates in that. */
const kinds: [string, string, Json, number][] = [
  ["jobset.x-k8s.io/v1alpha2", "JobSet", { suspend: true, replicatedJobs }, 2],
  ["leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", { leaderWorkerTemplate }, 2],
  [
    "kubeflow.org/v1",
    "PyTorchJob",
    { runPolicy: { suspend: true }, pytorchReplicaSpecs: roles },
    2,
  ],
  ["kubeflow.org/v2beta1", "MPIJob", { runPolicy: { suspend: true }, mpiReplicaSpecs: roles }, 2],
  ["trainer.kubeflow.org/v1alpha1", "TrainJob", { suspend: true }, 0],
  ["ray.io/v1", "RayJob", { suspend: true, rayClusterSpec: ray }, 2],
  ["ray.io/v1", "RayCluster", { suspend: true, ...ray }, 2],
];

/** Runs one shell block of a section of the guide. */
async function follow(heading: string, index: number): Promise<void> {
  const text = readFileSync(join(root, "docs/guides/migrating.md"), "utf8");
  const section = text.split(/^#+ /m).find((each) => each.startsWith(`${heading}\n`));
  const [, block] = [...section.matchAll(/^```sh\n(.*?)^```$/gms)][index];
  const script = `npx() { shift; node "${root}/dist/cli/main.js" "$@"; }\n${block}`;
  const PATH = `${dirname(await getProgram("kubectl"))}:${process.env.PATH}`;
  const { folder: cwd, kubeconfig: KUBECONFIG } = cluster.bed;
  const env = { ...process.env, PATH, KUBECONFIG };
  await promisify(execFile)("bash", ["-eo", "pipefail", "-c", script], { cwd, env });
}

function submit(items: readonly Json[], ...args: string[]): Promise<string> {
  const file = join(cluster.bed.folder, "manifest.json");
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  return cluster.bed.kubectl("create", "--validate=false", "-f", file, ...args);
}

/** The `spec` of an object in `vision` as admission would store it, as JSON. */
async function admit(...parts: Json[]): Promise<string> {
  const stored = await submit([merge(inVision, ...parts)], "--dry-run=server", "-ojson");
  return JSON.stringify(JSON.parse(stored).spec);
}

const sweep = (name: string, queue: string, ...more: Json[]): Json =>
  merge(lastingJob(name, 3), { spec: { completions: 30 } }, inVision, inLocalQueue(queue), ...more);

/** Waits until a Job has so many bound pods, and its other pods wait for the quota of a queue. */
function untilAtQuota(job: string, count: number, queue: string): Promise<void> {
  return until(async () => {
    const path = `/api/v1/namespaces/vision/pods?labelSelector=job-name=${job}`;
    const { items } = await cluster.bed.api.get(path);
    const pending = items.filter(({ spec }: Json) => !spec.nodeName);
    expect([items.length, pending.length]).toEqual([3, 3 - count]);
    for (const pod of pending) expect(scheduledCondition(pod)?.message).toContain(queue);
  });
}

beforeAll(async () => {
  const { bed } = cluster;
  const kueue = (kind: string): Json => crd("kueue.x-k8s.io/v1beta2", kind);
  const classes = {
    metadata: { name: "workloadpriorityclasses.kueue.x-k8s.io" },
    spec: { names: { plural: "workloadpriorityclasses" } },
  };
  const global = [
    ...["ClusterQueue", "Cohort", "ResourceFlavor"].map(kueue),
    merge(kueue("WorkloadPriorityClass"), classes),
  ].map((each) => merge(each, { spec: { scope: "Cluster" } }));
  const ofOperators = kinds.map(([apiVersion, kind]) => crd(apiVersion, kind));
  await create(bed, ...global, kueue("LocalQueue"), ...ofOperators);
  await bed.kubectl("wait", "--for=condition=Established", "--timeout=3m", "crd", "--all");
  await bed.kubectl("apply", "-f", join(manifests, "route-policy.yaml"));
  await bed.kubectl("create", "namespace", "vision");
  symlinkSync(join(root, "docs"), join(bed.folder, "docs"));
});

test("unedited workloads start without Kueue, and keep their quotas", async () => {
  const { bed } = cluster;
  await cluster.add(...nodes("a1 a2 a3 a4 a5 a6 a7 a8"));
  await submit([
    clusterQueue("large", 16),
    clusterQueue("small", 8),
    localQueue("vision/batch", "large"),
    localQueue("vision/trial", "small"),
    sweep("waiting", "trial", suspended),
  ]);

  await follow("Retire Kueue", 0);
  const queues = readFileSync(join(bed.folder, "queues.yaml"), "utf8");
  await cluster.setQueues({ data: { "queues.yaml": queues } });
  await cluster.start();
  await follow("Move a namespace", 0);
  await follow("Retire Kueue", 1);
  await until(async () =>
    expect(await admit(sweep("new", "batch", suspended))).toContain('"suspend":false'),
  );
  await follow("Retire Kueue", 2);
  await untilAtQuota("waiting", 1, "root.small");

  await submit([sweep("new", "batch", suspended)]);
  await untilAtQuota("new", 2, "root.large");
  await cluster.start();
  await submit([sweep("plain", "trial")]);
  await untilAtQuota("plain", 0, "root.small");

  const service = { selector: { matchLabels: { a: "b" } }, template: labelled };
  const always = merge(service, { template: { spec: { restartPolicy: "Always" } } });
  const services = ["Deployment", "StatefulSet"].map((kind) => ["apps/v1", kind, always, 1]);
  for (const [apiVersion, kind, spec, templates] of [...kinds, ...services]) {
    const workload = object(apiVersion, kind, "train", { spec });
    const admitted = await admit(workload, inLocalQueue("trial"));
    expect(admitted, kind).not.toContain('"suspend":true');
    expect(admitted.split('queue-name":"trial"'), kind).toHaveLength(templates + 1);
    expect(await admit(workload), kind).not.toMatch(/queue-name|"suspend":false/);
  }

  const unlabelled = merge(lastingJob("held", 1), suspended);
  expect(await admit(unlabelled)).toContain('"suspend":true');
  await bed.kubectl("label", "--overwrite", "namespace", "vision", "without-kueue=all");
  await until(async () => expect(await admit(unlabelled)).toContain('"suspend":false'));
});
