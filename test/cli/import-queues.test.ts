import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { loadRun } from "../../src/cli/input/load-run.js";
import { readRunSettings } from "../../src/cli/input/run-settings.js";
import type { WorkloadArguments } from "../../src/cli/input/workload-arguments.js";
import type { QueueConfig } from "../../src/core/model/config.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { importQueues } from "../../src/sim/queues/import-queues.js";
import { simulate } from "../../src/sim/run/simulate.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const gpu = "nvidia.com/gpu";
const hour = 3_600_000;
let files = 0;

const textOf = (objects: readonly object[]): string =>
  objects.map((each) => JSON.stringify(each)).join("\n---\n");
const write = (text: string): string => folder.file(`file-${files++}`, text);
const kindOf =
  (apiVersion: string, kind: string) =>
  (name: string, spec: object, metadata: object = {}): object => ({
    apiVersion,
    kind,
    metadata: { name, namespace: "ml", ...metadata },
    spec,
  });
const volcano = kindOf("scheduling.volcano.sh/v1beta1", "Queue");
const kai = kindOf("scheduling.run.ai/v2", "Queue");
const quota = kindOf("v1", "ResourceQuota");
const cohort = kindOf("kueue.x-k8s.io/v1beta2", "Cohort");
const local = kindOf("kueue.x-k8s.io/v1beta2", "LocalQueue");
const kueue = (name: string, spec: object, ...quotas: readonly object[]): object =>
  kindOf("kueue.x-k8s.io/v1beta2", "ClusterQueue")(name, {
    ...spec,
    resourceGroups: [{ flavors: quotas.map((each) => ({ resources: [{ name: gpu, ...each }] })) }],
  });
const open = { quota: -1, limit: -1 };

function aJob(name: string, metadata: object = {}, ofPods: object = {}): object {
  const containers = [{ name: "c", resources: { limits: { [gpu]: 4 } } }];
  const template = { metadata: ofPods, spec: { containers } };
  return kindOf("batch/v1", "Job")(name, { template }, metadata);
}
const inKueue = (name: string): object => ({ labels: { "kueue.x-k8s.io/queue-name": name } });

function run(workload: WorkloadArguments, settings = "as-is") {
  const loaded = loadRun({ workload, settings: readRunSettings(settings), seed: 1 });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded));
  const { jobs } = simulate(loaded.workload, loaded.settings);
  const waits = jobs.map(({ startedAt, submittedAt }) =>
    Math.round(((startedAt ?? Number.NaN) - submittedAt) / hour),
  );
  return { waits, warnings: loaded.warnings };
}

const manifests = (objects: readonly object[]): WorkloadArguments => ({
  file: write(textOf(objects)),
  nodes: `1x${gpu}=8`,
  runTime: 2 * hour,
});

function read(given: string | readonly object[]) {
  const imported = importQueues(typeof given === "string" ? given : textOf(given));
  if (imported === undefined || "message" in imported) throw new Error(imported?.message);
  const queues: Record<string, QueueConfig> = {};
  const visit = (queue: QueueConfig, path: string): void => {
    queues[path] = queue;
    for (const child of queue.queues ?? []) visit(child, `${path}.${child.name}`);
  };
  for (const queue of imported.config.partitions[0]?.root.queues ?? []) visit(queue, queue.name);
  return { queues, warnings: imported.source.warnings().join("\n") };
}

describe.each<[string, object[], object, object]>([
  [
    "Kueue",
    [kueue("vision", {}, { nominalQuota: 4 }), local("main", { clusterQueue: "vision" })],
    inKueue("main"),
    {},
  ],
  [
    "Volcano",
    [volcano("vision", { capability: { [gpu]: "4" } })],
    {},
    { annotations: { "scheduling.volcano.sh/queue-name": "vision" } },
  ],
  [
    "KAI",
    [kai("vision", { resources: { gpu: { quota: 4, limit: 4 }, cpu: open, memory: open } })],
    {},
    { labels: { "kai.scheduler/queue": "vision" } },
  ],
  ["ResourceQuota", [quota("q", { hard: { [`requests.${gpu}`]: 4 } })], {}, {}],
])("a quota of %s", (_, queues, metadata, ofPods) => {
  const jobs = ["a", "b"].map((name) => aJob(name, metadata, ofPods));
  const expected = { waits: [0, 2], warnings: [] };

  test("applies in the same file, and as --queues", () => {
    expect(run(manifests(jobs)).waits).toEqual([0, 0]);
    expect(run(manifests([...queues, ...jobs]))).toEqual(expected);
    expect(run(manifests(jobs), write(textOf(queues)))).toEqual(expected);
  });

  test("is printed as a valid queues.yaml", () => {
    const { code, stdout } = ganger("validate", write(textOf(queues)), "--print");
    expect([code, decodeConfig(stdout).ok]).toEqual([0, true]);
    expect(stdout).toContain(`${gpu}: 4`);
  });
});

