// Runs the commands of docs/guides/migrating.md beside kube-scheduler, while Jobs keep arriving.
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { create } from "../bed/apply.js";
import { end, startGanger } from "../bed/ganger.js";
import { getProgram } from "../bed/programs.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import {
  annotated,
  container,
  driver,
  gpu,
  inGang,
  inNamespace,
  lastingJob,
  merge,
  nodes,
  rack,
  yunikorn,
} from "../support/objects.js";
import { editorOf, trialKubeconfig } from "../support/tenants.js";
import { run } from "./chart.js";

const root = join(import.meta.dirname, "../../..");
const quota = 32;
const queues = `partitions:
  - name: default
    placementrules: [{ name: tag, value: namespace, create: true }]
    queues:
      - name: root
        submitacl: "*"
        queues: [{ name: vision, resources: { max: { ${gpu}: ${quota} } } }]
`;
const pools = { vision: "a", speech: "b" };
const brief = annotated({
  "pod-complete.stage.kwok.x-k8s.io/delay": "2s",
  "pod-complete.stage.kwok.x-k8s.io/jitter-delay": "2s",
});

let bed: Bed;
/** The pods of the two teams by name, as last seen. */
const pods = new Map<string, Json>();
const deleted: string[] = [];
/** The GPUs of `vision` after each binding of a GPU pod by ganger. */
const usages: number[] = [];
let [isInstalled, isArriving] = [false, true];

const isPlaceholder = ({ metadata }: Json) =>
  metadata.annotations?.[`internal.${yunikorn}/placeholder`];
const isRunning = ({ spec, status }: Json) =>
  spec.nodeName && !/Succeeded|Failed/.test(status.phase);
const gpusOf = ({ spec }: Json) => Number(spec.containers[0].resources.requests[gpu] ?? 0);
const podsOf = (job: string) =>
  [...pods.values()].filter(({ metadata }) => metadata.labels?.["job-name"] === job);
const schedulersOf = (job: string) =>
  podsOf(job)
    .filter(isRunning)
    .map(({ spec }) => spec.schedulerName)
    .sort();
const untilRunning = (job: string, ...names: string[]) =>
  until(async () => expect(schedulersOf(job)).toEqual(names));

function onPod(type: string, pod: Json): void {
  const { name, namespace } = pod.metadata;
  if (!(namespace in pools)) return;
  const isStart = pod.spec.nodeName && !pods.get(name)?.spec.nodeName;
  pods.set(name, pod);
  if (type === "DELETED" && pods.delete(name) && !isPlaceholder(pod)) deleted.push(name);
  if (!isStart || !isInstalled || pod.spec.schedulerName !== "ganger" || gpusOf(pod) === 0) return;
  const own = [...pods.values()].filter(
    (each) => each.metadata.namespace === "vision" && isRunning(each),
  );
  usages.push(own.reduce((sum, each) => sum + gpusOf(each), 0));
}

/** Runs the shell commands of a section. */
async function follow(
  heading: string,
  kubeconfig = bed.kubeconfig,
  page = "migrating",
): Promise<string> {
  const text = readFileSync(join(root, `docs/guides/${page}.md`), "utf8");
  const section = text.split(/^#+ /m).find((each) => each.startsWith(`${heading}\n`));
  const blocks = [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block]) => block);
  const script = [`npx() { shift; node "${root}/dist/cli/main.js" "$@"; }`, ...blocks].join("\n");
  const PATH = `${dirname(await getProgram("kubectl"))}:${process.env.PATH}`;
  const env = { ...process.env, PATH, KUBECONFIG: kubeconfig, IMAGE: "ganger" };
  return (await run("bash", ["-eo", "pipefail", "-c", script], { cwd: bed.folder, env })).stdout;
}

function submit(namespace: string, name: string, size: number, ...ofPods: Json[]): Promise<void> {
  const onPool = { spec: { nodeSelector: { [rack]: pools[namespace] } } };
  return create(bed, merge(lastingJob(name, size, onPool, ...ofPods), inNamespace(namespace)));
}

async function keepSubmitting(): Promise<void> {
  for (let i = 0; isArriving; i++) {
    for (const namespace of Object.keys(pools))
      await submit(namespace, `${namespace}-${i}`, 1, container(0), brief);
    await sleep(2000);
  }
}

