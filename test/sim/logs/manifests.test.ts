import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { readNodes } from "../../../src/sim/logs/kubernetes/manifest-nodes.js";
import { isManifest, readManifests } from "../../../src/sim/logs/kubernetes/manifests.js";
import { parseNodes } from "../../../src/sim/logs/nodes.js";
import { simulate } from "../../../src/sim/run/simulate.js";
import { defaultSettings } from "../../../src/sim/settings.js";
import { claim, storageClass, volume } from "../../kubernetes/support/objects.js";

const example = (name: string) =>
  readFileSync(new URL(`../../../docs/examples/cluster/${name}`, import.meta.url), "utf8");
const hour = 3_600_000;
const nodes = parseNodes("4xvcore=8,memory=64Gi,nvidia.com/gpu=8");

function read(text: string, runTime: number | undefined = hour) {
  if ("message" in nodes) throw new Error(nodes.message);
  return readManifests(text, { nodes, runTime });
}

function workloadOf(text: string, runTime?: number) {
  const found = read(text, runTime);
  if (!found.ok) throw new Error(found.message);
  return found.workload;
}

/** A Job of some pods with one core each. */
const job = (name: string, fields: object = {}, pod: object = {}, annotations: object = {}) =>
  JSON.stringify({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, namespace: "lab" },
    spec: {
      ...fields,
      template: {
        metadata: { annotations },
        spec: { containers: [{ resources: { requests: { cpu: "1" } } }], ...pod },
      },
    },
  });
const node = (metadata: object, cpu: string, spec: object = {}) =>
  JSON.stringify({ kind: "Node", metadata, spec, status: { allocatable: { cpu, pods: "9" } } });
const all = (...objects: readonly string[]) => objects.join("\n---\n");

describe("manifests", () => {
  test("a gang is read as the shim for Kubernetes reads it: queue, user, task groups", () => {
    const [train] = workloadOf(example("train.yaml")).jobs;
    expect(train).toMatchObject({
      id: "lab/Job/train",
      queue: "root.research.speech",
      user: "eve",
      tags: { namespace: "lab" },
      gang: true,
      style: "Soft",
      groups: [{ name: "workers", members: 2, runsForMs: hour }],
    });
    const size = { vcore: 8000, memory: 2 ** 36, "nvidia.com/gpu": 8, pods: 1 };
    expect(train?.groups[0]?.size).toEqual(size);
  });

  test("announced members exist from the start", () => {
    const executors = [{ name: "executor", minMember: 3, minResource: { cpu: "2" } }];
    const driver = job(
      "spark",
      {},
      {},
      {
        "yunikorn.apache.org/task-groups": JSON.stringify(executors),
      },
    );
    const parts = workloadOf(driver).jobs[0]?.groups.map((group) => [
      group.name,
      group.members,
      group.size,
    ]);
    expect(parts).toEqual([
      ["pod", 1, { vcore: 1000, pods: 1 }],
      ["executor", 3, { vcore: 2000, pods: 1 }],
    ]);
  });

  test.each([
    ["a whole Job", 2, {}, "gang"],
    ["a Job with surplus pods", 3, {}, "member"],
    ["a Job that states its mode", 2, { "ganger/disruption": "member" }, "member"],
  ])("the gang of %s is preempted as on Kubernetes", (_, parallelism, stated, disruption) => {
    const groups = [{ name: "workers", minMember: 2, minResource: { cpu: "1" } }];
    const annotations = {
      "yunikorn.apache.org/task-group-name": "workers",
      "yunikorn.apache.org/task-groups": JSON.stringify(groups),
      "yunikorn.apache.org/schedulingPolicyParameters": "gangSchedulingStyle=Hard",
      ...stated,
    };
    const { jobs } = workloadOf(job("train", { parallelism }, {}, annotations));
    expect(jobs).toMatchObject([{ gang: true, disruption }]);
  });

  test("the gang of a PyTorchJob is preempted whole, as on Kubernetes", () => {
    const template = { spec: { containers: [{ resources: { requests: { cpu: "1" } } }] } };
    const spec = {
      runPolicy: { schedulingPolicy: { minAvailable: 4 } },
      pytorchReplicaSpecs: { Worker: { replicas: 4, template } },
    };
    const torch = {
      apiVersion: "kubeflow.org/v1",
      kind: "PyTorchJob",
      metadata: { name: "t" },
      spec,
    };
    expect(workloadOf(JSON.stringify(torch)).jobs).toMatchObject([{ disruption: "gang" }]);
  });

  test("pods without a gang are tasks of their own, and may be more than fit at once", () => {
    const { jobs } = workloadOf(job("sweep", { parallelism: 100 }));
    expect(jobs).toMatchObject([{ gang: false, groups: [{ members: 100 }] }]);
  });

  test("a pod runs for the given run time, but no longer than its deadline", () => {
    const limited = job("a", { activeDeadlineSeconds: 60 });
    const pod = job("b", {}, { activeDeadlineSeconds: 90 });
    const timesOf = (runTime: number | undefined) =>
      workloadOf(all(limited, pod), runTime).jobs.map(({ groups }) => groups[0]?.runsForMs);
    expect(timesOf(75_000)).toEqual([60_000, 75_000]);
    const alone = "message" in nodes ? {} : { nodes };
    expect(readManifests(all(limited, pod), alone)).toMatchObject({ ok: true });
    expect(readManifests(job("c"), alone)).toMatchObject({
      message: "Job c has no run time; add --run-time",
    });
  });

  test("a pod with resource claims is refused, and the message names what works", () => {
    const resourceClaims = [{ name: "gpus", resourceClaimTemplateName: "two-gpus" }];
    const text = job("c", { activeDeadlineSeconds: 60 }, { resourceClaims });
    expect(readManifests(text, "message" in nodes ? {} : { nodes })).toMatchObject({
      message: expect.stringMatching(/^Job c: Resource claims .* not simulated.*plain.*what-if/),
    });
  });

  test("exported objects arrive at their creation times", () => {
    const made = (name: string, minute: string) =>
      job(name).replace('"metadata":{', `$&"creationTimestamp":"2026-01-31T08:${minute}:00Z",`);
    const items = [made("b", "09"), made("a", "04")].join();
    const list = `{"apiVersion":"v1","kind":"List","items":[${items}]}`;
    expect(workloadOf(list).jobs.map(({ id, submitAt }) => [id, submitAt])).toEqual([
      ["lab/Job/a", 0],
      ["lab/Job/b", 300_000],
    ]);
  });

  test("jobs use namespace queues and respect node selectors", () => {
    const text = all(
      job("free"),
      job("picky", { parallelism: 2 }, { nodeSelector: { disk: "ssd" } }),
      node({ name: "n1" }, "2"),
      node({ name: "n2", labels: { disk: "ssd" } }, "1"),
      node({ name: "n3" }, "8", { unschedulable: true }),
    );
    const found = readManifests(text, { runTime: hour });
    if (!found.ok) throw new Error(found.message);
    expect(found.workload.nodes.map(({ id }) => id)).toEqual(["n1", "n2"]);
    const { jobs } = simulate(found.workload, { ...defaultSettings, ...found.settings });
    expect(jobs.map(({ id, outcome, endedAt }) => [id, outcome, endedAt])).toEqual([
      ["lab/Job/free", "done", hour],
      ["lab/Job/picky", "done", 2 * hour],
    ]);
  });

  test("exported nodes keep their pod limits", () => {
    const read = readNodes(example("nodes.yaml"));
    if ("message" in read) throw new Error(read.message);
    expect(read.map(({ id, capacity }) => [id, capacity["pods"]])).toEqual([
      ["gpu-1", 110],
      ["gpu-2", 110],
      ["gpu-3", 110],
    ]);
  });
});