describe("Kueue", () => {
  test("cohorts, borrowing and lending limits become maximums", () => {
    const { queues, warnings } = read([
      cohort("lab", { parentName: "site" }),
      kueue("a", { cohortName: "lab" }, { nominalQuota: 8, lendingLimit: 3 }),
      kueue("b", { cohort: "lab" }, { nominalQuota: 2 }, { nominalQuota: 2 }),
      kueue("c", { cohort: "site", stopPolicy: "Hold" }, { nominalQuota: 6, borrowingLimit: 1 }),
    ]);
    const bounds = Object.entries(queues).map(([path, q]) => [
      path,
      q.guaranteed?.[gpu],
      q.max?.[gpu],
    ]);
    expect(bounds.slice(0, 5)).toEqual([
      ["site", 18, 18],
      ["site.lab", 12, 18],
      ["site.lab.a", 8, 18],
      ["site.lab.b", 4, 13],
      ["site.c", 6, 7],
    ]);
    expect(warnings).toMatch(/stopPolicy \("c"\)\n.*lendingLimit.*"a".*\n.*flavors.*"b"/);
  });

  test.each([
    ["Never", 1],
    ["Any", 0],
  ])("with reclaimWithinCohort %s the owner waits %i h", (reclaimWithinCohort, wait) => {
    const spec = { cohort: "all", preemption: { reclaimWithinCohort } };
    const queues = ["a", "b"].map((name) => kueue(name, spec, { nominalQuota: 4 }));
    const file = write("at,run,gpu,team\n0,7200,4,a\n0,7200,4,a\n3600,7200,4,b\n");
    const log = { file, nodes: "1xgpu=8", columns: "submit=at,run=run,gpu=gpu,queue=team" };
    expect(run(log, write(textOf(queues))).waits[2]).toBe(wait);
  });

  test("with quotas=shared, a ClusterQueue reclaims what it lent", () => {
    const queues = write(textOf(["a", "b"].map((name) => kueue(name, {}, { nominalQuota: 4 }))));
    const file = write("at,run,gpu,team\n0,7200,4,a\n0,7200,4,a\n3600,7200,4,b\n");
    const log = { file, nodes: `1x${gpu}=8`, columns: "submit=at,run=run,gpu=gpu,queue=team" };
    expect(run(log, `${queues}+quotas=shared`).waits).toEqual([0, 0, 0]);
    const printed = write(ganger("validate", queues, "--print").stdout);
    expect(run(log, `${printed}+quotas=shared`).waits).toEqual([0, 0, 0]);
    expect(ganger("validate", printed, "--strict").code).toBe(0);
  });

  test("jobs with the same generateName are distinct", () => {
    const job = aJob("", { name: undefined, generateName: "train-" });
    expect(run(manifests([job, job, job])).waits).toEqual([0, 0, 2]);
  });

  test("a job without a label does not use the queue named like its namespace", () => {
    const objects = [kueue("ml", {}, { nominalQuota: 4 }), aJob("a"), aJob("b")];
    expect(run(manifests(objects)).waits).toEqual([0, 0]);
  });

  const ofVolcano = { annotations: { "ganger/original-scheduler": "volcano" } };
  const unnamed = 'the jobs that name no queue in namespace "ml"';
  const vision = kai("vision", {
    resources: { gpu: { quota: 4, limit: 4 }, cpu: open, memory: open },
  });
  const hard = { [`requests.${gpu}`]: 4 };
  test.each<[string, object[], string[]]>([
    [
      "an unknown label",
      [vision, aJob("a", {}, { labels: { "runai/queue": "vision" } })],
      [unnamed],
    ],
    ["another namespace's quota", [quota("q", { hard }, { namespace: "x" }), aJob("a")], [unnamed]],
    [
      "a missing queue and no label",
      [kueue("y", {}, { nominalQuota: 4 }), aJob("a", inKueue("x")), aJob("b")],
      [`the jobs of "x" and ${unnamed}`],
    ],
    ["their namespace's quota", [quota("q", { hard }), aJob("a")], []],
    ["a default queue", [volcano("default", {}), aJob("a", {}, ofVolcano)], []],
    ["a default queue of another scheduler", [volcano("default", {}), aJob("a")], [unnamed]],
  ])("only jobs outside all imported queues are named: %s", (_, objects, subjects) => {
    expect(run(manifests(objects)).warnings).toEqual(
      subjects.map((subject) => expect.stringContaining(`${subject} run without a quota`)),
    );
  });

  test.each([
    ["runai/queue", true],
    ["kai.scheduler/queue", false],
  ])("a dry run warns of pods outside the imported queues: %s", (label, warns) => {
    const spec = { schedulerName: "ganger", containers: [{ resources: { limits: { [gpu]: 4 } } }] };
    const pod = kindOf("v1", "Pod")("a", spec, { labels: { [label]: "vision" } });
    const node = {
      ...kindOf("v1", "Node")("n", {}),
      status: { allocatable: { [gpu]: 8, pods: 9 } },
    };
    const [nodes, pods, queues] = [node, pod, vision].map((each) => write(textOf([each])));
    const { code, stderr } = ganger(
      "explain",
      "--nodes",
      nodes,
      "--pods",
      pods,
      "--queues",
      queues,
    );
    expect([code, stderr.includes('"root.namespaces.ml" run without a quota')]).toEqual([0, warns]);
  });

  test("missing queues give one warning", () => {
    const jobs = [aJob("a", inKueue("x")), aJob("b", inKueue("x"))];
    expect(run(manifests(jobs)).warnings).toEqual([expect.stringContaining("are not applied")]);
    expect(run(manifests([kueue("y", {}, { nominalQuota: 4 }), ...jobs])).warnings).toEqual([
      expect.stringContaining('the jobs of "x" run without a quota'),
    ]);
  });
});

