import type { ServerResponse } from "node:http";
import { join, resolve } from "node:path";
import {
  domainsOf,
  gpusPerNode,
  type Job,
  jobsOf,
  modelOf,
  modes,
  queueFileOf,
  taintsOf,
  workerOf,
} from "../../bench/full-cluster/workload.mjs";
import type { Json } from "../bed/api.js";
import { chartOptionsOf, startGanger } from "../bed/ganger.js";
import * as objects from "../support/objects.js";
import { type Collection, type MockCluster, renderRun, runOnMock } from "./mock-server.js";
import type { GangerSide } from "./sides.js";

/** The size and pace of a full cluster. */
export interface FullClusterOptions {
  readonly nodes: number;
  readonly seconds: number;
  /** Divides run times and their limits. */
  readonly speed: number;
  readonly seed: number;
  /** The `dist/cli/main.js` of another build, which is measured instead. */
  readonly baseline?: string;
}

/** One set of pods of a job. An evicted job gets a new one. */
interface Attempt {
  readonly job: Job;
  readonly number: number;
  readonly podNames: readonly string[];
  bound: number;
  isEnding: boolean;
}

const { annotated, gpu, labelled, merge, runningOn } = objects;
const levels = { block: "example.com/block", rack: objects.rack };
const kueue = "kueue.x-k8s.io";
const terminationMs = 5000;
const [coresPerNode, launcherCores] = [96, 2];

/** Jobs ask for this multiple of the cluster, which leaves ten pending pods per node. */
const load = 6.4;

/** Edits of a queue. The core keeps its index for the first, and rebuilds it for the second. */
const reloads: readonly Json[] = [
  { maxapplications: 100_000 },
  { properties: { "preemption.delay": "40s" } },
];

function withForecastProbe(
  main = join(import.meta.dirname, "../../../dist/cli/main.js"),
): GangerSide {
  const program = join(import.meta.dirname, "forecast-probe.mjs");
  return {
    name: "ganger",
    start: async (bed) =>
      startGanger({ ...bed, program, nodeOptions: chartOptionsOf(main) }, "ganger", resolve(main)),
  };
}

/** Prints what the scheduler did on a full cluster. Fails if it lost its lease, or missed a reload or forecasts. */
export async function measureFullCluster(options: FullClusterOptions): Promise<void> {
  const cluster = new FullCluster(options);
  console.log(`${options.nodes} nodes at the start: ${cluster.render()}`);
  const startedAt = performance.now();
  const elapsed = () => (performance.now() - startedAt) / 1000;
  const report = (what: string) =>
    console.log(`${what} after ${elapsed().toFixed(0)} s: ${cluster.render()}`);
  for (const [i, edit] of reloads.entries()) {
    const reload = () => {
      report("reload");
      cluster.reload(edit);
    };
    setTimeout(reload, options.seconds * 1000 * (0.5 + 0.2 * i)).unref();
  }
  const side = withForecastProbe(options.baseline);
  const run = await runOnMock(cluster, () => elapsed() > options.seconds, side);
  report("end");
  const countOf = (text: string) => run.log.split(text).length - 1;
  const [loaded, lost] = [countOf("queues-loaded"), countOf("lost the lease")];
  console.log(`${loaded} queue files loaded, lease lost ${lost} times, ${renderRun(run)}`);
  console.log(`${run.cpuSeconds.toFixed(0)} s of CPU time`);
  const forecasts = run.log.match(/^forecasts took .*/gm)?.at(-1);
  console.log(forecasts ?? "no forecast was computed");
  if (forecasts === undefined) process.exitCode = 1;
  if (lost > 0 || run.longestLeaseGapMs >= 10_000 || loaded <= reloads.length) process.exitCode = 1;
}

/** Acts as the kubelets and job controllers of a cluster that starts full and keeps its backlog. */
class FullCluster implements MockCluster {
  private readonly pods = new Map<string, { readonly attempt: Attempt; readonly object: Json }>();
  private readonly jobs: Generator<Job, never>;
  private readonly counts = { bindings: 0, evictions: 0, finished: 0 };
  private demandedGpus = 0;
  private version = 1;
  /** The pods of the latest list, and the events since then that no watch has received. */
  private listed: Json[] = [];
  private unsent: string[] = [];
  private stream: ServerResponse | undefined;
  private queueEdit: Json = {};
  private queueStream: ServerResponse | undefined;

  constructor(private readonly options: FullClusterOptions) {
    this.jobs = jobsOf(options.nodes, modes.realistic, options.seed);
    const place = firstFit(options.nodes);
    for (const attempt of this.submit()) {
      const nodeNames = place(attempt.job);
      for (const [i, name] of attempt.podNames.entries()) {
        if (nodeNames[i] !== undefined) this.bind(name, nodeNames[i]);
      }
    }
  }

