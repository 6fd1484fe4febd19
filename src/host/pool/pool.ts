import { must } from "../../core/base/fail.js";
import { emptyTable, type Table } from "../../core/base/table.js";
import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { NewConfig } from "../../core/contract/input.js";
import type { UpdateResponse } from "../../core/contract/response.js";
import type { StartOptions } from "../../core/create-state.js";
import type { Node } from "../../core/model/node/node.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import type { QueuesFile } from "../../protocol/config/queues-file.js";
import type { Warnings } from "../../protocol/warnings.js";
import { explain } from "../../query/explain.js";
import { obstacleFor } from "../../query/obstacle-for.js";
import { renderExplanation } from "../../query/render-explanation.js";
import { renderObstacle } from "../../query/render-obstacle.js";
import type { Clock } from "../clock.js";
import { Scheduler, type SchedulerOptions } from "../scheduler.js";
import { AvoidingGangs } from "./avoiding-gangs.js";
import { CrashGuard } from "./crash-guard.js";
import type { Workplace } from "./executor.js";
import type { Job } from "./job.js";
import { reviewAvoidance } from "./job-asks.js";
import type { JobController } from "./job-controller.js";
import { decodeJobs } from "./job-notes.js";
import { JobRegistry } from "./job-registry.js";
import {
  checkJobID,
  decodeJobSpec,
  type GroupedJobOptions,
  type JobOptions,
  jobOptionNames,
} from "./job-spec.js";
import { Launcher } from "./launcher.js";
import {
  type Capacity,
  capacityOf,
  decodeMachine,
  type Machine,
  type MachineSpec,
  nodeRequest,
  register,
} from "./machines.js";
import { migrateJobs } from "./migrate.js";
import { checkOption, decodeDuration, isRecord } from "./option-checks.js";
import { Outbox } from "./outbox.js";
import { decodePoolQueues, findOnlyLeaf, withLevels } from "./queues.js";
import { Timers } from "./timers.js";

/** The validated options of a pool. */
export interface PoolSettings<Data> {
  readonly profile: Pick<StartOptions, "profile" | "choices">;
  readonly queues: NewConfig;
  readonly topologyLevels: readonly string[] | undefined;
  readonly machines: readonly MachineSpec[];
  readonly executor: Workplace<Data>;
  readonly callbacks: HostCallbacks;
  readonly clock: Required<Clock>;
  readonly persistence: Pick<SchedulerOptions, "store" | "snapshotEvery">;
  readonly keepEnded: number;
  readonly gracePeriodMs: Millis;
  readonly fail: (error: unknown) => void;
  readonly warn: (message: string) => void;
  readonly warnings: Warnings;
}

/** The note that lists the machines drained by `close`, which the next `openPool` reopens. */
const drainedNote = "drained-by-close";
/** Separates the sort keys of jobs from one millisecond; exact when added to a timestamp. */
const sortKeyStep = 1 / 1024;

/** Schedules jobs on a set of machines, and runs their members through your executor. */
export class Pool<Data = unknown> {
  /** The underlying scheduler, for listeners and queries. Only the pool may submit to it. */
  readonly scheduler: Scheduler;
  private readonly timers: Timers;
  private readonly outbox: Outbox;
  private readonly crashGuard: CrashGuard;
  private readonly launcher: Launcher<Data>;
  private readonly avoidingGangs = new AvoidingGangs();
  private readonly registry: JobRegistry;
  /** Serializes changes of machines and queues. */
  private lastChange: Promise<void> = Promise.resolve();
  private drained: Promise<void> | undefined;
  /** The state from the store, until the first new call. Responses before that are redelivered. */
  private recovered: SchedulerState | undefined;
  private isClosed = false;

  /** Use `openPool`. */
  constructor(private readonly settings: PoolSettings<Data>) {
    const { clock, persistence, executor, callbacks, warn } = settings;
    const fail = (error: unknown): void => this.fail(error);
    const { config, checksum = null } = settings.queues;
    this.timers = new Timers(clock, fail);
    this.scheduler = new Scheduler(
      { ...settings.profile, config, checksum },
      {
        ...persistence,
        // Only listeners come from the caller unchecked. Gangs under `modern` are its choice.
        warn: (message) => (message.startsWith("on: ") ? warn(message) : undefined),
        clock: this.timers,
        callbacks,
        complain: throwUncaught,
      },
    );
    this.outbox = new Outbox(this.scheduler, persistence.store !== undefined, fail);
    this.crashGuard = new CrashGuard(this.outbox, this.timers);
    this.launcher = new Launcher(executor, this.timers, this.crashGuard, settings.gracePeriodMs);
    const { timers, outbox, launcher, crashGuard } = this;
    this.registry = new JobRegistry(
      {
        timers,
        outbox,
        launcher,
        crashGuard,
        avoidingGangs: this.avoidingGangs,
        warn,
        partition: () => this.partition,
        pendingReason: (id) => this.pendingReason(id),
        explain: (id) => this.explain(id),
      },
      settings.keepEnded,
    );
    this.listen();
    try {
      this.open();
    } catch (error) {
      this.dispose();
      throw error;
    }
  }