test("--queues replaces a ResourceQuota, and jobs keep the queue that they name", () => {
  const jobs = ["a", "b"].map((name) => aJob(name, {}, { labels: { queue: "root.own" } }));
  const queues = write('partitions: [{ queues: [{ name: own, submitacl: "*" }] }]');
  const workload = manifests([quota("q", { hard: { [`requests.${gpu}`]: 4 } }), ...jobs]);
  expect(run(workload).waits).toEqual([0, 2]);
  expect(run(workload, queues).waits).toEqual([0, 0]);
});

test("the warning of jobs outside the queues is dropped with the queues that it is about", () => {
  const queues = write(`partitions: [{ queues: [{ name: default, submitacl: "*" }] }]`);
  const workload = manifests([volcano("other", {}), aJob("a")]);
  expect(run(workload).warnings).toEqual([expect.stringContaining("without a quota")]);
  expect(run(workload, queues).warnings).toEqual([]);
});

test("KAI counts millicores and megabytes, and guarantees fit their parent's", () => {
  const child = {
    gpu: { quota: 6, limit: -1, overQuotaWeight: 3 },
    cpu: { quota: 500, limit: 1500 },
  };
  const { queues, warnings } = read([
    kai("top", { resources: { gpu: { quota: 8, limit: 16 }, memory: { quota: 0, limit: 2000 } } }),
    ...["a", "b"].map((name) => kai(name, { parentQueue: "top", resources: child })),
  ]);
  expect(queues["top"]?.max).toEqual({ [gpu]: 16, memory: 2e9 });
  expect(queues["top.a"]).toMatchObject({
    guaranteed: { [gpu]: 4, vcore: 500 },
    max: { vcore: 1500 },
    properties: { "fairshare.weight": "3" },
  });
  expect(warnings).toContain("the part of a guarantee");
  const unset = read([kai("a", { resources: { gpu: { quota: 2 }, cpu: open, memory: open } })]);
  expect(unset.queues["a"]?.max).toEqual({ [gpu]: 2 });
  expect(unset.warnings).toContain("a gpu limit of 0");
});

