import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { Json } from "../kubernetes/bed/api.js";
import { collectionOf } from "../kubernetes/bed/apply.js";
import { startFake } from "../kubernetes/control/fake-server.js";
import {
  foreign,
  gpu,
  inNamespace,
  inQueue,
  labelled,
  lastingJob,
  merge,
  node,
  nodes,
  object,
  pod,
  queueFile,
  runningOn,
} from "../kubernetes/support/objects.js";
import { ownedBy } from "../kubernetes/support/operator-pods.js";
import { gangerLater } from "../support/cli.js";
import { slow } from "../support/tiers.js";

const folder = mkdtempSync(join(tmpdir(), "ganger-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Json[]): string {
  const list = { apiVersion: "v1", kind: "List", items: content };
  writeFileSync(join(folder, name), typeof content === "string" ? content : JSON.stringify(list));
  return join(folder, name);
}

const exported = (parts: Record<string, Json[]>) =>
  Object.entries(parts).flatMap(([name, items]) => [`--${name}`, file(name, items)]);

/** Runs a command against a server that only lists these objects. */
async function live(objects: Json[], args: string[], forbidden = /^$/) {
  const server = await startFake(({ url, method }, response) => {
    const path = url.split("?")[0];
    const items = objects.filter(
      (each) => collectionOf(each).replace(/\/namespaces\/[^/]+/, "") === path,
    );
    const status = items.length > 0 ? 200 : 404;
    response
      .writeHead(method !== "GET" || forbidden.test(path) ? 403 : status)
      .end(JSON.stringify({ items }));
  });
  const kubeconfig = file("kubeconfig", server.config.exportConfig());
  return gangerLater(...args, "--kubeconfig", kubeconfig).finally(server.stop);
}

const twoPods = (...more: Json[]) => [pod("first", runningOn("a1"), ...more), pod("next", ...more)];
const volcanoQueue = object("scheduling.volcano.sh/v1beta1", "Queue", "lab", {
  spec: { capability: { [gpu]: 8 } },
});
const flavors = [{ name: "any", resources: [{ name: gpu, nominalQuota: 8 }] }];
const kueueQueue = object("kueue.x-k8s.io/v1beta1", "ClusterQueue", "lab", {
  spec: { resourceGroups: [{ coveredResources: [gpu], flavors }] },
});
const inLab = labelled({ "kai.scheduler/queue": "lab" });

test.each([
  ["Volcano", volcanoQueue],
  ["Kueue", kueueQueue],
  [
    "KAI",
    object("scheduling.run.ai/v2", "Queue", "lab", {
      spec: { resources: { gpu: { quota: 8, limit: 8 }, cpu: { quota: -1, limit: -1 } } },
    }),
  ],
  [
    "a ResourceQuota",
    object("v1", "ResourceQuota", "q", { spec: { hard: { [`requests.${gpu}`]: 8 } } }),
  ],
])("the queues of %s give the same answer live as in files", async (_, queue) => {
  const parts = { nodes: nodes("a1 a2"), pods: twoPods(inLab), queues: [queue] };
  const options = exported(parts);
  const { stdout } = await live(Object.values(parts).flat(), ["explain"]);
  expect(stdout).toMatch(/next" waits .* 8 of 8/);
  expect(stdout).toBe((await gangerLater("explain", ...options)).stdout);
});

const localQueue = (name: string, clusterQueue = "lab", ...more: Json[]) =>
  object("kueue.x-k8s.io/v1beta1", "LocalQueue", name, { spec: { clusterQueue } }, ...more);
const kueueSite = [
  kueueQueue,
  merge(kueueQueue, { metadata: { name: "other" } }),
  localQueue("team"),
  localQueue("team", "other", inNamespace("speech")),
];
const inTeam = labelled({ "kueue.x-k8s.io/queue-name": "team" });
const admitted = labelled({ "kueue.x-k8s.io/podset": "main" });

test.each([
  ["its label", inTeam],
  ["the label that Kueue adds", labelled({ "kueue.x-k8s.io/local-queue-name": "team" })],
  ["the label of its Job", ownedBy("Job", "train")],
])("a pod reaches the ClusterQueue of its LocalQueue by %s", async (_, inLocal) => {
  const work = [...twoPods(inLocal), merge(lastingJob("train", 2), inTeam)];
  const { stdout } = await live([...nodes("a1 a2"), ...work, ...kueueSite], ["explain"]);
  expect(stdout).toMatch(/queue root.lab.* 8 of 8/);
  const options = exported({ nodes: nodes("a1 a2"), pods: work, queues: kueueSite });
  expect(stdout).toBe((await gangerLater("explain", ...options)).stdout);
});

test.each([
  ["team", inTeam],
  ["default", {}],
])("a new Job goes through the LocalQueue %s", async (name, label) => {
  const first = pod("first", runningOn("a1"), inLab);
  const args = ["explain", "--job", file("job", [merge(lastingJob("new", 1), label)])];
  const objects = [...nodes("a1 a2"), first, kueueQueue, localQueue(name)];
  const { stdout, stderr } = await live(objects, args);
  expect(stdout).toMatch(/is pending: queue root.lab.* 8 of 8/);
  expect(stderr).not.toContain("is ignored");
});

test(
  "a WorkloadPriorityClass orders the jobs that wait, and a missing one is named",
  slow,
  async () => {
    const high = object("kueue.x-k8s.io/v1beta1", "WorkloadPriorityClass", "high", { value: 9 });
    const urgent = merge(inTeam, labelled({ "kueue.x-k8s.io/priority-class": "high" }));
    const work = [pod("a-plain", inTeam), pod("z-urgent", urgent)];
    const site = [...nodes("a1 a2"), ...work, ...kueueSite];
    const ordered = await live([...site, high], ["explain"]);
    expect(ordered.stdout).toMatch(/a-plain" waits/);
    expect(ordered.stderr).not.toContain("WorkloadPriorityClass");
    const options = exported({ nodes: nodes("a1 a2"), pods: work, queues: [...kueueSite, high] });
    expect((await gangerLater("explain", ...options)).stdout).toBe(ordered.stdout);
    const missing = await live(site, ["explain"]);
    expect(missing.stdout).toMatch(/z-urgent" waits/);
    expect(missing.stderr).toContain('the WorkloadPriorityClass "high" is missing');
  },
);

test("a pod that names no LocalQueue counts against the ClusterQueue of its namespace", async () => {
  const { stdout } = await live(
    [...nodes("a1 a2"), ...twoPods(admitted), ...kueueSite],
    ["explain"],
  );
  expect(stdout).toMatch(/queue root.lab.* 8 of 8/);
});

test.each([
  [[], "default-scheduler", "ganger,default-scheduler"],
  [["--scheduler-name=default-scheduler"], "volcano", "default-scheduler,volcano"],
  [["--scheduler-name=vulcano"], "volcano", "vulcano,volcano"],
  [[], "volcano", undefined],
])("with %j and pods for %s, the suggested names are %s", async (args, schedulerName, names) => {
  const system = pod("dns", foreign, inNamespace("kube-system"));
  const objects = [node("a1"), system, ...twoPods({ spec: { schedulerName } })];
  const { stderr } = await live(objects, ["explain", ...args]);
  expect(/--scheduler-name (\S+)/.exec(stderr)?.[1]).toBe(names);
});

test("of two schedulers' queues, those apply that the pods use", async () => {
  const work = twoPods(inLab, { spec: { schedulerName: "volcano" } });
  const { stderr } = await live([...nodes("a1"), ...work, volcanoQueue, kueueQueue], ["explain"]);
  expect(stderr).toContain("the queues of Volcano apply, not those of Kueue");
});

test("--queues replaces the queues of the cluster, which need not be readable", async () => {
  const objects = [...nodes("a1 a2"), ...twoPods(inQueue("small"))];
  const args = ["explain", "--queues", file("queues", queueFile)];
  expect(await live(objects, args, /configmaps|queues/)).toMatchObject({
    stdout: expect.stringContaining("waits in queue root.small"),
    stderr: "",
  });
  expect((await live(objects, ["explain", "--queues", file("queues", "partitions: 1")])).code).toBe(
    2,
  );
});

test("nulls are accepted, and what is invalid or forbidden is named", async () => {
  const jobs = [
    lastingJob("old", 1, { metadata: { creationTimestamp: null } }),
    lastingJob("bad", 1, { spec: { priority: "x" } }),
  ];
  const { stdout, stderr } = await live(
    [node("a1"), pod("next"), ...jobs],
    ["explain"],
    /configmaps|priorityclasses/,
  );
  expect(stdout).toContain("starts at once");
  expect(stderr.match(/left out: Job \w+/g)).toEqual(["left out: Job bad"]);
  expect(stderr).toContain("absent: configmaps in default, priorityclasses.scheduling.k8s.io");
});

const at = (hours: number) => new Date(Date.UTC(2026, 0, 2, hours)).toISOString();
const created = (hours: number) => ({ metadata: { creationTimestamp: at(hours) } });

test.each([
  ["its limit", { activeDeadlineSeconds: 86_400 }, [], 23, 0],
  ["--run-time", {}, ["--run-time=24h"], 23, 0],
  ["its limit, long after the last submission", { activeDeadlineSeconds: 86_400 }, [], 1, 23],
])("a pod has used 23 hours of %s", async (_, spec, options, submitted, heartbeat) => {
  const status = {
    conditions: [{ type: "PodScheduled", status: "True", lastTransitionTime: at(0) }],
  };
  const objects = [
    node("a1", { status: { conditions: [{ lastHeartbeatTime: at(heartbeat) }] } }),
    pod("long", created(-5), runningOn("a1"), { spec, status }),
    pod("next", created(submitted)),
  ];
  expect((await live(objects, ["explain", "next", ...options])).stdout).toMatch(
    /(it starts in 1h\.|Likely to start in 1h \(.*\)\.)$/m,
  );
});
