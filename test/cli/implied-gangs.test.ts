// `explain` and `simulate` on manifests and exports that declare no gang.
import { describe, expect, test } from "vitest";
import { readPod } from "../../src/kubernetes/objects/pods/read-pod.js";
import { streamObjects } from "../../src/kubernetes/offline/stream-objects.js";
import type { Json } from "../kubernetes/bed/api.js";
import {
  container,
  foreign,
  merge,
  nodes,
  object,
  pod,
  pods,
  runningOn,
} from "../kubernetes/support/objects.js";
import {
  minimumKey,
  mpiJob,
  pytorchJob,
  ray,
  stating,
} from "../kubernetes/support/unedited-workloads.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const save = (name: string, items: Json[]) =>
  folder.file(name, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
const twoNodes = () => `--nodes=${save("nodes.json", nodes("a1 a2"))}`;

const queues = "--queues=docs/kubernetes/queues.yaml";

const jobSpec = (size: number, template: Json = {}) => ({
  parallelism: size,
  completions: size,
  completionMode: "Indexed",
  template: merge(container(8), template),
});
const named = { spec: { subdomain: "train" } };
const manifest = (apiVersion: string, kind: string, spec: Json) =>
  object(apiVersion, kind, "train", { spec });
const jobSet = (replicatedJobs: Json[], more: Json = {}) =>
  manifest("jobset.x-k8s.io/v1alpha2", "JobSet", { replicatedJobs, ...more });
const kubeflow = (kind: string, field: string, replicas: number, template: Json, more: Json = {}) =>
  manifest("kubeflow.org/v1", kind, {
    [field]: { Worker: { replicas, template: merge(container(8), template) } },
    ...more,
  });
const rayCluster = (replicas: number, template: Json) => ({
  headGroupSpec: { template: merge(container(0), template) },
  workerGroupSpecs: [{ replicas, template: merge(container(8), template) }],
});

/** By kind, a manifest of so many pods of a node each, which are merged with a template. */
const gangs: Record<string, (size: number, template: Json) => Json> = {
  Job: (size, template) => manifest("batch/v1", "Job", jobSpec(size, merge(named, template))),
  "Job without a name": (size, template) => ({
    ...gangs["Job"](size, template),
    metadata: { generateName: "train-" },
  }),
  CronJob: (size, template) =>
    manifest("batch/v1", "CronJob", {
      jobTemplate: { spec: jobSpec(size, merge(named, template)) },
    }),
  JobSet: (replicas, template) =>
    jobSet([{ name: "slice", replicas, template: { spec: jobSpec(1, template) } }]),
  LeaderWorkerSet: (size, template) =>
    manifest("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", {
      leaderWorkerTemplate: { size, workerTemplate: merge(container(8), template) },
    }),
  PyTorchJob: (size, template) => kubeflow("PyTorchJob", "pytorchReplicaSpecs", size, template),
  JAXJob: (size, template) => kubeflow("JAXJob", "jaxReplicaSpecs", size, template),
  TFJob: (size, template) => kubeflow("TFJob", "tfReplicaSpecs", size, template),
  XGBoostJob: (size, template) => kubeflow("XGBoostJob", "xgbReplicaSpecs", size, template),
  MPIJob: (size, template) => kubeflow("MPIJob", "mpiReplicaSpecs", size, template),
  RayJob: (size, template) =>
    manifest("ray.io/v1", "RayJob", { rayClusterSpec: rayCluster(size, template) }),
};

const explain = (job: Json, ...args: string[]) =>
  ganger(
    "explain",
    queues,
    twoNodes(),
    `--pods=${save("pods.json", [])}`,
    `--job=${save("job.json", [job])}`,
    ...args,
  );

function countPlaced(job: Json): number {
  const { applications } = JSON.parse(explain(job, "--json").stdout);
  return applications.flatMap(({ pods }) => pods).filter(({ nodeName }) => nodeName).length;
}

const simulate = (job: Json) =>
  JSON.parse(
    ganger("simulate", save("jobs.json", [job]), twoNodes(), "--run-time=1h", "--json").stdout,
  ).total;

describe.each(Object.entries(gangs))("a %s", (kind, create) => {
  test("starts whole or not at all, and explain says why and what helps", () => {
    expect(countPlaced(create(2, {}))).toBeGreaterThanOrEqual(2);
    expect(countPlaced(create(3, {}))).toBe(0);
    expect(explain(create(3, {})).stdout).toMatch(
      RegExp(`It is a gang of [34] pods, because .*${minimumKey}`),
    );
  });

  test("starts in part with a minimum of 1", () => {
    expect(countPlaced(create(3, stating(1)))).toBeGreaterThanOrEqual(2);
  });

  if (kind !== "CronJob")
    test("is a gang in a simulation", () => {
      expect(simulate(create(2, {}))).toMatchObject({ gangs: 1 });
      expect(simulate(create(2, stating(1)))).toMatchObject({ gangs: 0 });
    });
});

test.each([
  [
    "a JobSet without host names",
    merge(gangs["JobSet"](3, {}), { spec: { network: { enableDNSHostnames: false } } }),
  ],
  [
    "an elastic PyTorchJob",
    merge(gangs["PyTorchJob"](3, {}), {
      spec: { elasticPolicy: { minReplicas: 2, maxReplicas: 3 } },
    }),
  ],
  [
    "a TFJob with dynamic workers",
    merge(gangs["TFJob"](3, {}), { spec: { enableDynamicWorker: true } }),
  ],
  [
    "an autoscaling RayJob",
    merge(gangs["RayJob"](3, {}), { spec: { rayClusterSpec: { enableInTreeAutoscaling: true } } }),
  ],
  ["a RayCluster", manifest("ray.io/v1", "RayCluster", rayCluster(3, {}))],
])("%s starts in part", (_, job) => {
  expect(countPlaced(job)).toBeGreaterThanOrEqual(2);
});

test("a simulation names the annotation if an implied gang can never fit", () => {
  const jobs = save("jobs.json", [gangs["JobSet"](3, {})]);
  expect(ganger("simulate", jobs, twoNodes(), "--run-time=1h").stderr).toContain(minimumKey);
});

test("the stages of a JobSet need not fit at the same time", () => {
  const stage = (name: string, after?: string) => ({
    name,
    dependsOn: after ? [{ name: after, status: "Complete" }] : [],
    template: { spec: jobSpec(2) },
  });
  const set = jobSet([stage("prepare"), stage("train", "prepare"), stage("evaluate", "train")]);
  expect(simulate(set)).toMatchObject({ gangs: 3 });
  expect(countPlaced(set)).toBe(2);
});

test.each([
  [
    "on a JobSet itself",
    merge(gangs["JobSet"](3, {}), stating(1)),
    "it is on the JobSet, not on its pods",
  ],
  [
    "on the pods of a Deployment",
    manifest("apps/v1", "Deployment", { template: merge(container(8), stating(2)) }),
    "this kind of workload needs a PodGroup",
  ],
  ["that is no number", merge(gangs["Job"](3, {}), stating("two")), "expected a number of pods"],
])("a minimum %s gets a warning", (_, job, advice) => {
  expect(explain(job).stderr).toContain(`${minimumKey} is ignored: ${advice}`);
});

describe("the check before a migration", () => {
  /** A Job of kube-scheduler with its pods, of which the first run on these nodes. */
  function exported(name: string, size: number, ...on: string[]): Json[] {
    const ownerReferences = [{ kind: "Job", name, uid: name, controller: true }];
    const own = pods(name, size, foreign, named, {
      metadata: { namespace: "default", ownerReferences },
    });
    return [
      ...own.map((each, i) => (on[i] ? merge(each, runningOn(on[i])) : each)),
      object("batch/v1", "Job", name, { spec: jobSpec(size, named) }),
    ];
  }
  const check = (items: Json[]) =>
    ganger(
      "explain",
      queues,
      twoNodes(),
      `--pods=${save("pods.json", items)}`,
      "--scheduler-name=default-scheduler",
    );
  const items = [
    ...exported("fits", 2),
    ...exported("partial", 5, "a1", "a2"),
    ...exported("waiting", 3),
  ];

  test("lists the workloads that become gangs, and first those that would never start", () => {
    expect(check(items).stdout.split("\n").slice(0, 5)).toEqual([
      "These workloads declare no gang, but would be gangs under ganger:",
      expect.stringMatching(
        `Job/partial" would never start: it is a gang of 5 pods.*${minimumKey}`,
      ),
      expect.stringMatching('Job/waiting" would never start: it is a gang of 3 pods'),
      expect.stringMatching('Job/fits": it is a gang of 2 pods'),
      "",
    ]);
  });

  test("lists none once the scheduler follows the rule", () => {
    const bound = merge(
      items.find(({ spec }) => spec.nodeName),
      { metadata: { name: "b", annotations: { "ganger/minimum": "2" } } },
    );
    expect(check([...items, bound]).stdout).not.toContain("These workloads");
  });

  test("asks for the Jobs if the export lacks them", () => {
    expect(check(items).stderr).not.toContain("pods,jobs");
    expect(check(items.filter(({ kind }) => kind === "Pod")).stderr).toContain(
      "kubectl get pods,jobs",
    );
  });
});

test.each([
  ["PyTorchJob", pytorchJob("train", 4, 2).parts[0], 2],
  ["RayJob", ray("RayJob", "train", 4).parts[0], Infinity],
  [
    "elastic MPIJob",
    mpiJob("train", 4, { main: { args: ["/etc/mpi/discover_hosts.sh"] } }).parts[1],
    1,
  ],
])("a large export keeps what shows the minimum of a %s", (_, part, minimum) => {
  const [kind, name] = part.owner.split("/");
  const owned = { metadata: { ownerReferences: [{ kind, name, controller: true }] } };
  const other = pod("other", container(8, { env: [{ name: "A", value: "b" }], args: ["c"] }));
  const items = [pod("a", container(8, part.main), part.pod, owned), other];
  const { objects } = streamObjects([JSON.stringify({ kind: "List", items })]);
  expect(readPod(objects[0]).coupling.evidence.minimum).toBe(minimum);
  expect(Object.keys(objects[1].spec.containers[0])).toEqual(["name", "image", "resources"]);
});