test("Volcano's hierarchy, priority and reclaimable", () => {
  const { queues } = read([
    volcano("root", {}),
    volcano("top", { parent: "root", capability: { cpu: "8" } }),
    volcano("a.b", { parent: "top", capability: { cpu: 9 }, priority: 5, reclaimable: false }),
  ]);
  expect(queues["top.a-b"]).toMatchObject({
    max: { vcore: 8000 },
    priorityOffset: 5,
    properties: { "preemption.policy": "disabled" },
  });
});

test("a Volcano capability of 0 forbids GPUs but not CPU or memory; a priority warns", () => {
  const capability = { cpu: 0, memory: "0", pods: 5, [gpu]: 0 };
  const { queues, warnings } = read([volcano("a", { capability, priority: 1 })]);
  expect(queues["a"]?.max).toEqual({ pods: 5, [gpu]: 0 });
  expect(warnings).toContain("reclaim from a queue of higher priority");
});

test("the lowest ResourceQuota without a scope applies, even if it is 0", () => {
  const { queues, warnings } = read([
    quota("a", { hard: { [`requests.${gpu}`]: 0, "requests.storage": "1Ti", "limits.cpu": 1 } }),
    quota("b", { hard: { [`requests.${gpu}`]: 4 } }),
    quota("c", { hard: { cpu: 1 }, scopes: ["Terminating"] }),
  ]);
  expect(queues["ml"]?.max).toEqual({ [gpu]: 0 });
  expect(warnings).toMatch(/limits.cpu.*only some pods/s);
});

const associations = `Account|Par Name|User|Share|GrpTRES|GrpJobs|MaxJobs|MaxWall|
root|||1|||||
physics|root||10|gres/gpu=8,mem=1T,node=2||||
physics||ann|1|||1||
optics|physics||1||||1-00:00:00|
`;

test("Slurm jobs run in the queue of their account, within its limits", () => {
  const { queues, warnings } = read(associations);
  expect(queues["physics"]?.max).toEqual({ gpu: 8, memory: 2 ** 40 });
  expect(warnings).toMatch(/GrpTRES node.*MaxWall \("optics"\)/s);
  const rows = ["ann|physics", "ann|physics", "bob|optics", "bob|optics"].map(
    (owner, at) =>
      `${at}|${owner}|main|2026-03-02T08:0${at}:00|0${at > 1 ? 3 : 1}:00:00|gres/gpu=4\n`,
  );
  const file = write(`JobID|User|Account|Partition|Submit|Elapsed|AllocTRES\n${rows.join("")}`);
  expect(run({ file, nodes: "4xgpu=8" }, write(associations)).waits).toEqual([0, 1, 0, 2]);
});

test("a row of totals is no account, but an account may be called total", () => {
  const { queues, warnings } = read(`${associations}Total|||13|||1||\n`);
  expect(queues["total"]).toBeUndefined();
  expect(warnings).toContain("a row of totals");
  expect(read(`${associations}total|root||1|||||\n`).queues["total"]).toBeDefined();
});

test.each([
  [textOf([volcano("a", { parent: "b" }), volcano("b", { parent: "a" })]), "form a cycle"],
  [textOf([cohort("a", { parentName: "a" })]), "form a cycle"],
  [textOf([volcano("a", {}), volcano("a", {})]), "defined twice"],
  [textOf([volcano("a", { capability: { cpu: "many" } })]), "not a valid quantity"],
  [textOf([kueue("a", {}, {})]), "nominalQuota"],
  [textOf([local("a", { clusterQueue: "b" })]), "no ClusterQueue"],
  [associations.replace("gres/gpu=8,mem=1T,node=2", "cpu=64,gres/+"), "line 3"],
])("invalid input %# is an error", (text, message) => {
  expect(ganger("validate", write(text))).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(message),
  });
});