async function finish(job: string): Promise<void> {
  await until(async () =>
    expect(podsOf(job).map(({ status }) => status.phase)).not.toContain("Pending"),
  );
  for (const { metadata } of podsOf(job)) {
    const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/status`;
    await bed.api.patch(path, { status: { phase: "Succeeded" } });
  }
}

/** Simulated nodes run no containers, so the test starts the programs of the Deployments. */
async function startReplica(name: string) {
  const kubeconfig = await bed.kubeconfigOf("ganger", "ganger");
  const child = startGanger(
    { ...bed, kubeconfig },
    name,
    "--namespace=ganger",
    "--status-listen=off",
  );
  await until(async () =>
    expect(readFileSync(join(bed.folder, `${name}.log`), "utf8")).toContain("is the leader"),
  );
  return child;
}

async function startFallback(): Promise<void> {
  const name = "ganger-fallback";
  const { data } = await bed.api.get(`/api/v1/namespaces/kube-system/configmaps/${name}`);
  const [file, kubeconfig] = [
    join(bed.folder, "fallback.yaml"),
    await bed.kubeconfigOf("kube-system", name),
  ];
  writeFileSync(file, `${data["config.yaml"]}clientConnection: { kubeconfig: ${kubeconfig} }\n`);
  bed.start(name, await getProgram("kube-scheduler"), [`--config=${file}`, "--secure-port=0"]);
}

function untilRoutedTo(scheduler: string): Promise<void> {
  const probe = merge(container(0), { metadata: { name: "probe" } });
  return until(async () => {
    const { spec } = await bed.api.post("/api/v1/namespaces/vision/pods?dryRun=All", probe);
    expect(spec.schedulerName).toBe(scheduler);
  });
}

/** Waits for the reason of a Job's pod, as its tenant sees it. */
async function untilReason(job: string, pattern: RegExp): Promise<void> {
  const kubeconfig = await bed.kubeconfigOf("vision", "editor");
  const check = async () => {
    const lines = (await follow("Pending pods", kubeconfig, "kubernetes")).split("\n");
    const line = lines.find((each) => each.startsWith(job));
    expect(line).toMatch(pattern);
  };
  return until(check, 60_000, 1000);
}

beforeAll(async () => {
  bed = await startBed({ hasScheduler: true, hasControllers: true });
  symlinkSync(join(root, "docs"), join(bed.folder, "docs"));
  writeFileSync(join(bed.folder, "queues.yaml"), queues);
  await create(bed, ...nodes("a1 a2 a3 a4 a5 a6 a7 a8 b1 b2"));
  for (const namespace of Object.keys(pools)) (await editorOf(bed, namespace)).close();
});
afterAll(() => {
  isArriving = false;
  return bed?.stop();
});

test("a cluster is tried, moved, upgraded and moved back without losing work", {
  timeout: 900_000,
}, async () => {
  const old = "default-scheduler";
  const stopWatching = await bed.api.watch("/api/v1/pods?watch=true", onPod);
  await submit(
    "vision",
    "train",
    3,
    inGang("train", 3),
    annotated({ "ganger/disruption": "gang" }),
  );
  await submit("speech", "serve", 2);
  await untilRunning("train", old, old, old);
  const arrivals = keepSubmitting();

  symlinkSync(await trialKubeconfig(bed), join(bed.folder, "kubeconfig.yaml"));
  expect(await follow("Try")).toMatch(/gpu +32 +- +24 /);

  expect(await follow("Install")).not.toContain("WARNING");
  isInstalled = true;
  const first = await startReplica("first");

  await follow("Move a namespace");
  await untilRoutedTo("ganger");
  await submit("vision", "second", 2, inGang("second", 2));
  await untilReason("second", /24 of 32 nvidia.*position 1 in queue root.vision/);

  const lost = podsOf("train")[0].metadata.name;
  await bed.api.delete(`/api/v1/namespaces/vision/pods/${lost}`);
  await untilRunning("train", old, old, "ganger");

  await follow("Install");
  await end(first, "SIGTERM");
  const upgraded = await startReplica("upgraded");
  await submit("vision", "third", 3, inGang("third", 3), brief);
  await untilReason("third", /position 2 in queue root.vision/);
  await finish("train");
  await untilRunning("second", "ganger", "ganger");

  // The way back has to deal with a placeholder, a pending gang and a manifest that names ganger.
  await create(
    bed,
    merge(driver("spark", 1, inNamespace("speech")), { spec: { nodeSelector: { [rack]: "b" } } }),
  );
  await until(async () => expect([...pods.values()].filter(isPlaceholder)).toHaveLength(1));
  await follow("Move back");
  await untilRoutedTo(old);
  await submit("vision", "fourth", 1);
  await untilRunning("fourth", old);

  await end(upgraded, "SIGTERM");
  isInstalled = false;
  expect(schedulersOf("third")).toEqual([]);
  await follow("Uninstall");
  await startFallback();
  await submit("vision", "named", 1, brief, { spec: { schedulerName: "ganger" } });
  isArriving = false;
  await arrivals;
  for (const job of ["second", "fourth", "serve"]) await finish(job);
  await until(async () => {
    const { items } = await bed.api.get("/apis/batch/v1/jobs");
    const open = items.filter(({ status }) => !status.completionTime);
    expect(open.map(({ metadata }) => metadata.name)).toEqual([]);
  });
  stopWatching();

  const namesOf = (prefix: string) =>
    new Set(
      [...pods]
        .filter(([name]) => name.startsWith(prefix))
        .map(([, { spec }]) => spec.schedulerName),
    );
  expect([namesOf("vision-"), namesOf("speech-")]).toEqual([
    new Set([old, "ganger"]),
    new Set([old]),
  ]);
  expect([...pods.values()].filter(isPlaceholder)).toEqual([]);
  expect(deleted).toEqual([lost]);
  expect(usages.length).toBeGreaterThanOrEqual(3);
  expect(Math.max(...usages)).toBeLessThanOrEqual(quota);
});