  findCollection(path: string, query: URLSearchParams): Collection | undefined {
    const { nodes } = this.options;
    if (path === "/api/v1/nodes") return { total: nodes, textAt: (i) => JSON.stringify(nodeAt(i)) };
    if (selectsQueues(query)) return { total: 1, textAt: () => JSON.stringify(this.queueMap()) };
    if (path !== "/api/v1/pods") return undefined;
    if (!query.get("continue")) {
      this.listed = [...this.pods.values()].map(({ object }) => object);
      this.unsent = [];
      this.stream = undefined;
    }
    return { total: this.listed.length, textAt: (i) => JSON.stringify(this.listed[i]) };
  }

  watch(path: string, query: URLSearchParams, stream: ServerResponse): void {
    if (selectsQueues(query)) this.queueStream = stream;
    if (path !== "/api/v1/pods") return;
    this.stream = stream;
    for (const line of this.unsent.splice(0)) stream.write(line);
  }

  write(method: string, path: string, body: Json): void {
    const [, name = "", subresource] = /\/pods\/([^/]+)(?:\/(\w+))?$/.exec(path) ?? [];
    const attempt = this.pods.get(name)?.attempt;
    if (attempt === undefined) return;
    if (subresource === "binding") {
      this.counts.bindings += 1;
      this.bind(name, body.target.name);
    } else if (subresource === "status") {
      this.update(name, { status: body.status });
    } else if (method === "DELETE") {
      this.counts.evictions += 1;
      this.evict(attempt);
    }
  }

  reload(queueEdit: Json): void {
    this.queueEdit = queueEdit;
    this.version += 1;
    this.queueStream?.write(`${JSON.stringify({ type: "MODIFIED", object: this.queueMap() })}\n`);
  }

  render(): string {
    const { bindings, evictions, finished } = this.counts;
    const running = [...this.pods.values()].filter(({ object }) => object.spec.nodeName);
    const gpus = running.reduce(
      (sum, { object }) => sum + Number(object.spec.containers[0].resources.requests[gpu] ?? 0),
      0,
    );
    const percent = ((100 * gpus) / (this.options.nodes * gpusPerNode)).toFixed(1);
    return (
      `${running.length} pods on ${percent} % of the GPUs, ${this.pods.size - running.length} ` +
      `pending; ${bindings} bindings, ${evictions} evictions, ${finished} jobs finished`
    );
  }

  private queueMap(): Json {
    const file = JSON.parse(queueFileOf(this.options.nodes, modes.realistic, { gpu, ...levels }));
    Object.assign(file.partitions[0].queues[0].queues[0], this.queueEdit);
    return objects.object("v1", "ConfigMap", "yunikorn-configs", {
      metadata: { resourceVersion: `${this.version}` },
      data: { "queues.yaml": JSON.stringify(file) },
    });
  }

  /** Submits jobs until the backlog is complete. */
  private submit(): Attempt[] {
    const attempts: Attempt[] = [];
    while (this.demandedGpus < load * this.options.nodes * gpusPerNode) {
      const job = this.jobs.next().value;
      this.demandedGpus += job.members * job.gpus;
      attempts.push(this.createPods(job, 0));
    }
    return attempts;
  }

  private createPods(job: Job, number: number): Attempt {
    const group = `${job.id}-${number}`;
    const podNames = Array.from({ length: podCountOf(job) }, (_, i) => `${group}-${i}`);
    const attempt = { job, number, podNames, bound: 0, isEnding: false };
    const template = podTemplate(job, group, this.options.speed);
    for (const [i, name] of podNames.entries()) {
      const role = i < job.members ? workerTemplate(job) : launcherTemplate;
      const object = objects.pod(name, template, role, { metadata: { uid: name } });
      this.pods.set(name, { attempt, object });
      this.update(name, {}, "ADDED");
    }
    return attempt;
  }

  private bind(name: string, nodeName: string): void {
    const pod = this.pods.get(name);
    if (pod === undefined || pod.object.spec.nodeName !== undefined) return;
    const status = { startTime: new Date().toISOString(), conditions: [] };
    this.update(name, merge(runningOn(nodeName), { status }));
    const { attempt } = pod;
    attempt.bound += 1;
    if (attempt.bound < attempt.podNames.length) return;
    setTimeout(() => this.finish(attempt), attempt.job.runMs / this.options.speed).unref();
  }

  private finish(attempt: Attempt): void {
    if (attempt.isEnding) return;
    attempt.isEnding = true;
    for (const name of attempt.podNames) this.update(name, { status: { phase: "Succeeded" } });
    for (const name of attempt.podNames) this.update(name, {}, "DELETED");
    this.counts.finished += 1;
    this.demandedGpus -= attempt.job.members * attempt.job.gpus;
    this.submit();
  }