describe("Kueue's workload priorities", () => {
  const preemption = { withinClusterQueue: "LowerPriority" };
  const queues = [
    kueue("a", { preemption }, { nominalQuota: 4 }),
    local("a", { clusterQueue: "a" }),
  ];
  const high = {
    ...kindOf("kueue.x-k8s.io/v1beta2", "WorkloadPriorityClass")("high", {}),
    value: 9,
  };
  const labels = { "kueue.x-k8s.io/queue-name": "a", "kueue.x-k8s.io/priority-class": "high" };
  const jobs = [
    aJob("plain", { ...inKueue("a"), creationTimestamp: "2026-03-02T08:00:00Z" }),
    aJob("urgent", { labels, creationTimestamp: "2026-03-02T09:00:00Z" }),
  ];

  test("preempt, in whichever file the class is", () => {
    const expected = { waits: [0, 0], warnings: [] };
    expect(run(manifests([...queues, high, ...jobs]))).toEqual(expected);
    expect(run(manifests(jobs), write(textOf([...queues, high])))).toEqual(expected);
    expect(run(manifests([high, ...jobs]), write(textOf(queues)))).toEqual(expected);
  });

  test("a missing class gives one warning", () => {
    const expected = { waits: [0, 1], warnings: [expect.stringContaining('"high" is missing')] };
    expect(run(manifests([...queues, ...jobs]))).toEqual(expected);
    expect(run(manifests(jobs), write(textOf(queues)))).toEqual(expected);
  });

  test("validate says that a printed file lacks them, and refuses an invalid value", () => {
    const validate = (each: object) => ganger("validate", write(textOf([...queues, each]))).stdout;
    expect(validate(high)).toContain("WorkloadPriorityClasses, except by simulations");
    expect(validate({ ...high, value: "9" })).toContain("high: metadata.name and a 32-bit integer");
  });
});

test.each([["lab"], [undefined]])(
  "KAI's queues below %s reclaim their fair share",
  (parentQueue) => {
    const resources = { gpu: { quota: 0, limit: -1 }, cpu: open, memory: open };
    const teams = ["a", "b"].map((name) => kai(name, { parentQueue, resources }));
    const file = write("at,run,gpu,team\n0,36000,8,a\n0,36000,8,a\n600,3600,8,b\n");
    const log = { file, nodes: "2xgpu=8", columns: "submit=at,run=run,gpu=gpu,queue=team" };
    expect(run(log, write(textOf([kai("lab", { resources }), ...teams]))).waits).toEqual([0, 0, 0]);
  },
);

