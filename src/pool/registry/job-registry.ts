// A pool has one `JobController` per job, and this registry owns them all. It creates the
// controllers of new and of stored jobs, and passes each effect to the controller that it concerns.
//
// A job is *active* until it ends. It is then *retired*: users can still look it up, until
// `Retention` has it *forgotten*, which deletes it from the store too.
//
// After a restart of the pool, the scheduler repeats the effects whose handling may not have been
// persisted. These *redeliveries* are mostly ignored, because `recover` has read their results from
// the scheduler's state, and may have replaced the members already.

import type { Millis } from "../../core/base/time.js";
import type { Effect, Release } from "../../core/contract/response.js";
import { checkOption } from "../../host/option-checks.js";
import { renderDuration } from "../../query/render-amount.js";
import type { JobContext } from "../job/job-context.js";
import { JobController } from "../job/job-controller.js";
import { release } from "../job/job-requests.js";
import type { JobSpec } from "../job/job-spec.js";
import { jobValue, type StoredJob, specValue } from "../store/stored-values.js";
import { ConcurrencyLimits } from "./concurrency-limits.js";
import { Dependencies } from "./dependencies.js";
import { Retention } from "./retention.js";

/** The jobs of a pool. */
export class JobRegistry {
  /** Active and retained jobs, in submission order. */
  readonly controllers = new Map<string, JobController>();
  readonly active = new Map<string, JobController>();
  /** The jobs that wait or have failed, so that the status page need not read all others. */
  readonly waitingOrFailed = new Set<JobController>();
  latest: JobSpec | undefined;
  /**
   * The jobs that may be in a queue that a reload has removed, and have not yet searched for
   * another.
   */
  readonly displaced = new Set<JobController>();
  private readonly retention: Retention;
  private readonly context: JobContext;

  constructor(
    context: Omit<
      JobContext,
      "onEnded" | "onRejected" | "dependencies" | "concurrency" | "waitingOrFailed"
    >,
    keepEnded: number,
    private readonly maxRunTimeMs?: Millis,
  ) {
    this.retention = new Retention(keepEnded, (id) => this.forget(id));
    this.context = {
      ...context,
      dependencies: new Dependencies(),
      concurrency: new ConcurrencyLimits(),
      waitingOrFailed: this.waitingOrFailed,
      onEnded: (job) => {
        this.context.dependencies.onEnded(job);
        this.context.concurrency.onEnded(job);
        this.retire(job);
        this.reportOutcome(job);
      },
      onRejected: (job) => {
        this.context.dependencies.onEnded(job);
        // The same answer may reject the next job too, which must not count as accepted before that.
        queueMicrotask(() => context.outbox.whenIdle(() => this.context.concurrency.onEnded(job)));
        this.retention.expire(job);
      },
    };
  }

  submit(given: JobSpec): JobController {
    const spec = {
      ...given,
      maxRunTimeMs: this.maxRunTimeMs,
      group: this.retention.findGroup(given),
    };
    const { runTimeLimitMs = 0, maxRunTimeMs = Infinity } = spec;
    // A rerun (`copyOf`) keeps the limit of its original, which may have been extended.
    if (runTimeLimitMs > maxRunTimeMs && spec.copyOf === undefined)
      throw new RangeError(
        `the time limit exceeds this pool's maximum of ${renderDuration(maxRunTimeMs)}`,
      );
    // A `runTimeLimitMs` of 0 stands for a job without a limit.
    if (spec.service && runTimeLimitMs === 0 && maxRunTimeMs < Infinity)
      throw new RangeError(
        `this pool ends every job after ${renderDuration(maxRunTimeMs)}, so a service must state a time limit`,
      );
    const awaited = spec.after?.map((id) => {
      const known = this.controllers.get(id);
      checkOption(known !== undefined, "each id in after", "that of an earlier job", id);
      return known;
    });
    const controller = this.add(new JobController(spec, this.context));
    this.context.outbox.whenIdle(() => controller.submit(awaited));
    return controller;
  }

