// Workloads that declare no gang, with their controllers, for a `SimulatedCluster`. Their pods have
// the labels and variables that the real operators write; `live/operator-unedited` checks those.
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import type { Json } from "../bed/api.js";
import { exits } from "./kubelet-statuses.js";
import { annotated, container, gpu, labelled, merge, object, pod } from "./objects.js";
import { hour, type SimulatedCluster } from "./simulated-cluster.js";

/** The equal pods of one controller. */
export interface Part {
  /** The controller, as `Kind/name`. A Job also gets an object. */
  owner: string;
  size: number;
  /** Default: 8, a whole node. */
  gpus?: number;
  /** How many must run for the workload to work. Default: all. */
  needs?: number;
  /** Each pod works by itself for this long, and succeeds. */
  aloneMs?: number;
  /** Default: `size`. */
  completions?: number;
  /** Merged into each pod, into its container, and into the Job. */
  pod?: Json;
  main?: Json;
  sidecar?: string;
  job?: Json;
  /** How many of its pods the controller may create now. Default: all. */
  allowed?: (workload: Workload) => number;
}

export interface Shape {
  parts: Part[];
  /** Other objects that the scheduler sees. */
  objects?: Json[];
  /** The loss of a pod deletes the others. */
  restartsWhole?: boolean;
}

export interface Options {
  /** The time that it must work. */
  runMs?: number;
  /** Merged into every pod. */
  pods?: Json;
  /** The scheduler sees only the pods. */
  isHidden?: boolean;
  /** The time between the creation of two pods. */
  paceMs?: number;
}

const isLive = ({ metadata, status }: Json) =>
  !metadata.deletionTimestamp && status.phase !== "Succeeded";

/** Keeps the pods of a shape in being until they have worked long enough together. */
export class Workload {
  readonly submittedAt = Date.now();
  endedAt?: number;
  /** How many of its pods were deleted by others than its controller. */
  losses = 0;
  readonly parts: Part[];
  private readonly own = new Map<Json, Part>();
  private readonly published = new Map<Part, string>();
  private readonly succeeded = new Map<Part, number>();
  private readonly handled = new WeakSet<Json>();
  private work?: { since: number; timer: NodeJS.Timeout };
  private leftMs: number;
  private serial = 0;
  private nextPodAt = 0;
  private isSyncDue = false;

  constructor(
    private readonly cluster: SimulatedCluster,
    readonly namespace: string,
    private readonly shape: Shape,
    readonly options: Options = {},
  ) {
    this.parts = shape.parts;
    this.leftMs = options.runMs ?? hour;
    const { onChange } = cluster;
    cluster.onChange = (changed) => {
      onChange(changed);
      if (this.own.has(changed)) this.syncSoon();
    };
    for (const each of options.isHidden ? [] : (shape.objects ?? []))
      cluster.put(merge(each, { metadata: { namespace } }));
    this.sync();
  }

  get pods(): Json[] {
    return [...this.own.keys()].filter(isLive);
  }

  /** The GPUs of its bound pods. */
  get gpus(): number {
    const bound = this.pods.filter(({ spec }) => spec.nodeName);
    return bound.reduce((sum, each) => sum + (this.own.get(each).gpus ?? 8), 0);
  }

  get isWorking(): boolean {
    return this.work !== undefined;
  }

  /** The pending reason of its first unbound pod. */
  get reason(): string | undefined {
    const uids = this.pods.map(({ metadata }) => metadata.uid);
    return waitingPods(this.cluster.shim, Date.now()).find(({ uid }) => uids.includes(uid))
      ?.sentence;
  }

  running(part: Part): number {
    return this.podsOf(part).filter(({ status }) => status.phase === "Running").length;
  }

  isComplete(part: Part): boolean {
    return (this.succeeded.get(part) ?? 0) >= (part.completions ?? part.size);
  }

  /** Changes the last part, as an edit of the manifest would. */
  edit(changes: Partial<Part>): void {
    Object.assign(this.parts.at(-1), changes);
    this.sync();
  }

