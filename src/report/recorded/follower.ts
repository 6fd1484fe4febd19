import type { Advance } from "../../core/advance.js";
import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { NodeEvent } from "../../core/contract/event.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Input } from "../../core/contract/input.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { defaultPartition, findPartition } from "../../core/model/partition/partition.js";
import type { ResourceType } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { configInForce } from "../../query/config-in-force.js";
import { FlavorMeter } from "../../sim/run/flavor-meter.js";
import type { JobRecord } from "../../sim/run/run-record.js";
import { WaitCounter } from "../../sim/run/wait-split.js";
import { downLabel, unitOf } from "../../sim/workload.js";
import { Recorder, type Scene } from "../page/recorder.js";
import type { Sample } from "../sample.js";
import { Sampler } from "../sampler.js";
import type { ReportedRun } from "../summary.js";
import type { PastJob } from "./past-job.js";
import { PastJobs } from "./past-jobs.js";
import { RecordedNodes } from "./recorded-nodes.js";

/**
 * Builds report data (jobs, allocation intervals, samples) from the calls of a scheduler, for the
 * partition `default`. Times are relative to the first call.
 */
export class Follower implements Scene {
  private readonly waits = new WaitCounter();
  readonly recorder = new Recorder(this);
  /** The calendar time of the first call, if the calls have simulated times. */
  calendarStartAt?: Millis;
  private readonly world: { now: Millis } = { now: 0 };
  private readonly cluster: RecordedNodes;
  private readonly past: PastJobs;
  private readonly sampler: Sampler;
  private host: HostCallbacks = {};
  private placements = 0;
  private requests = 0;
  private calls = 0;

  /**
   * @param state  the state before the first call; its allocations count from that call
   * @param beginsAt  the time of the first call
   */
  constructor(
    private state: SchedulerState,
    readonly resource: ResourceType,
    readonly beginsAt: Millis,
  ) {
    const { world, recorder } = this;
    this.cluster = new RecordedNodes(world, resource, recorder.nodes);
    this.past = new PastJobs({
      world,
      cluster: this.cluster,
      resource,
      onStay: recorder.onStay,
    });
    this.sampler = new Sampler({ resource, jobs: [] });
    const partition = findPartition(state, undefined);
    this.setNodes(partition);
    for (const app of partition?.applications.rows() ?? []) this.past.addExisting(app, beginsAt);
  }

  get jobs(): readonly PastJob[] {
    return this.past.all;
  }

  /** The configuration in force. */
  get config(): SchedulerConfig {
    return configInForce(this.state);
  }

  /** Periodic samples of the cluster. */
  get samples(): readonly Sample[] {
    return this.sampler.samples;
  }

  /**
   * Samples the state that has lasted since the last call. Call it before each `advance`, with the same
   * time and callbacks. Without it, `hear` takes that sample afterwards, which is much slower because
   * `advance` has taken the state's index, and which cannot apply the node filters.
   */
  waitUntil(at: Millis, host: HostCallbacks = {}): void {
    this.host = host;
    const now = Math.max(this.world.now, at - this.beginsAt);
    if (now > this.world.now) this.sample(now);
    this.world.now = now;
  }

  /** Adds a call. It must have been made with `events: true`. */
  hear({ requests = [] }: Input, next: Advance): void {
    this.advanceTo(next.state);
    this.recorder.topology.observe(requests);
    this.calls += 1;
    this.requests += requests.length;
    this.placements += next.response.newAllocations.length;
    for (const event of next.events) if (event.kind === "node") this.applyNodeEvent(event);
    this.past.applyCall(requests, next);
  }

  /** Continues with a state that no call has led to. What differs is taken to have happened now. */
  jumpTo(state: SchedulerState): void {
    const before = findPartition(this.state, undefined);
    const after = findPartition(state, undefined);
    this.advanceTo(state);
    this.setNodes(after);
    if (before && after) this.past.applyDifference(before, after, this.beginsAt);
    for (const id of before?.nodes.keys() ?? []) if (!after?.nodes.get(id)) this.cluster.remove(id);
  }

  private advanceTo(state: SchedulerState): void {
    this.waitUntil(state.now, this.host);
    this.state = state;
  }

  private setNodes(partition: Partition | undefined): void {
    for (const { id, total, attributes } of partition?.nodes.rows() ?? []) {
      if (!attributes[downLabel]) this.cluster.set(id, total);
      this.recorder.topology.setLabels(id, attributes);
    }
  }

  /**
   * The result of the run. Remaining allocations end at the last call.
   *
   * @param seed  the seed of a recorded simulation, otherwise null
   */
  record(workload: string, seed: number | null): ReportedRun {
    this.sample(null);
    const { meter, most: nodes, capacity } = this.cluster;
    const isRunning = ({ pods }: PastJob): boolean =>
      [...pods].some((pod) => pod.worksSince !== null);
    if (this.jobs.some(isRunning)) meter.noteEnd(this.world.now);
    const jobs = this.jobs.map((job): JobRecord => job.history.record(job.pods, this.resource));
    const { resource, placements, requests, calls } = this;
    const { name: profile, choices } = this.state.profile;
    return {
      workload,
      profile,
      startGate: choices.startGate,
      seed,
      nodes,
      resource,
      unit: unitOf(this),
      capacity,
      ...meter.summary(),
      ...optional("flavors", this.measureFlavors()?.result(jobs)),
      jobs,
      placements,
      requests,
      calls,
    };
  }

  /** By the last flavors and labels. Only the nodes that remain count as capacity. */
  private measureFlavors(): FlavorMeter | undefined {
    const { recorder, config, resource } = this;
    const nodes = recorder.nodes.names.map((id) => ({
      id,
      capacity: findPartition(this.state, undefined)?.nodes.get(id)?.total ?? {},
      attributes: recorder.topology.labelsOf(id),
    }));
    const meter = FlavorMeter.of({ config, nodes, resource });
    const { barJob, barNode, barLasts, barIdle, barAmount } = recorder.bars();
    barJob.forEach((job, i) => {
      const work = ((barLasts[i] ?? 0) - (barIdle[i] ?? 0)) * (barAmount[i] ?? 0);
      meter?.add(this.jobs[job]?.id ?? "", nodes[barNode[i] ?? 0]?.id ?? "", work);
    });
    return meter;
  }

  /** Samples the state after the last call of a timestamp. */
  private sample(nextAt: Millis | null): void {
    const moment = { now: this.world.now, nextAt, state: this.state, host: this.host };
    this.waits.count(moment, moment.now, nextAt, this.past.waitClockOf);
    this.sampler.onProgress(moment);
  }

  private applyNodeEvent({
    partitionName,
    objectID: id,
    change,
    detail,
    resources,
  }: NodeEvent): void {
    if (partitionName !== defaultPartition) return;
    if (detail === "NODE_DECOMISSION") this.cluster.remove(id);
    if (findPartition(this.state, undefined)?.nodes.get(id)?.attributes[downLabel]) return;
    const isNew = change === "add" && detail === "DETAILS_NONE";
    if (isNew || detail === "NODE_CAPACITY") this.cluster.set(id, resources);
  }
}