test.each([
  ["Deployment", { replicas: 0 }],
  ["StatefulSet", { replicas: 0 }],
  ["DaemonSet", {}],
])("a %s without pods is left out with a warning, and refused if it is alone", (kind, fields) => {
  const idle = job("serve", fields).replace('"Job"', `"${kind}"`).replace("batch/v1", "apps/v1");
  const found = read(all(idle, job("x")));
  expect(found.workload.jobs.map(({ id }) => id)).toEqual(["lab/Job/x"]);
  expect(found.warnings.join()).toContain(`${kind} serve`);
  expect(read(idle)).toMatchObject({
    ok: false,
    message: expect.stringContaining(`${kind} serve`),
  });
});

test("a CronJob beside other jobs is left out with a warning", () => {
  const found = read(all(job("nightly").replace('"Job"', '"CronJob"'), job("x")));
  expect(found.workload.jobs.map(({ id }) => id)).toEqual(["lab/Job/x"]);
  expect(JSON.stringify(found.warnings)).toContain("CronJob nightly");
});

test.each([
  [volume("disk", "", "a"), claim("data", "", { spec: { volumeName: "disk" } })],
  [storageClass("fast", { volumeBindingMode: "Immediate" }), claim("data", "fast")],
  [storageClass("fast"), claim("another", "fast")],
])("a job runs beside the storage objects of its file (%#)", (...storage) => {
  const volumes = [{ name: "d", persistentVolumeClaim: { claimName: "data" } }];
  const text = all(...storage.map((one) => JSON.stringify(one)), job("x", {}, { volumes }));
  expect(simulate(workloadOf(text)).jobs).toMatchObject([{ outcome: "done" }]);
});

test("a job that never starts has its pending reason", () => {
  const [{ reason }] = simulate(workloadOf(job("x", {}, { nodeSelector: { pool: "a100" } }))).jobs;
  expect(reason).toMatch(/^members that were never placed: 1 of 1; .*selector/i);
});