  /** Active and retained jobs, in submission order. */
  get jobs(): readonly Job[] {
    return [...this.registry.controllers.values()].map(({ job }) => job);
  }

  /** The job with this id, if it is active or retained. */
  job(id: string): Job | undefined {
    return this.registry.controllers.get(id)?.job;
  }

  /** Resolves once the job is persisted. Rejects if it is invalid or its queue rejects it. */
  async submit(options: JobOptions<Data> | GroupedJobOptions<Data>): Promise<Job> {
    // While `close` waits for members, a store can still take a job for the next start.
    if (this.isClosed || this.settings.persistence.store === undefined) this.expectOpen();
    checkOption(isRecord(options), "a job", "an object such as { each: { vcore: 1 } }", options);
    const known = options.id === undefined ? undefined : this.job(options.id);
    const controller = known ? this.registry.active.get(known.id) : this.submitNew(options);
    await this.outbox.settled();
    if (controller?.rejection !== undefined) throw new Error(controller.rejection);
    return known ?? must(controller, "a new job has a controller").job;
  }

  /** Total and free resources, overall and per machine. */
  capacity(): Capacity {
    return capacityOf(this.nodes.rows());
  }

  /** Adds a machine, or changes its capacity or labels. */
  async setMachine(machine: Machine): Promise<void> {
    const spec = decodeMachine(machine, this.settings.warnings);
    await this.change(() => this.outbox.send(register(spec, this.nodes.get(spec.name))));
  }

  /** Places no new members on a machine. Running members continue. */
  async drainMachine(name: string): Promise<void> {
    await this.change(() => this.outbox.send([nodeRequest(name, "DRAIN_NODE")]));
  }

  /** Makes a drained machine schedulable again. */
  async reopenMachine(name: string): Promise<void> {
    await this.change(() => this.outbox.send([nodeRequest(name, "DRAIN_TO_SCHEDULABLE")]));
  }

  /** Removes a machine. Its members restart elsewhere without using a retry. */
  async removeMachine(name: string): Promise<void> {
    await this.change(() => this.decommission(name));
  }

  /** Reloads the queues from the text of a queues.yaml, or an object of the same form. */
  async setQueues(queues: string | QueuesFile | object): Promise<void> {
    const { warn, topologyLevels } = this.settings;
    const request = withLevels(decodePoolQueues(queues, warn), topologyLevels);
    await this.change(() => this.outbox.send([request]));
  }

  /** Resolves when no job is waiting or running. */
  async idle(): Promise<void> {
    const { active } = this.registry;
    while (active.size > 0) await Promise.all([...active.values()].map(({ job }) => job.ended));
  }

  /**
   * Cancels all timers and closes the store. Members that are still running are not stopped; the
   * next `openPool` on the store recovers them, and the waiting jobs.
   *
   * @param options.wait  first place no more members, and wait for the running ones: `true`, or at
   * most a duration such as `"30s"`. Default false.
   */
  async close(options?: { readonly wait?: boolean | string | Millis }): Promise<void> {
    if (this.isClosed) return;
    // As a signal handler or a promise callback, `close` receives arbitrary arguments.
    if (isRecord(options)) this.settings.warnings.checkOptions("close", options, { wait: true });
    const wait = options?.wait ?? false;
    if (wait !== false) {
      const timeoutMs = wait === true ? Infinity : decodeDuration("wait", wait, 0);
      this.drained ??= this.drain();
      const timeout = new Promise<void>((resolve) => this.timers.after(timeoutMs, resolve));
      await Promise.race([this.drained, timeout]);
    }
    await this.outbox.settled();
    if (this.isClosed) return;
    this.outbox.batch(() => this.crashGuard.clearAll());
    this.dispose();
  }

  private async drain(): Promise<void> {
    await this.lastChange;
    if (this.isClosed) return;
    const names = [...this.nodes.rows()].filter((node) => node.schedulable).map(({ id }) => id);
    this.outbox.send(names.map((name) => nodeRequest(name, "DRAIN_NODE")));
    this.outbox.persist([drainedNote, names]);
    await this.outbox.settled();
    await this.launcher.idle();
  }

  private listen(): void {
    this.recovered = this.scheduler.state;
    this.scheduler.on("response", ({ effects, more }) => {
      const isRedelivery = this.scheduler.state === this.recovered;
      if (!isRedelivery) this.recovered = undefined;
      this.launcher.countCall();
      try {
        this.outbox.batch(() => {
          if (!isRedelivery) this.outbox.confirm();
          for (const effect of effects) this.registry.handle(effect, isRedelivery);
        });
        if (!more) this.avoidingGangs.breakDeadlock(this.partition);
      } catch (error) {
        this.fail(error);
      }
    });
  }

