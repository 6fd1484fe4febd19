import type { Action } from "../../../src/kubernetes/cache/action.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "./object-cluster.js";
import { annotated, container, inQueue, labelled, merge, node, pod, yunikorn } from "./objects.js";
import { group, inGroup, inPhase, ownedBy } from "./operator-pods.js";

/** A Spark application with a driver of one core, and executors of four that run one task each. */
export interface SparkJob {
  queue: string;
  /** As by the Spark operator, the driver and the initial executors are declared. */
  declaration: "task groups" | "minResources" | "none";
  executors: { initial: number; min: number; max: number };
  /** Without tasks, the driver works alone. */
  stages: readonly { tasks: number; minutes: number }[];
  /** An idle executor exits with 0, and Spark deletes its pod. Either may be reported first. */
  first: "success" | "deletion";
  annotations?: Json;
}

interface Application extends SparkJob {
  name: string;
  stage: number;
  pausedUntil: number;
  waitingTasks: number;
  /** By pod, the minute at which its last task ends. */
  pods: Map<string, number | undefined>;
  outcome?: "succeeded" | "killed";
  endedAt?: number;
  /** For how long it has had tasks and no executor. */
  stalledMinutes: number;
  /** How many idle executors it has released. */
  released: number;
}

const cores = (count: number) => ({ cpu: `${count}` });
const idleMinutes = 2;

/** Nodes of 16 cores, and drivers that adjust their executors once a minute. */
export class DynamicSparkCluster extends ObjectCluster {
  readonly applications: Application[] = [];
  readonly evictionMessages: string[] = [];
  /** Applications that waited for their only executor while a later gang, which they had not passed, started. */
  readonly overtaken = new Set<string>();
  /** Pairs of an application, and the first waiting one of its queue when it got its only executor. */
  private readonly passes = new Set<string>();
  private minute = 0;
  private podCount = 0;

  constructor(nodeCount: number, queues: readonly Json[]) {
    const root = { name: "root", submitacl: "*", queues };
    const nodes = Array.from({ length: nodeCount }, (_, i) =>
      node(`n${i}`, { status: { allocatable: cores(16) } }),
    );
    super(nodes, {}, JSON.stringify({ partitions: [{ name: "default", queues: [root] }] }));
  }

  submit(name: string, job: SparkJob): Application {
    const progress = { stage: -1, pausedUntil: 0, waitingTasks: 0, stalledMinutes: 0, released: 0 };
    const app = { ...job, ...progress, name, pods: new Map() };
    const minResources = cores(1 + 4 * job.executors.initial);
    if (job.declaration === "minResources")
      this.add(group(name, 1, undefined, { spec: { minResources } }));
    this.applications.push(app);
    this.add(merge(podOf(app, name, "driver"), { metadata: { uid: name } }));
    return app;
  }

  run(minutes: number): this {
    for (const end = this.minute + minutes; this.minute < end;) {
      this.wait(60_000).minute++;
      const victims = [...this.objects].filter(([, { metadata }]) => metadata.deletionTimestamp);
      this.delete(...victims.map(([key]) => key));
      for (const app of this.applications) if (!app.outcome) this.drive(app);
    }
    return this;
  }

  /** Runs for twelve hours at most. Returns the applications that have not succeeded. */
  finish(): string[] {
    while (this.minute < 720 && this.applications.some(({ outcome }) => !outcome)) this.run(1);
    return this.applications
      .filter(({ outcome }) => outcome !== "succeeded")
      .map(({ name, outcome = "unfinished" }) => `${name} ${outcome}`);
  }

  protected override execute(action: Action): void {
    if (action.kind === "evict") this.evictionMessages.push(action.reason);
    if (action.kind === "bind") this.noteOvertaken(action.pod.name);
    if (action.kind === "bind") this.notePass(action.pod.name);
    super.execute(action);
  }

  private noteOvertaken(started: string): void {
    const index = this.applications.findIndex(({ name }) => name === started);
    const gang = this.applications[index];
    // Only a placeholder takes what an executor could use: a total may be free just in sum.
    if (gang?.declaration !== "task groups" || gang.executors.initial === 0) return;
    for (const { name, queue, pods, stalledMinutes } of this.applications.slice(0, index)) {
      const hasExecutor = [...pods.keys()].some((each) => this.isBound(each));
      // In the first minute, the gang may have preempted before the executor was allowed to.
      const waits = queue === gang.queue && stalledMinutes > 1 && !hasExecutor;
      if (waits && !this.passes.has(`${name} ${started}`)) this.overtaken.add(name);
    }
  }