describe("input that is not read is named", () => {
  const key = (field: string, name: string): object => ({ [field]: { [name]: "1" } });
  const of = (apiVersion: string, kind: string): object => kindOf(apiVersion, kind)("x", {});
  const flavor = kindOf("kueue.x-k8s.io/v1beta2", "ResourceFlavor");
  const base = kueue("base", {}, { nominalQuota: 4 });

  test.each([
    [
      "annotation volcano.sh/hierarchy-weights",
      volcano("x", {}, key("annotations", "volcano.sh/hierarchy-weights")),
    ],
    ["label kai.scheduler/node-pool", kai("x", {}, key("labels", "kai.scheduler/node-pool"))],
    [
      "label kueue.x-k8s.io/max-exec-time-seconds",
      aJob("x", key("labels", "kueue.x-k8s.io/max-exec-time-seconds")),
    ],
    [
      "annotation volcano.sh/preemptable",
      aJob("x", {}, key("annotations", "volcano.sh/preemptable")),
    ],
    [
      "kind AdmissionCheck of kueue.x-k8s.io/v1beta2",
      of("kueue.x-k8s.io/v1beta2", "AdmissionCheck"),
    ],
    [
      "kind HyperNode of topology.volcano.sh/v1alpha1",
      of("topology.volcano.sh/v1alpha1", "HyperNode"),
    ],
    ["kind SchedulingShard of kai.scheduler/v1", of("kai.scheduler/v1", "SchedulingShard")],
    ["kind ClusterQueue of kueue.k8s.io/v1", of("kueue.k8s.io/v1", "ClusterQueue")],
    ["flavors.resources.borrowinglimit", kueue("x", {}, { nominalQuota: 1, borrowinglimit: 1 })],
    [
      "flavorFungibility.whenCanBorrow",
      kueue("x", { flavorFungibility: { whenCanBorrow: "TryNextFlavor" } }),
    ],
    ["resources.gpu.Quota", kai("x", { resources: { gpu: { Quota: 1 } } })],
    [
      "a cpu overQuotaWeight other than that of GPUs",
      kai("x", { resources: { gpu: open, cpu: { overQuotaWeight: 2 } } }),
    ],
    ["nodeTaints", flavor("x", { nodeTaints: [{ key: "spot" }] })],
    ["may also run on other nodes", flavor("x", { nodeLabels: { pool: "spot" } })],
    ["capability outside spec", { ...volcano("x", {}), capability: { cpu: 1 } }],
  ])("%s", (named, object) => {
    const { code, stdout } = ganger("validate", write(textOf([base, object])), "--strict");
    expect([code, stdout]).toEqual([1, expect.stringContaining(`${named} ("x")`)]);
    expect(run(manifests([object, aJob("job")])).warnings.join()).toContain(`${named} ("x")`);
  });

  test("except for defaults, and for the keys of other API groups", () => {
    const flavorFungibility = { whenCanBorrow: "Borrow", whenCanPreempt: "TryNextFlavor" };
    const queue = kueue("x", { flavorFungibility, stopPolicy: "None", namespaceSelector: {} });
    const labelled = volcano("y", {}, key("labels", "app.kubernetes.io/name"));
    expect(read([queue, labelled]).warnings).toBe("");
  });

  test("nor what controllers add in a live cluster", () => {
    const keys = ["kueue.x-k8s.io/workload", "kueue.x-k8s.io/managed", "volcano.sh/job-version"];
    const job = aJob(
      "job",
      {},
      { annotations: Object.fromEntries(keys.map((each) => [each, "1"])) },
    );
    const ownerReferences = [{ kind: "Job", name: "job", uid: "1" }];
    const workload = kindOf("kueue.x-k8s.io/v1beta2", "Workload")("job-1", {}, { ownerReferences });
    expect(read([{ ...base, status: { pendingWorkloads: 1 } }, job, workload]).warnings).toBe("");
  });

  test("nor the weight of a KAI resource whose quota is unlimited", () => {
    const rest = { ...open, overQuotaWeight: 1 };
    const resources = { gpu: { quota: 3, limit: -1, overQuotaWeight: 2 }, cpu: rest, memory: rest };
    expect(read([kai("a", { resources })]).warnings).toBe("");
  });

  test("but not the keys that the readers of jobs apply", () => {
    const sources = readdirSync("src/kubernetes", { recursive: true, encoding: "utf8" })
      .filter((file) =>
        /(?<!ignored-keys|stray-settings|unsupported|unused-settings)\.ts$/.test(file),
      )
      .map((file) => readFileSync(`src/kubernetes/${file}`, "utf8"));
    const keys =
      sources
        .join()
        .match(
          /(?<=")[\w.]*(?:kueue\.x-k8s\.io|volcano\.sh|kai\.scheduler)\/(?!v\d)[\w-]+(?=")/g,
        ) ?? [];
    expect(keys.length).toBeGreaterThan(20);
    const annotations = Object.fromEntries(keys.map((each) => [each, "1"]));
    expect(read([base, aJob("job", { annotations })]).warnings).toBe("");
  });

  test.each([
    ["Clusterqueue", "kind must be written ClusterQueue, not Clusterqueue"],
    ["WorkloadPriorityclass", "kind must be written WorkloadPriorityClass"],
    ["Resourcequota", 'not "Resourcequota"'],
    ["localQueue", 'not "localQueue"'],
  ])("the kind %s is refused", (kind, message) => {
    const objects = [of("kueue.x-k8s.io/v1beta2", kind), aJob("job")];
    expect(() => read(objects)).toThrow(message);
    expect(() => run(manifests(objects))).toThrow(message.replaceAll('"', '\\"'));
  });
});