  /** Recovers the stored jobs and applies the current queues and machines, in one call. */
  private open(): void {
    const { outbox, nodes } = this;
    const { state, notes } = this.scheduler;
    const { machines, queues } = this.settings;
    const names = new Set(machines.map(({ name }) => name));
    const drained: readonly string[] = JSON.parse(notes.get(drainedNote) ?? "[]");
    const jobs = decodeJobs(notes);
    this.apply(() => {
      migrateJobs(jobs, state, outbox);
      if (queues.checksum === null || queues.checksum !== state.checksum) outbox.send([queues]);
      outbox.send(drained.map((name) => nodeRequest(name, "DRAIN_TO_SCHEDULABLE")));
      outbox.persist([drainedNote, null]);
      this.registry.recover(jobs, Math.max(state.now, this.timers.now()));
      for (const name of [...nodes.keys()].sort()) if (!names.has(name)) this.decommission(name);
      for (const machine of machines) outbox.send(register(machine, nodes.get(machine.name)));
    });
    this.scheduler.tick();
  }

  private decommission(name: string): void {
    this.outbox.send([nodeRequest(name, "DECOMISSION")]);
    for (const controller of this.registry.active.values()) controller.onMachineRemoved(name);
  }

  private fail(error: unknown): void {
    if (this.isClosed) return;
    try {
      this.dispose();
    } finally {
      this.settings.fail(error);
    }
  }

  private dispose(): void {
    this.isClosed = true;
    this.timers.close();
    this.launcher.close();
    this.registry.close();
    this.scheduler.stop();
  }

  private get partition(): Partition | undefined {
    return findPartition(this.scheduler.state, undefined);
  }

  private get nodes(): Table<Node> {
    return this.partition?.nodes ?? emptyTable();
  }

  private pendingReason(applicationID: string): string | undefined {
    const obstacle = obstacleFor(this.scheduler.state, { applicationID }, this.settings.callbacks);
    return obstacle && renderObstacle(obstacle);
  }

  private explain(applicationID: string): string | undefined {
    const explanation = explain(this.scheduler.state, { applicationID }, this.settings.callbacks);
    return explanation && renderExplanation(explanation);
  }

  private submitNew(options: JobOptions<Data> | GroupedJobOptions<Data>): JobController {
    this.settings.warnings.checkOptions("submit", options, jobOptionNames);
    const { latest, controllers } = this.registry;
    let number = Math.max(latest?.number ?? 0, this.scheduler.state.sequence);
    let id: string;
    do {
      number += 1;
      id = options.id ?? `job-${String(number).padStart(10, "0")}`;
    } while (controllers.has(id));
    checkJobID(id);
    const queue = options.queue ?? findOnlyLeaf(this.partition) ?? "";
    const submittedAt = this.timers.now();
    const previousKey = latest?.sortKey ?? latest?.submittedAt ?? -Infinity;
    const sortKey = Math.max(submittedAt, previousKey + sortKeyStep);
    const assigned = { id, number, queue, submittedAt, sortKey };
    return this.registry.submit(decodeJobSpec(assigned, options, this.settings.warnings));
  }

  /** Applies a change of machines or queues in a call of its own, after all earlier changes. */
  private change(fill: () => void): Promise<void> {
    this.expectOpen();
    const applied = this.lastChange.then(async () => {
      // During a response, the controllers do not know all the new allocations yet.
      await this.outbox.settled();
      if (this.isClosed) throw new Error("this pool was closed");
      this.outbox.flush();
      this.apply(fill);
    });
    this.lastChange = applied.catch(() => undefined);
    return applied;
  }

  /** Submits a change at once, and throws if the scheduler rejects a part of it. */
  private apply(fill: () => void): void {
    const rejections: string[] = [];
    const unsubscribe = this.scheduler.on("response", (response) => {
      if (this.recovered === undefined) rejections.push(...rejectionsIn(response));
    });
    try {
      this.outbox.batch(fill);
    } finally {
      unsubscribe();
    }
    if (rejections.length > 0) throw new Error(rejections.join("; "));
    this.outbox.batch(() => {
      for (const controller of this.registry.active.values()) reviewAvoidance(controller);
    });
  }

  private expectOpen(): void {
    if (this.isClosed || this.drained !== undefined) throw new Error("this pool was closed");
  }
}

function rejectionsIn({ rejectedConfigs, rejectedNodes, ignored }: UpdateResponse): string[] {
  const reasons = [...rejectedConfigs, ...rejectedNodes].map(({ reason }) => reason);
  for (const { request, code } of ignored) {
    if (code !== "UNKNOWN_NODE" || request.kind !== "node") continue;
    reasons.push(`there is no machine ${JSON.stringify(request.nodeID)}`);
  }
  return reasons;
}

/** Throws outside any caller, which ends the process unless it handles uncaught exceptions. */
export function throwUncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}
