import { assert, describe, expect, test } from "vitest";
import { readManifests, simulate } from "../../../src/sim/index.js";

const hour = 3_600_000;
const gpu = "nvidia.com/gpu";
const at = (minute: number) => new Date(Date.UTC(2026, 2, 2, 0, minute)).toJSON();

const template = ({ metadata = {}, spec = {}, gpus = 1 } = {}) => ({
  metadata,
  spec: { containers: [{ name: "c", resources: { limits: { [gpu]: gpus } } }], ...spec },
});
const object = (apiVersion: string, kind: string, spec: object, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: "a", ...metadata },
  spec,
});
const job = (pods: number, link = {}, metadata = {}) =>
  object("batch/v1", "Job", { parallelism: pods, template: template(link) }, metadata);

function read(items: readonly object[], gpus: number, runTime: number | null = hour) {
  const nodes = [{ id: "n", capacity: { [gpu]: gpus } }];
  const text = JSON.stringify({ kind: "List", items });
  const found = readManifests(text, { nodes, runTime: runTime ?? undefined });
  assert(found.ok, found.message);
  return found;
}

/** Each group of each job, as "minimum of members". */
const minimumsIn = ({ workload }) =>
  workload.jobs.map(({ groups }) =>
    groups.map(({ members, minMember = members }) => `${minMember} of ${members}`).join(", "),
  );

const plugins = { metadata: { labels: { "scheduling.x-k8s.io/pod-group": "a" } } };
const pluginsGroup = (minMember: number, more = {}) =>
  object("scheduling.x-k8s.io/v1alpha1", "PodGroup", { minMember, ...more });
const native = (more = {}) => [
  object("scheduling.k8s.io/v1beta1", "PodGroup", {
    schedulingPolicy: { gang: { minCount: 4 } },
    ...more,
  }),
  job(32, { spec: { schedulingGroup: { podGroupName: "a" } } }),
];
const annotatedJob = (annotations: object, labels = {}) =>
  job(32, { metadata: { annotations, labels } });

const ray = (labels: object, workers: object) =>
  object(
    "ray.io/v1",
    "RayCluster",
    {
      enableInTreeAutoscaling: true,
      autoscalerOptions: { resources: {} },
      headGroupSpec: { template: template() },
      workerGroupSpecs: [{ groupName: "w", replicas: 31, template: template(), ...workers }],
    },
    { labels },
  );
const forVolcano = { "ray.io/scheduler-name": "volcano" };

