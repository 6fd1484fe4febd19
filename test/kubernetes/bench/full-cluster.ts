import type { ServerResponse } from "node:http";
import {
  domainsOf,
  gpusPerNode,
  type Job,
  jobsOf,
  load,
  modes,
  queueFileOf,
} from "../../bench/full-cluster/workload.mjs";
import type { Json } from "../bed/api.js";
import * as objects from "../support/objects.js";
import { type Collection, type MockCluster, renderRun, runOnMock } from "./mock-server.js";

/** The size and pace of a full cluster. */
export interface FullClusterOptions {
  readonly nodes: number;
  readonly seconds: number;
  /** Divides run times and their limits. */
  readonly speed: number;
  readonly seed: number;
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

/** Prints what the scheduler did on a full cluster. Fails if it lost its lease. */
export async function measureFullCluster(options: FullClusterOptions): Promise<void> {
  const cluster = new FullCluster(options);
  console.log(`${options.nodes} nodes at the start: ${cluster.render()}`);
  const endAt = performance.now() + options.seconds * 1000;
  const run = await runOnMock(cluster, () => performance.now() > endAt);
  console.log(`after ${options.seconds} s: ${cluster.render()}\n${renderRun(run)}`);
  if (run.longestLeaseGapMs >= 10_000) process.exitCode = 1;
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

  constructor(private readonly options: FullClusterOptions) {
    this.jobs = jobsOf(options.nodes, modes.all, options.seed);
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
    if (path === "/api/v1/nodes") return { total: nodes, itemAt: nodeAt };
    if (query.get("fieldSelector") === "metadata.name=yunikorn-configs") {
      const data = { "queues.yaml": queueFileOf(nodes, modes.all, { gpu, ...levels }) };
      const map = objects.object("v1", "ConfigMap", "yunikorn-configs", { data });
      return { total: 1, itemAt: () => map };
    }
    if (path !== "/api/v1/pods") return undefined;
    if (!query.get("continue")) {
      this.listed = [...this.pods.values()].map(({ object }) => object);
      this.unsent = [];
      this.stream = undefined;
    }
    return { total: this.listed.length, itemAt: (i) => this.listed[i] };
  }

  watch(path: string, stream: ServerResponse): void {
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

  render(): string {
    const { bindings, evictions, finished } = this.counts;
    const running = [...this.pods.values()].filter(({ object }) => object.spec.nodeName);
    const gpus = running.reduce((sum, { attempt }) => sum + attempt.job.gpus, 0);
    const percent = ((100 * gpus) / (this.options.nodes * gpusPerNode)).toFixed(1);
    return (
      `${running.length} pods on ${percent} % of the GPUs, ${this.pods.size - running.length} ` +
      `pending; ${bindings} bindings, ${evictions} evictions, ${finished} jobs finished`
    );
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
    const podNames = Array.from({ length: job.members }, (_, i) => `${group}-${i}`);
    const attempt = { job, number, podNames, bound: 0, isEnding: false };
    const template = podTemplate(job, group, this.options.speed);
    for (const name of podNames) {
      const object = objects.pod(name, template, { metadata: { uid: name } });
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
    if (attempt.bound < attempt.job.members) return;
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

function nodeAt(i: number): Json {
  const { block, rack } = domainsOf(i);
  const allocatable = { cpu: "96", memory: "1Ti" };
  return objects.node(`n${i}`, labelled({ [levels.block]: block, [levels.rack]: rack }), {
    status: { allocatable, capacity: allocatable },
  });
}

function podTemplate(job: Job, group: string, speed: number): Json {
  const requests = { cpu: `${job.cores}`, memory: `${64 * job.gpus}Gi`, [gpu]: `${job.gpus}` };
  const metadata = {
    namespace: "default",
    creationTimestamp: new Date().toISOString(),
    ownerReferences: [{ kind: "Job", name: group, uid: group, controller: true }],
    labels: { queue: job.queue },
    annotations: { [`${objects.yunikorn}/user.info`]: JSON.stringify({ user: job.user }) },
  };
  const limit = job.limitMs && { activeDeadlineSeconds: Math.ceil(job.limitMs / speed / 1000) };
  return merge(
    objects.container(job.gpus, { resources: { requests, limits: requests } }),
    { metadata, spec: { ...(limit || {}) }, status: { phase: "Pending" } },
    job.members > 1 ? inGang(job, group) : {},
  );
}

function inGang({ members, topology }: Job, group: string): Json {
  const requests = Object.entries(topology ?? {}).map(([kind, level]) => [
    `${kueue}/podset-${kind}-topology`,
    levels[level],
  ]);
  return merge(
    labelled({ [`${kueue}/pod-group-name`]: group }),
    annotated({ [`${kueue}/pod-group-total-count`]: `${members}`, "ganger/disruption": "gang" }),
    annotated(Object.fromEntries(requests)),
  );
}

/**
 * Places jobs regardless of their queues, so that there is much to reclaim. Each job takes a
 * power of two of GPUs, aligned to its size, and so stays within a node, rack or block.
 *
 * @returns a function that gives the node of each member, or none if the job does not fit
 */
function firstFit(nodeCount: number): (job: Job) => string[] {
  const isTaken = new Uint8Array(nodeCount * gpusPerNode);
  const searchFrom = new Map<number, number>();
  return ({ members, gpus }) => {
    const size = members * gpus;
    let from = searchFrom.get(size) ?? 0;
    while (isTaken.subarray(from, from + size).includes(1)) from += size;
    searchFrom.set(size, from);
    if (from + size > isTaken.length) return [];
    isTaken.fill(1, from, from + size);
    return Array.from({ length: members }, (_, i) => `n${Math.floor(from / gpusPerNode) + i}`);
  };
}