  /**
   * Continues with the jobs of a store, which are in submission order. `now` is the scheduler's
   * time.
   */
  recover(stored: readonly StoredJob[], now: Millis): void {
    // `groups` maps a job's number to its group, so that a rerun can inherit the group of its
    // original.
    const groups = new Map<number | undefined, number | undefined>();
    for (const { spec: read, progress } of stored) {
      // Stores of 0.13.0 and earlier have no groups, so such a job gets one now, which is stored.
      const group =
        read.group ?? this.retention.findGroup({ ...read, group: groups.get(read.copyOf) });
      const spec = group === read.group ? read : { ...read, group };
      if (spec !== read) this.context.outbox.persist(specValue(spec));
      groups.set(spec.number, group);
      this.add(new JobController(spec, this.context, progress));
    }
    // The order of the jobs' ends decides which are forgotten first.
    const ended = [...this.active.values()].filter(({ progress }) => progress.endedAt !== null);
    ended.sort(({ progress: a }, { progress: b }) => Number(a.endedAt) - Number(b.endedAt));
    for (const job of ended) this.retire(job);
    const crashingID = this.context.crashGuard.recover(
      stored.flatMap(({ spec, crashes }) => (crashes ? [[spec.id, crashes] as const] : [])),
    );
    for (const job of this.active.values())
      if (!job.progress.isBlocked) this.context.concurrency.recover(job);
    for (const job of this.active.values()) {
      if (!job.progress.isBlocked) continue;
      // A job that is no longer active has succeeded, or this one would have failed with it.
      const awaited = job.spec.after?.flatMap((id) => this.active.get(id) ?? []) ?? [];
      // A job in `after` may have been forgotten, and a later job may have reused its id. That one
      // has a higher number than the blocked job, and is not awaited.
      const earlier = awaited.filter(({ spec }) => spec.number < job.spec.number);
      this.context.dependencies.add(job, earlier);
    }
    for (const job of stored) this.active.get(job.spec.id)?.recover(job, now);
    if (crashingID === undefined) return;
    const why = "the host crashed repeatedly, each time shortly after this job was started";
    this.active.get(crashingID)?.stop({ state: "failed", why });
    this.context.warn(`job "${crashingID}" is not started again: ${why}`);
  }

  handle(effect: Effect, isRedelivery: boolean): void {
    switch (effect.kind) {
      case "newAllocation": {
        const { applicationID, allocationKey, nodeID, placeholder } = effect;
        // Only a gang of an old store has placeholders.
        const controller = placeholder ? undefined : this.active.get(applicationID);
        if (isRedelivery) return controller?.onAllocatedBeforeCrash(allocationKey);
        return controller?.onAllocated(allocationKey, nodeID);
      }
      case "releasedAllocations":
        for (const released of effect.releases) this.handleRelease(released, isRedelivery);
        return;
      case "rejectedApplication":
      case "rejectedAllocation":
        return this.active.get(effect.applicationID)?.onRejected(effect, isRedelivery);
    }
  }

  /**
   * Replaces the members on a machine, and returns their number. Call it while the requests that
   * remove the machine are collected, so that one scheduler call has both.
   */
  onMachineRemoved(name: string, isPlanned: boolean): number {
    let lost = 0;
    for (const job of this.active.values()) lost += job.onMachineRemoved(name, isPlanned);
    return lost;
  }

  /** Marks all active jobs as `displaced`. Call it with each change that may remove queues. */
  onQueuesChanged(): void {
    for (const job of this.active.values()) this.displaced.add(job);
  }

  /** Ends the status streams, including those of jobs whose end could not be persisted. */
  close(): void {
    for (const controller of this.controllers.values()) controller.close();
  }

  private handleRelease(released: Release, isRedelivery: boolean): void {
    const { applicationID: id, allocationKey: key, terminationType: type } = released;
    const controller = isRedelivery ? undefined : this.active.get(id);
    // With these two types the allocation is gone already; `STOPPED_BY_RM` is a release by the pool
    // itself. With any other, the scheduler wants it back, and waits for the pool to confirm that.
    const isFinal = type === "STOPPED_BY_RM" || type === "UNKNOWN_TERMINATION_TYPE";
    // A placeholder runs nothing, so its release is confirmed at once. Its key starts with "p", and
    // those of real members with a digit.
    const isPlaceholder = key.startsWith("p");
    // A job that has evicted another tries to keep its machines for its retries.
    const preemptor = this.active.get(released.preemption?.ask?.applicationID ?? "");
    if (preemptor && !preemptor.progress.hasEvicted) preemptor.update({ hasEvicted: true });
    if (isFinal) controller?.onReleased(key);
    else if (isPlaceholder) this.context.outbox.send([release({ id }, key, type)]);
    else controller?.onPreempted(key);
  }

  private add(controller: JobController): JobController {
    this.latest = controller.spec;
    this.controllers.set(controller.spec.id, controller);
    this.active.set(controller.spec.id, controller);
    this.retention.add(controller);
    return controller;
  }

  private reportOutcome({ outcome, progress, spec }: JobController): void {
    if (outcome === "cancelled") return;
    for (const listener of this.context.outcomeListeners)
      listener(progress.queue ?? spec.queue, outcome === "failed" ? "failed" : "completed");
  }

  private retire(job: JobController): void {
    this.context.crashGuard.clear(job.spec.id);
    this.active.delete(job.spec.id);
    this.displaced.delete(job);
    this.retention.onEnded(job);
  }

  private forget(id: string): void {
    const job = this.controllers.get(id);
    if (job !== undefined) this.waitingOrFailed.delete(job);
    this.controllers.delete(id);
    this.active.delete(id);
    this.context.outbox.persist(jobValue("plan", id, null));
    this.context.outbox.persist(jobValue("life", id, null));
  }
}