  sync(): void {
    this.isSyncDue = false;
    this.noteLosses();
    const isRestarting =
      this.shape.restartsWhole && [...this.own.keys()].some((each) => !isLive(each));
    for (const part of this.parts) this.syncPart(part, isRestarting);
    const coupled = this.parts.filter(({ aloneMs }) => aloneMs === undefined);
    const canWork = coupled.every((part) => this.running(part) >= (part.needs ?? part.size));
    if (coupled.length === 0)
      this.endedAt ??= this.parts.every((part) => this.isComplete(part)) ? Date.now() : undefined;
    else if (canWork && !this.work && !this.endedAt && this.leftMs < Infinity)
      this.work = { since: Date.now(), timer: setTimeout(() => this.finish(), this.leftMs) };
    else if (!canWork && this.work) {
      clearTimeout(this.work.timer);
      this.leftMs -= Date.now() - this.work.since;
      this.work = undefined;
    }
  }

  private podsOf(part: Part): Json[] {
    return this.pods.filter((each) => this.own.get(each) === part);
  }

  private syncSoon(ms = 50): void {
    if (!this.isSyncDue) setTimeout(() => this.sync(), ms);
    this.isSyncDue = true;
  }

  private noteLosses(): void {
    const existing = new Set(this.cluster.pods);
    for (const each of this.own.keys()) {
      if (each.metadata.deletionTimestamp && !this.handled.has(each)) this.losses += 1;
      if (each.metadata.deletionTimestamp) this.handled.add(each);
      if (!existing.has(each)) this.own.delete(each);
    }
  }

  private syncPart(part: Part, isRestarting: boolean): void {
    const left = (part.completions ?? part.size) - (this.succeeded.get(part) ?? 0);
    const isStopped = this.endedAt || isRestarting || part.job?.spec?.suspend;
    const wanted = isStopped ? 0 : Math.min(part.size, left);
    const allowed = Math.min(wanted, part.allowed?.(this) ?? wanted);
    if (allowed > 0 || this.published.has(part)) this.publishJob(part);
    for (const extra of this.podsOf(part).slice(wanted)) this.delete(extra);
    // Only a Job replaces a pod that is still terminating.
    const taken = () =>
      part.owner.startsWith("Job/")
        ? this.podsOf(part).length
        : [...this.own.values()].filter((each) => each === part).length;
    while (taken() < allowed && this.nextPodAt <= Date.now()) this.create(part);
    if (taken() < allowed) this.syncSoon(this.nextPodAt - Date.now());
    for (const each of part.aloneMs < Infinity ? this.podsOf(part) : []) {
      if (each.status.phase !== "Running" || each.timer) continue;
      Object.defineProperty(each, "timer", {
        value: setTimeout(() => this.succeed(each), part.aloneMs),
      });
    }
  }

  private publishJob(part: Part): void {
    const [kind, name] = part.owner.split("/");
    if (kind !== "Job" || this.options.isHidden) return;
    const { size: parallelism, completions = parallelism } = part;
    const template = merge(part.pod ?? {}, this.options.pods ?? {});
    const conditions = this.isComplete(part) ? [{ type: "Complete", status: "True" }] : [];
    const job = object(
      "batch/v1",
      kind,
      name,
      {
        metadata: { namespace: this.namespace, uid: name },
        spec: { parallelism, completions, completionMode: "Indexed", template },
        status: { succeeded: this.succeeded.get(part), conditions },
      },
      part.job ?? {},
    );
    if (this.published.get(part) === JSON.stringify(job)) return;
    this.published.set(part, JSON.stringify(job));
    this.cluster.put(job);
  }

  private create(part: Part): void {
    const [kind, name] = part.owner.split("/");
    const { spec } = container(part.gpus ?? 8, part.main);
    if (part.sidecar) spec.containers.push({ name: part.sidecar });
    const ownerReferences = [{ kind, name, uid: name, controller: true }];
    const created = structuredClone(
      pod(
        `${name}-${this.serial++}`,
        {
          metadata: { namespace: this.namespace, ownerReferences },
          spec,
          status: { phase: "Pending" },
        },
        part.pod ?? {},
        this.options.pods ?? {},
      ),
    );
    this.own.set(created, part);
    this.nextPodAt = Date.now() + (this.options.paceMs ?? 0);
    this.cluster.put(created);
  }

  private delete(each: Json): void {
    this.handled.add(each);
    this.cluster.deletePod(each);
  }

  private succeed(each: Json): void {
    const part = this.own.get(each);
    if (!isLive(each)) return;
    this.cluster.report(each, exits(0, "Completed"));
    this.succeeded.set(part, (this.succeeded.get(part) ?? 0) + 1);
  }