test.each([
  ["scheduler-plugins", [pluginsGroup(4), job(32, plugins)], "4 of 32"],
  ["Kubernetes", native(), "4 of 32"],
  [
    "Volcano",
    [
      object("scheduling.volcano.sh/v1beta1", "PodGroup", { minMember: 4 }),
      annotatedJob({ "scheduling.k8s.io/group-name": "a" }),
    ],
    "4 of 32",
  ],
  [
    "KAI",
    [
      object("scheduling.run.ai/v2alpha2", "PodGroup", { minMember: 4 }),
      annotatedJob({ "pod-group-name": "a" }),
    ],
    "4 of 32",
  ],
  [
    "KAI with subgroups",
    [
      object("scheduling.run.ai/v2alpha2", "PodGroup", {
        subGroups: [{ name: "s", minMember: 4 }],
      }),
      annotatedJob({ "pod-group-name": "a" }, { "kai.scheduler/subgroup-name": "s" }),
    ],
    "4 of 32",
  ],
  [
    "Kueue",
    [
      annotatedJob(
        { "kueue.x-k8s.io/pod-group-total-count": "4" },
        { "kueue.x-k8s.io/pod-group-name": "a" },
      ),
    ],
    "4 of 32",
  ],
  [
    "YuniKorn",
    [
      annotatedJob({
        "yunikorn.apache.org/task-group-name": "w",
        "yunikorn.apache.org/task-groups": JSON.stringify([
          { name: "w", minMember: 4, minResource: { [gpu]: 1 } },
        ]),
      }),
    ],
    "4 of 32",
  ],
  [
    "a Volcano Job",
    [
      object("batch.volcano.sh/v1alpha1", "Job", {
        minAvailable: 4,
        tasks: [{ replicas: 32, template: template() }],
      }),
    ],
    "4 of 32",
  ],
  [
    "the tasks of a Volcano Job",
    [
      object("batch.volcano.sh/v1alpha1", "Job", {
        tasks: [
          { name: "server", replicas: 2, template: template() },
          { name: "worker", replicas: 30, minAvailable: 4, template: template() },
        ],
      }),
    ],
    "2 of 2, 4 of 30",
  ],
  [
    "a PyTorchJob, whose master is needed",
    [
      object("kubeflow.org/v1", "PyTorchJob", {
        runPolicy: { schedulingPolicy: { minAvailable: 4 } },
        pytorchReplicaSpecs: {
          Worker: { replicas: 31, template: template() },
          Master: { template: template() },
        },
      }),
    ],
    "3 of 31, 1 of 1",
  ],
  ["a RayCluster for Volcano", [ray(forVolcano, { minReplicas: 4 })], "1 of 1, 4 of 31"],
  ["a RayCluster that needs no worker", [ray(forVolcano, {})], "1 of 1, 0 of 31"],
  [
    "a RayCluster for YuniKorn",
    [
      ray(
        { "ray.io/gang-scheduling-enabled": "true", "yunikorn.apache.org/app-id": "a" },
        { minReplicas: 4 },
      ),
    ],
    "1 of 1, 4 of 31",
  ],
  [
    "a RayCluster for KAI",
    [ray({ "kai.scheduler/queue": "q" }, { minReplicas: 4 })],
    "1 of 1, 4 of 31",
  ],
  [
    "minResources above minMember",
    [pluginsGroup(2, { minResources: { [gpu]: 6 } }), job(32, plugins)],
    "6 of 32",
  ],
])("32 pods run on 24 GPUs with the minimum of %s", (_, items, minimums) => {
  const found = read(items, 24);
  expect(minimumsIn(found)).toEqual([minimums]);
  expect(simulate(found).jobs).toMatchObject([
    { outcome: "done", gang: true, startedAt: 0, worked: 32 * hour },
  ]);
});

test.each([
  [4, 0],
  [32, 59],
])("a gang that needs %i of 32 pods waits %i minutes beside a Job of 8", (minimum, wait) => {
  const first = job(8, {}, { name: "first", creationTimestamp: at(0) });
  const items = [first, pluginsGroup(minimum), job(32, plugins, { creationTimestamp: at(1) })];
  const { startedAt, submittedAt } = simulate(read(items, 32)).jobs[1];
  expect(Math.round((startedAt - submittedAt) / 60_000)).toBe(wait);
});

test("a gang that is preempted with its surplus stays rigid, and a warning names it", () => {
  const found = read(native({ disruptionMode: { all: {} } }), 32);
  expect(minimumsIn(found)).toEqual(["32 of 32"]);
  expect(found.warnings).toEqual([
    expect.stringContaining(`${found.workload.jobs[0].id} waits for all its pods`),
  ]);
});

describe("in a history", () => {
  const pods = (metadata = {}) =>
    [5, 5, 30, 40].map((minute, i) => ({
      ...object("v1", "Pod", template().spec, {
        ...plugins.metadata,
        name: `p${i}`,
        creationTimestamp: at(0),
        ...metadata,
      }),
      status: {
        phase: "Succeeded",
        containerStatuses: [
          { state: { terminated: { startedAt: at(minute), finishedAt: at(minute + 60) } } },
        ],
      },
    }));
  const owner = { apiVersion: "batch/v1", kind: "Job", name: "a", uid: "a", controller: true };
  const ofJob = [
    job(4, plugins, { uid: "a", creationTimestamp: at(0) }),
    ...pods({ ownerReferences: [owner] }),
  ];

  test.each([
    ["pods", [pluginsGroup(2), ...pods()], "2 of 4", 5],
    ["a Job", [pluginsGroup(2), ...ofJob], "2 of 4", 5],
    ["pods whose PodGroup is deleted", pods(), "4 of 4", 40],
  ])("the recorded wait of %s ends with the start of the minimum", (_, items, minimums, wait) => {
    const found = read(items, 8, null);
    expect(minimumsIn(found)).toEqual([minimums]);
    expect(found.workload.jobs[0].recordedWaitMs).toBe(wait * 60_000);
  });
});
