import {
  advance,
  createState,
  type Effect,
  type Request,
  type SchedulerConfig,
  type SchedulerState,
} from "../../../../src/index.js";
import { aNode, anApplication, anAsk, aRelease } from "../../../../src/testing/builders.js";

export const minute = 60_000;
export const hour = 60 * minute;

export interface Job {
  /** The path below root. */
  readonly queue: string;
  /** Of one member; default one GPU. */
  readonly size?: string;
  /** More than one makes it a gang. */
  readonly members?: number;
  /** Absent: it never ends. */
  readonly runMs?: number;
  readonly hasLimit?: boolean;
  readonly priority?: number;
  readonly neverPreempt?: boolean;
}

/** A `batch` core with a shim that runs jobs and resubmits the preempted ones. */
export class SharedCluster {
  state: SchedulerState;
  readonly effects: Effect[] = [];
  /** The queue of each job that started, in order. */
  readonly starts: string[] = [];
  readonly evictions: { queue: string; rule: string | undefined }[] = [];
  readonly gpuHours = new Map<string, number>();
  /** Replaces the state before each call. */
  beforeCall = (state: SchedulerState): SchedulerState => state;
  /** The job to submit when one has completed. */
  successorOf: ((job: Job) => Job) | undefined;
  private readonly jobs = new Map<string, Job>();
  private readonly endsAt = new Map<string, number>();
  private submitted = 0;
  private wakeAt: number | null = null;

  constructor(config: SchedulerConfig, nodes: number, capacity: string) {
    this.state = createState({ config, profile: "batch" });
    this.send(Array.from({ length: nodes }, (_, i) => aNode(`n${i}`, capacity)));
  }

  /** Submits `count` copies of each job in one call. Ids are j1, j2, ...; keys are j1-0, ... */
  submit(count: number, ...jobs: Job[]): this {
    return this.send(
      jobs.flatMap((job) => Array.from({ length: count }, () => this.add(job)).flat()),
    );
  }

  /** What each of the queues holds of a type. */
  held(queues: string, type = "gpu"): number[] {
    const rows = this.state.partitions[0]?.queues;
    return queues.split(" ").map((name) => rows?.get(`root.${name}`)?.allocated[type] ?? 0);
  }

  /** @param pollMs  the longest time between two calls */
  run(durationMs: number, pollMs = durationMs): this {
    const until = this.state.now + durationMs;
    while (this.state.now < until) {
      const { now, partitions } = this.state;
      const at = Math.min(until, now + pollMs, this.wakeAt ?? until, ...this.endsAt.values());
      for (const { path, allocated } of partitions[0]?.queues.rows() ?? []) {
        const used = ((allocated.gpu ?? 0) * (at - now)) / hour;
        this.gpuHours.set(path, (this.gpuHours.get(path) ?? 0) + used);
      }
      const ended = [...this.endsAt].filter(([, endAt]) => endAt === at);
      this.send(
        ended.flatMap(([id]) => this.complete(id)),
        at,
      );
    }
    return this;
  }

  send(first: Request[], at = this.state.now): this {
    for (let requests = first, more = true; more || requests.length > 0;) {
      const { state, response } = advance(this.beforeCall(this.state), { requests }, at);
      [this.state, this.wakeAt, more] = [state, response.wakeAt, response.more];
      this.effects.push(...response.effects);
      requests = response.effects.flatMap((effect) => this.receive(effect));
    }
    return this;
  }

  private add(job: Job): Request[] {
    const {
      queue,
      size = "gpu=1",
      members = 1,
      runMs = 0,
      priority = 0,
      neverPreempt = false,
    } = job;
    const id = `j${++this.submitted}`;
    this.jobs.set(id, job);
    const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true, neverPreempt };
    const ask = { priority, preemptionPolicy, ...(members > 1 && { taskGroupName: "w" }) };
    const application = anApplication(id, {
      queueName: `root.${queue}`,
      ...(members > 1 && { gang: { taskGroups: [{ name: "w", minMember: members }] } }),
      ...(job.hasLimit && { runTimeLimitMs: 2 * runMs }),
    });
    return [
      application,
      ...Array.from({ length: members }, (_, i) => anAsk(id, `${id}-${i}`, size, ask)),
    ];
  }

  private complete(id: string): Request[] {
    const job = this.jobs.get(id);
    const releases = Array.from({ length: job?.members ?? 1 }, (_, i) => ({
      ...aRelease(id, `${id}-${i}`),
      succeeded: true,
    }));
    return [...releases, ...this.replace(id, job && this.successorOf?.(job))];
  }

  private replace(applicationID: string, next: Job | undefined): Request[] {
    this.jobs.delete(applicationID);
    this.endsAt.delete(applicationID);
    return [{ kind: "removeApplication", applicationID }, ...(next ? this.add(next) : [])];
  }

  private receive(effect: Effect): Request[] {
    if (effect.kind.startsWith("rejected")) throw new Error(JSON.stringify(effect));
    if (effect.kind === "newAllocation") this.start(effect.applicationID);
    if (effect.kind !== "releasedAllocations") return [];
    return effect.releases.flatMap(({ applicationID, terminationType, preemption }) => {
      const job = this.jobs.get(applicationID);
      if (job === undefined || terminationType !== "PREEMPTED_BY_SCHEDULER") return [];
      this.evictions.push({ queue: job.queue, rule: preemption?.rule });
      return this.replace(applicationID, job);
    });
  }

  private start(id: string): void {
    const job = this.jobs.get(id);
    if (job === undefined || this.endsAt.has(id)) return;
    this.starts.push(job.queue);
    this.endsAt.set(id, this.state.now + (job.runMs ?? Number.POSITIVE_INFINITY));
  }
}