  private notePass(executor: string): void {
    const app = this.applications.find(({ pods }) => pods.has(executor));
    if (!app || [...app.pods.keys()].some((each) => this.isBound(each))) return;
    const next = this.applications.find(
      ({ name, queue }) =>
        queue === app.queue &&
        this.objects.has(`Pod/${name}`) &&
        !this.isBound(name) &&
        !this.passes.has(`${app.name} ${name}`),
    );
    if (next) this.passes.add(`${app.name} ${next.name}`);
  }

  private isBound(name: string): boolean {
    return Boolean(this.objects.get(`Pod/${name}`)?.spec.nodeName);
  }

  private countBusy({ pods }: Application): number {
    return [...pods.values()].filter((until) => until > this.minute).length;
  }

  private drive(app: Application): void {
    for (const [name, until] of app.pods) {
      if (this.objects.has(`Pod/${name}`)) continue;
      app.pods.delete(name);
      if (until >= this.minute) app.waitingTasks++;
    }
    if (!this.objects.has(`Pod/${app.name}`)) return this.end(app, "killed");
    if (!this.isBound(app.name)) return;
    if (app.stage < 0) this.scale(app, app.executors.initial);
    if (app.waitingTasks + this.countBusy(app) === 0 && app.pausedUntil <= this.minute) {
      const stage = app.stages[++app.stage];
      if (!stage) return this.end(app, "succeeded");
      app.waitingTasks = stage.tasks;
      app.pausedUntil = this.minute + stage.minutes;
    }
    const { min, max } = app.executors;
    this.scale(app, Math.max(min, Math.min(max, app.waitingTasks + this.countBusy(app))));
    this.startTasks(app);
  }

  private scale(app: Application, target: number): void {
    const pending = [...app.pods.keys()].filter((name) => !this.isBound(name));
    const idle = [...app.pods.keys()].filter((n) => app.pods.get(n) + idleMinutes <= this.minute);
    for (const name of [...pending, ...idle].slice(0, Math.max(0, app.pods.size - target))) {
      app.released += Number(this.isBound(name));
      this.release(app, name);
    }
    while (app.pods.size < target) {
      const name = `${app.name}-exec-${this.podCount++}`;
      app.pods.set(name, undefined);
      this.add(podOf(app, name, "executor"));
    }
  }

  private startTasks(app: Application): void {
    for (const [name, until = this.minute] of app.pods) {
      if (!this.isBound(name) || until > this.minute) continue;
      const hasTask = app.waitingTasks > 0;
      app.pods.set(name, hasTask ? this.minute + app.stages[app.stage].minutes : until);
      app.waitingTasks -= Number(hasTask);
    }
    const isStalled = app.waitingTasks > 0 && this.countBusy(app) === 0;
    app.stalledMinutes = isStalled ? app.stalledMinutes + 1 : 0;
  }

  private release(app: Application, name: string): void {
    const deletionTimestamp = new Date(60_000 * this.minute + 30_000).toISOString();
    const reports = [inPhase("Succeeded"), { metadata: { deletionTimestamp } }];
    if (app.first === "deletion") reports.reverse();
    if (this.isBound(name)) for (const report of reports) this.patch(`Pod/${name}`, report);
    app.pods.delete(name);
    this.delete(`Pod/${name}`);
  }

  private end(app: Application, outcome: Application["outcome"]): void {
    Object.assign(app, { outcome, endedAt: this.minute });
    for (const name of app.pods.keys()) this.release(app, name);
    if (outcome === "succeeded") this.patch(`Pod/${app.name}`, inPhase("Succeeded"));
  }
}

function podOf(app: Application, name: string, role: "driver" | "executor"): Json {
  const taskGroups = [
    { name: "driver", minMember: 1, minResource: cores(1) },
    { name: "executor", minMember: app.executors.initial, minResource: cores(4) },
  ].filter(({ minMember }) => minMember > 0);
  const declarations = {
    "task groups": annotated({
      [`${yunikorn}/task-group-name`]: role,
      ...(role === "driver" && { [`${yunikorn}/task-groups`]: JSON.stringify(taskGroups) }),
    }),
    minResources: inGroup(app.name),
    none: {},
  };
  return pod(
    name,
    container(0, { resources: { requests: cores(role === "driver" ? 1 : 4) } }),
    labelled({ "spark-app-selector": app.name, "spark-role": role }),
    inQueue(app.queue),
    declarations[app.declaration],
    annotated(app.annotations ?? {}),
    role === "executor" ? ownedBy("Pod", app.name) : {},
  );
}
