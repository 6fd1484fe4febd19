import { describe, expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const gpu = "nvidia.com/gpu";
const save = (name, ...items) => folder.file(name, JSON.stringify({ kind: "List", items }));
const tolerations = [{ key: "spot", operator: "Exists" }];

const node = (name, key?) => ({
  kind: "Node",
  metadata: { name },
  spec: { taints: key ? [{ key, effect: "NoSchedule" }] : [] },
  status: { allocatable: { cpu: "8", pods: "9", [gpu]: "8" } },
});
const nodes = [node("plain"), node("tainted", "spot")];
const podSpec = (limits) => ({ containers: [{ name: "main", resources: { limits } }] });

/** The longest wait in hours. */
function simulate(...args) {
  const { stdout, stderr } = ganger("simulate", ...args, "--json");
  if (stdout === "") throw new Error(stderr);
  return JSON.parse(stdout).total.wait.max / 3_600_000;
}

describe("the tolerations of a flavor", () => {
  const kueue = (kind, name, spec) => ({ kind, metadata: { name }, spec });
  const group = (name, flavor) => ({
    flavors: [{ name: flavor, resources: [{ name, nominalQuota: 16 }] }],
  });
  const queue = (name, flavor) => [
    kueue("ClusterQueue", `all-${name}`, {
      resourceGroups: [group("cpu", "steady"), group(gpu, flavor)],
    }),
    kueue("LocalQueue", name, { clusterQueue: `all-${name}` }),
  ];
  const queues = [
    kueue("ResourceFlavor", "steady", {}),
    kueue("ResourceFlavor", "spot", { tolerations }),
    ...queue("cheap", "spot"),
    ...queue("default", "spot"),
    ...queue("dear", "steady"),
  ];
  const job = (name, limits) => ({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "a", labels: name ? { "kueue.x-k8s.io/queue-name": name } : {} },
    spec: { parallelism: 2, template: { spec: podSpec(limits) } },
  });

  test.each([
    ["go to a Job of its queue", job("cheap", { [gpu]: "8" }), 0],
    ["go to a Job of the default queue", job("", { [gpu]: "8" }), 0],
    ["do not go to another queue", job("dear", { [gpu]: "8" }), 1],
    ["do not go to a Job without its resource", job("cheap", { cpu: "8", [gpu]: "0" }), 1],
  ])("%s", (_, object, hours) => {
    const [jobs, cluster] = [save("jobs.json", object), save("nodes.json", ...nodes)];
    const given = ["--queues", save("queues.json", ...queues)];
    const waits = [
      [save("all.json", object, ...nodes, ...queues)],
      [jobs, "--nodes", cluster, ...given],
      [jobs, "--nodes", `1xvcore=8,${gpu}=8`, ...given, "--set", `nodes=${cluster}`],
    ].map((args) => simulate(...args, "--run-time", "1h"));
    expect(waits).toEqual([hours, hours, hours]);
    const pods = save("pods.json");
    const { stdout } = ganger(
      "explain",
      "--job",
      jobs,
      "--nodes",
      cluster,
      "--pods",
      pods,
      ...given,
    );
    expect(stdout).toContain(hours > 0 ? "untolerated taint spot" : "tainted");
  });
});

test.each([
  ["all its pods", ["Master", "Worker"], 8, 0],
  ["only its worker", ["Worker"], 8, 0],
  ["only its master, which is too large for the tainted node", ["Master"], 4, 1],
])("a finished workload has the tolerations that %s got", (_, roles, cores, hours) => {
  const [startedAt, finishedAt] = ["2026-03-02T08:00:00Z", "2026-03-02T09:00:00Z"];
  const specs = { Master: podSpec({ cpu: "8" }), Worker: podSpec({ cpu: "4" }) };
  // The wait of single pods shows which nodes they may use.
  const metadata = { annotations: { "kai.scheduler/batch-min-member": "1" } };
  const [Master, Worker] = Object.values(specs).map((spec) => ({ template: { metadata, spec } }));
  const owner = {
    apiVersion: "kubeflow.org/v1",
    kind: "PyTorchJob",
    metadata: { name: "a", uid: "a", creationTimestamp: startedAt },
    spec: { pytorchReplicaSpecs: { Master, Worker } },
  };
  const pods = Object.entries(specs).map(([role, spec]) => ({
    kind: "Pod",
    metadata: {
      name: role.toLowerCase(),
      labels: { "training.kubeflow.org/replica-type": role.toLowerCase() },
      ownerReferences: [{ kind: "PyTorchJob", name: "a", uid: "a", controller: true }],
    },
    spec: { ...spec, tolerations: roles.includes(role) ? tolerations : [] },
    status: {
      phase: "Succeeded",
      containerStatuses: [{ state: { terminated: { startedAt, finishedAt } } }],
    },
  }));
  const tainted = { ...nodes[1], status: { allocatable: { cpu: `${cores}`, pods: "9" } } };
  expect(simulate(save("history.json", owner, ...pods, nodes[0], tainted))).toBe(hours);
});

test("nodes= gives a scenario no control plane", () => {
  const scenario = `nodes: [{ name: n, capacity: { vcore: 8 } }]
applications: [{ name: a, count: 2, members: 1, size: { vcore: 8 }, runTime: 1h }]`;
  const cluster = save("nodes.json", node("c", "node-role.kubernetes.io/control-plane"), nodes[0]);
  expect(simulate(folder.file("a.yaml", scenario), "--set", `nodes=${cluster}`)).toBeCloseTo(1);
});