describe("a quota that is too large to count is no limit", () => {
  const memory = (nominalQuota: string): object => ({ name: "memory", nominalQuota });

  test.each([
    ["Kueue", [kueue("a", { cohort: "all" }, { nominalQuota: 4 }, memory("999999T"))]],
    ["a sum in Kueue", [kueue("a", {}, { nominalQuota: 4 }, memory("5Pi"), memory("5Pi"))]],
    [
      "Volcano",
      [volcano("a", { capability: { [gpu]: 4, cpu: "1e15" }, deserved: { memory: "8Ei" } })],
    ],
    ["KAI", [kai("a", { resources: { gpu: { limit: 4 }, memory: { quota: 1e12, limit: 1e12 } } })]],
    ["a ResourceQuota", [quota("a", { hard: { [`requests.${gpu}`]: 4, memory: "999999T" } })]],
  ])("in %s", (_, objects) => {
    const maximums = Object.values(read(objects).queues).flatMap(({ max }) => max ?? []);
    expect(maximums.at(-1)).toEqual({ [gpu]: 4 });
  });
});

describe.each<[string, (names: readonly string[]) => string]>([
  ["Kueue", (names) => textOf(names.map((name, i) => cohort(name, { parentName: names[i - 1] })))],
  ["Volcano", (names) => textOf(names.map((name, i) => volcano(name, { parent: names[i - 1] })))],
  ["KAI", (names) => textOf(names.map((name, i) => kai(name, { parentQueue: names[i - 1] })))],
  [
    "Slurm",
    (names) =>
      `Account|ParentName|Share\n${names.map((name, i) => `${name}|${names[i - 1] ?? "root"}|1\n`).join("")}`,
  ],
])("a hierarchy of %s", (_, chainOf) => {
  const chain = (length: number): string => chainOf(Array.from({ length }, (_, i) => `q${i}`));

  test("may have 50 levels", () => {
    expect(Object.keys(read(chain(50)).queues).join()).toContain("q48.q49");
  });

  test.each([51, 5000])("is refused with %i", slow, (length) => {
    expect(() => read(chain(length))).toThrow('above "q50" is over 50 levels deep');
  });
});

test("a logged queue that falls back to root.default is named", () => {
  const leaves = "[{ name: vision }, { name: default }]";
  const root = `{ name: root, submitacl: "*", queues: ${leaves} }`;
  const queues = `partitions: [{ name: default, queues: [${root}] }]`;
  const file = write("at,run,team\n0,600,vision\n0,600,speech\n");
  const log = { file, nodes: "1xgpu=8", columns: "submit=at,run=run,gpu=1,queue=team" };
  expect(run(log, write(queues)).warnings).toEqual([
    expect.stringContaining('the jobs of "root.speech" run in root.default'),
  ]);
});

describe("Kueue's flavors", () => {
  const of = (kind: string) => kindOf("kueue.x-k8s.io/v1beta2", kind);
  const models = ["fast", "slow"];
  const queue = (name: string, names: readonly string[]): object => {
    const resources = [gpu, "cpu"].map((name) => ({ name, nominalQuota: 4 }));
    return of("ClusterQueue")(name, {
      resourceGroups: [{ flavors: names.map((name) => ({ name, resources })) }],
    });
  };
  const queues = [queue("a", models), queue("b", ["slow"])];
  const flavors = models.map((name) =>
    of("ResourceFlavor")(name, { nodeLabels: { "gpu-model": name } }),
  );
  const jobs = ["x", "y"].map((name) => aJob(name, inKueue("a")));

  test("are kept, and a queue may not use those that it does not list", () => {
    const imported = read([...flavors, ...queues]);
    expect(imported.queues["b"]?.guaranteed).toEqual({ [`${gpu}@slow`]: 4, "vcore@slow": 4000 });
    expect(imported.queues["b"]?.max).toMatchObject({ [`${gpu}@fast`]: 0, [`${gpu}@other`]: 0 });
    expect(imported.warnings).toBe("");
    expect(read(queues).warnings).toContain("summed without ResourceFlavors");
  });

  test.each([
    ["as-is", ",model=fast", [0, 2], /^$/],
    ["quotas=shared", ",model=fast", [0, 0], /guarantees add up to 12/],
    ["profile=modern", ",model=fast", [0, 0], /^$/],
    ["as-is", "", [0, 0], /no node has the labels/],
  ])("with %s on nodes with '%s', jobs wait %j", (settings, model, waits, warning) => {
    const result = run(
      { ...manifests([...flavors, ...queues, ...jobs]), nodes: `1x${gpu}=8${model}` },
      settings,
    );
    expect(result.waits).toEqual(waits);
    expect(result.warnings.filter((text) => !text.includes('"vcore"')).join()).toMatch(warning);
  });
});