  private finish(): void {
    this.endedAt = Date.now();
    this.work = undefined;
    for (const each of this.pods) if (each.spec.nodeName) this.succeed(each);
  }
}

const prefixed = (prefix: string, values: Json): Json =>
  Object.fromEntries(
    Object.entries(values).map(([key, value]) => [`${prefix}/${key}`, `${value}`]),
  );
const withVariable = (name: string, value: unknown): Json => ({
  env: [{ name, value: `${value}` }],
});
/** For `allowed`: the pods are created once all of the first part run. */
const afterFirst = (workload: Workload) =>
  workload.running(workload.parts[0]) >= workload.parts[0].size ? Infinity : 0;

export const minimumKey = "kai.scheduler/batch-min-member";
export const stating = (minimum: unknown, key = minimumKey): Json =>
  annotated({ [key]: `${minimum}` });
export const forKueue: Json = labelled({ "kueue.x-k8s.io/queue-name": "user-queue" });

/** An Indexed Job with a headless Service. */
export const job = (name: string, size: number, more: Partial<Part> = {}): Shape => ({
  parts: [{ owner: `Job/${name}`, size, pod: { spec: { subdomain: name } }, ...more }],
});

export const sweep = (
  name: string,
  size: number,
  aloneMs: number,
  more: Partial<Part> = {},
): Shape => job(name, size, { completions: 3 * size, aloneMs, pod: {}, ...more });

export const service = (name: string, size: number, gpus = 8): Shape => ({
  parts: [{ owner: `ReplicaSet/${name}`, size, gpus, aloneMs: Infinity }],
});

type ReplicatedJob = Partial<Part> & { replicas?: number; after?: "Ready" | "Complete" };

/** A JobSet. A replicated Job with `after` depends on the first one. */
export function jobSet(name: string, templates: Record<string, ReplicatedJob>): Shape {
  const total = Object.values(templates).reduce((sum, { replicas = 1 }) => sum + replicas, 0);
  const waits = {
    Ready: afterFirst,
    Complete: (workload: Workload) => (workload.isComplete(workload.parts[0]) ? Infinity : 0),
  };
  const parts = Object.entries(templates).flatMap(([template, { replicas = 1, after, ...more }]) =>
    Array.from({ length: replicas }, (_, index) => {
      const labels = prefixed("jobset.sigs.k8s.io", {
        "jobset-name": name,
        "replicatedjob-name": template,
        "replicatedjob-replicas": replicas,
        "global-replicas": total,
        "job-index": index,
      });
      const pod = merge(labelled(labels), { spec: { subdomain: name } }, more.pod ?? {});
      return {
        owner: `Job/${name}-${template}-${index}`,
        size: 1,
        allowed: waits[after],
        ...more,
        pod,
      };
    }),
  );
  return { parts };
}

interface GroupOptions {
  /** The name of the set, if it has several groups. */
  set?: string;
  startup?: "LeaderReady" | "exclusive";
  leader?: Partial<Part>;
  worker?: Partial<Part>;
}