  /** The loss of one pod restarts the whole job. */
  private evict(attempt: Attempt): void {
    if (attempt.isEnding) return;
    attempt.isEnding = true;
    const metadata = { deletionTimestamp: new Date(Date.now() + terminationMs).toISOString() };
    for (const name of attempt.podNames) this.update(name, { metadata });
    setTimeout(() => {
      for (const name of attempt.podNames) this.update(name, {}, "DELETED");
      this.createPods(attempt.job, attempt.number + 1);
    }, terminationMs).unref();
  }

  /** Changes a pod and sends the watch event. */
  private update(name: string, change: Json, type = "MODIFIED"): void {
    const pod = this.pods.get(name);
    if (pod === undefined) return;
    this.version += 1;
    const object = merge(pod.object, change, { metadata: { resourceVersion: `${this.version}` } });
    if (type === "DELETED") this.pods.delete(name);
    else this.pods.set(name, { ...pod, object });
    const line = `${JSON.stringify({ type, object })}\n`;
    if (this.stream === undefined || this.stream.destroyed) this.unsent.push(line);
    else this.stream.write(line);
  }
}

function selectsQueues(query: URLSearchParams): boolean {
  return query.get("fieldSelector") === "metadata.name=yunikorn-configs";
}

function nodeAt(i: number): Json {
  const { block, rack } = domainsOf(i);
  const allocatable = { cpu: `${coresPerNode}`, memory: "1Ti" };
  const labels = { [levels.block]: block, [levels.rack]: rack, model: modelOf(i) };
  return objects.node(`n${i}`, labelled(labels), {
    spec: { taints: taintsOf(i) },
    status: { allocatable, capacity: allocatable },
  });
}

function podCountOf({ members, hasLauncher }: Job): number {
  return members + (hasLauncher ? 1 : 0);
}

function requesting(requests: Json): Json {
  return objects.container(0, { resources: { requests, limits: requests } });
}

const launcherTemplate = requesting({ cpu: `${launcherCores}`, memory: "8Gi" });

function workerTemplate(job: Job): Json {
  const { labels, constraints } = workerOf(job);
  const requests = { cpu: `${job.cores}`, memory: `${64 * job.gpus}Gi`, [gpu]: `${job.gpus}` };
  return merge(requesting(requests), labelled(labels), { spec: constraints });
}

function podTemplate(job: Job, group: string, speed: number): Json {
  const metadata = {
    namespace: "default",
    creationTimestamp: new Date().toISOString(),
    ownerReferences: [{ kind: "Job", name: group, uid: group, controller: true }],
    labels: { queue: job.queue },
    annotations: { [`${objects.yunikorn}/user.info`]: JSON.stringify({ user: job.user }) },
  };
  const limit = job.limitMs && { activeDeadlineSeconds: Math.ceil(job.limitMs / speed / 1000) };
  return merge(
    { metadata, spec: { ...(limit || {}) }, status: { phase: "Pending" } },
    job.members > 1 ? inGang(job, group) : {},
  );
}

function inGang(job: Job, group: string): Json {
  return merge(
    labelled({ [`${kueue}/pod-group-name`]: group }),
    annotated({ [`${kueue}/pod-group-total-count`]: `${podCountOf(job)}` }),
    annotated({ "ganger/disruption": "gang" }),
  );
}

/**
 * Places jobs within their constraints but regardless of their queues, so that there is much to
 * reclaim. Launchers go to nodes without free GPUs.
 *
 * @returns a function that gives the node of each pod, or none if the job does not fit
 */
function firstFit(nodeCount: number): (job: Job) => string[] {
  const nodes = Array.from({ length: nodeCount }, (_, i) => ({
    name: `n${i}`,
    model: modelOf(i),
    isTainted: taintsOf(i).length > 0,
    gpus: gpusPerNode,
    cores: coresPerNode,
  }));
  let open = nodes;
  return (job) => {
    const tolerates = "tolerations" in workerOf(job).constraints;
    const workers = open
      .filter(({ model, isTainted }) => model === (job.model ?? model) && (tolerates || !isTainted))
      .filter(({ gpus, cores }) => gpus >= job.gpus && cores >= job.cores)
      .slice(0, job.members);
    if (workers.length < job.members) return [];
    const launcher =
      job.hasLauncher &&
      nodes.find(({ gpus, cores, isTainted }) => !isTainted && !gpus && cores >= launcherCores);
    if (job.hasLauncher && !launcher) return [];
    for (const node of workers) {
      node.gpus -= job.gpus;
      node.cores -= job.cores;
    }
    if (launcher) launcher.cores -= launcherCores;
    open = open.filter(({ gpus }) => gpus > 0);
    return [...workers, ...(launcher ? [launcher] : [])].map(({ name }) => name);
  };
}