describe("L-25 unusable manifests give a one-line error", () => {
  const cron = job("x").replace('"Job"', '"CronJob"');
  test.each([
    ["no object", "kind: 5", "expected Kubernetes objects"],
    ["no YAML", "kind: [", "line 1: "],
    ["nothing that runs", "kind: Service", "it contains no pods or pod templates"],
    ["a job by the clock", cron, "CronJob x makes no pods itself"],
    ["one name twice", all(job("x"), job("x")), "Job x is defined twice"],
    [
      "too large",
      job("x", {}, { containers: [{ resources: { requests: { cpu: 9 } } }] }),
      "no node can",
    ],
    [
      "a gang held back",
      job("x", {}, { schedulingGates: [{}] }),
      "lab/Job/x never starts: none of its pods",
    ],
    ["what nobody gives", job("x", {}, { resourceClaims: [{}] }), "Job x: "],
  ])("%s", (_, text, message) => {
    const found = read(text);
    expect(found.ok ? "" : found.message).toContain(message);
    expect(found.ok ? "" : found.message).not.toContain("\n");
  });
});

test("a manifest is recognised by its kind key on any line", () => {
  const good = [example("train.yaml"), job("x"), '{\n  "kind": "List"', "---\nkind: Job"];
  expect(good.map(isManifest)).toEqual([true, true, true, true]);
  const others = ["queues:\n  kind: x", "name: kind", "", '{"queues": {}}'];
  expect(others.map(isManifest)).toEqual([false, false, false, false]);
});

test("an indexed Job is one group, and its exported pods are not counted again", () => {
  const read = readManifests(
    `
kind: Node
metadata: { name: n }
status: { allocatable: { cpu: 8 } }
---
kind: Job
metadata: { name: j, uid: u }
spec:
  parallelism: 3
  completionMode: Indexed
  suspend: true
  template: { spec: { containers: [] } }
---
kind: Pod
metadata: { name: j-x, ownerReferences: [{ kind: Job, name: j, uid: u, controller: true }] }
`,
    { runTime: 1000 },
  );
  expect(read).toMatchObject({
    workload: { jobs: [{ groups: [{ members: 3 }] }] },
    warnings: [expect.stringContaining("suspended")],
  });
});

test.each([
  [3, []],
  [2, [expect.stringMatching(/w\/2 is left out/)]],
])(
  "a Volcano Job that needs %i of 3 partitions is one gang with a group for each",
  (minPartitions, warnings) => {
    const task = {
      name: "w",
      replicas: 6,
      partitionPolicy: { partitionSize: 2, minPartitions },
      template: { spec: { containers: [] } },
    };
    const manifest = {
      apiVersion: "batch.volcano.sh/v1alpha1",
      kind: "Job",
      metadata: { name: "v" },
      spec: { tasks: [task] },
    };
    expect(read(JSON.stringify(manifest))).toMatchObject({
      workload: { jobs: [{ gang: true, groups: Array(minPartitions).fill({ members: 2 }) }] },
      warnings,
    });
  },
);

test("a Volcano network tier is one of the given topology levels", () => {
  const spec = {
    networkTopology: { highestTierAllowed: 2 },
    tasks: [{ replicas: 2, template: { spec: { containers: [] } } }],
  };
  const manifest = JSON.stringify({ apiVersion: "batch.volcano.sh/v1alpha1", kind: "Job", spec });
  expect(
    readManifests(manifest, { nodes, runTime: hour, topologyLevels: ["block", "rack"] }),
  ).toMatchObject({
    workload: { jobs: [{ topology: { required: "block" } }] },
  });
});

describe("completions", () => {
  const hoursOf = (text: string) =>
    workloadOf(text).jobs.flatMap(({ groups }) =>
      groups.map((it) => (it.members * it.runsForMs) / hour),
    );
  const sweep = { completions: 100, parallelism: 4 };

  test.each([
    ["are shared by the parallel pods", sweep, {}, 100],
    ["may be fewer than those", { completions: 2, parallelism: 4 }, {}, 2],
    ["end at the Job's deadline", { ...sweep, activeDeadlineSeconds: 7200 }, {}, 8],
    ["each have the pod's deadline", sweep, { activeDeadlineSeconds: 1800 }, 50],
  ])("%s", (_, fields, pod, hours) => {
    expect(hoursOf(job("a", fields, pod))).toEqual([hours]);
  });

  test("that do not divide evenly take a whole last round in a gang", () => {
    const scheduling = { schedulingPolicy: { gang: {} } };
    const { jobs } = workloadOf(job("a", { completions: 5, parallelism: 4, scheduling }));
    expect(jobs[0]?.groups).toMatchObject([
      { members: 1, runsForMs: 2 * hour },
      { members: 3, runsForMs: hour },
    ]);
  });

  test("count for each Job of a JobSet", () => {
    const replicatedJobs = [sweep, {}].map((fields, i) => ({
      name: `j${i}`,
      template: { spec: JSON.parse(job("", fields)).spec },
    }));
    const set = { kind: "JobSet", metadata: { name: "s" }, spec: { replicatedJobs } };
    expect(hoursOf(JSON.stringify(set))).toEqual([100, 1]);
  });

  test("beyond the longest run time are refused", () => {
    expect(read(job("a", { completions: 1e6 }))).toMatchObject({
      message: expect.stringContaining("10000 days"),
    });
  });
});

test("a manifest in JSON is recognised whatever the order of its keys", () => {
  expect(isManifest('{\n  "spec": {},\n  "kind": "Job",\n  "apiVersion": "batch/v1"\n}')).toBe(
    true,
  );
});