/** One group of a LeaderWorkerSet. */
export function leaderWorkerSet(
  name: string,
  size: number,
  { set = name, startup, leader, worker }: GroupOptions = {},
): Shape {
  const prefix = "leaderworkerset.sigs.k8s.io";
  const exclusive = annotated(
    startup === "exclusive" ? prefixed(prefix, { "exclusive-topology": "rack" }) : {},
  );
  const member = (index: number, more: Json = {}) =>
    merge(
      labelled(prefixed(prefix, { name: set, "group-key": name, "worker-index": index })),
      annotated(prefixed(prefix, { size })),
      exclusive,
      more,
    );
  const limits = { cpu: "1", [gpu]: worker?.gpus ?? 8 };
  const workerTemplate = merge(
    { spec: { containers: [{ resources: { limits } }] } },
    { spec: { schedulerName: "ganger" } },
    worker?.pod ?? {},
  );
  const startupPolicy = startup === "LeaderReady" ? startup : "LeaderCreated";
  const leaderTemplate = { spec: { schedulerName: "ganger" } };
  const spec = { startupPolicy, leaderWorkerTemplate: { size, leaderTemplate, workerTemplate } };
  return {
    restartsWhole: true,
    objects: [object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", set, exclusive, { spec })],
    parts: [
      { owner: `StatefulSet/${set}`, size: 1, ...leader, pod: member(0, leader?.pod) },
      {
        owner: `StatefulSet/${name}-workers`,
        size: size - 1,
        allowed: startup && afterFirst,
        ...worker,
        pod: member(1, worker?.pod),
      },
    ].map((part, i) =>
      i === 0 && set !== name
        ? { ...part, pod: merge(part.pod, { metadata: { name: `${name}-leader` } }) }
        : part,
    ),
  };
}

const ofKubeflow = (name: string, more: Json = {}): Json =>
  labelled(prefixed("training.kubeflow.org", { "job-name": name, ...more }));

/** A job of Kubeflow's training operator, whose pods have this variable. */
export const trainingJob = (
  kind: string,
  name: string,
  size: number,
  [variable, value]: [string, unknown],
  more: Partial<Part> = {},
): Shape => ({
  parts: [
    {
      owner: `${kind}/${name}`,
      size,
      pod: ofKubeflow(name),
      main: withVariable(variable, value),
      ...more,
    },
  ],
});

/** With `needs`, it is elastic. */
export const pytorchJob = (name: string, size: number, needs?: number): Shape =>
  trainingJob("PyTorchJob", name, size, ["PET_NNODES", needs ? `${needs}:${size}` : size], {
    needs,
  });

export const jaxJob = (name: string, size: number): Shape =>
  trainingJob("JAXJob", name, size, ["NUM_PROCESSES", size]);

export const tfJob = (
  name: string,
  size: number,
  config: Json = { cluster: { worker: [] } },
): Shape => trainingJob("TFJob", name, size, ["TF_CONFIG", JSON.stringify(config)]);

export function mpiJob(
  name: string,
  size: number,
  { waits = false, ...launcher }: Partial<Part> & { waits?: boolean } = {},
  needs?: number,
): Shape {
  const role = (value: string) =>
    ofKubeflow(name, { "operator-name": "mpi-operator", "job-role": value });
  const afterWorkers = (workload: Workload) => (workload.pods.length >= size ? Infinity : 0);
  return {
    parts: [
      { owner: `MPIJob/${name}`, size, needs, pod: role("worker") },
      {
        owner: `Job/${name}-launcher`,
        size: 1,
        gpus: 0,
        allowed: waits ? afterFirst : afterWorkers,
        ...launcher,
        pod: merge(role("launcher"), { spec: { subdomain: name } }, launcher.pod ?? {}),
      },
    ],
  };
}

/** A head and workers. @param creator  the kind that has created the RayCluster */
export function ray(
  creator: string,
  name: string,
  size: number,
  head: Partial<Part> = {},
  needs?: number,
): Shape {
  const member = (type: string) =>
    labelled(prefixed("ray.io", { cluster: name, "node-type": type }));
  const main = withVariable(
    "RAY_USAGE_STATS_EXTRA_TAGS",
    `kuberay_version=v1.7.0;kuberay_crd=${creator}`,
  );
  const owner = `RayCluster/${name}`;
  return {
    parts: [
      { owner, size: 1, gpus: 0, main, ...head, pod: merge(member("head"), head.pod ?? {}) },
      { owner, size, needs, pod: member("worker") },
    ],
  };
}

/** By kind, a workload that needs so many whole nodes at once. */
export const coupledKinds: Record<string, (name: string, nodes: number) => Shape> = {
  "Jobs with a headless Service": (name, nodes) => job(name, nodes),
  "Jobs for Kueue": (name, nodes) => job(name, nodes, { pod: {}, job: forKueue }),
  "Jobs that state a minimum": (name, nodes) => job(name, nodes, { pod: {}, job: stating(nodes) }),
  "JobSets of equal Jobs": (name, replicas) => jobSet(name, { slice: { replicas } }),
  "JobSets with a leader": (name, nodes) =>
    jobSet(name, { leader: {}, workers: { size: nodes - 1 } }),
  LeaderWorkerSets: (name, nodes) => leaderWorkerSet(name, nodes),
  "LeaderWorkerSets with LeaderReady": (name, nodes) =>
    leaderWorkerSet(name, nodes, { startup: "LeaderReady" }),
  PyTorchJobs: (name, nodes) => pytorchJob(name, nodes),
  JAXJobs: jaxJob,
  TFJobs: (name, nodes) => tfJob(name, nodes),
  MPIJobs: (name, nodes) => mpiJob(name, nodes),
  RayJobs: (name, nodes) => ray("RayJob", name, nodes),
};
