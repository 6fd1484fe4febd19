// A simulation knows its jobs in advance. For a report on a scheduler, whether live or replayed
// from a recording, they have to be reconstructed from what goes into and comes out of `advance`.
//
// For each call, the user calls `waitUntil` before `advance`, and `hear` after it. At the end,
// `record` returns the same kind of result as a simulation, for `summarize` or `writeReport`. Times
// count from the first call: if that is at 5,000 ms, a call at 7,000 ms is reported at 2,000.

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
import { WaitCounter } from "../../sim/run/wait-split.js";
import { downLabel, unitOf } from "../../sim/workload.js";
import { Recorder, type Scene } from "../page/recorder.js";
import type { Sample } from "../sample.js";
import { Sampler } from "../sampler.js";
import type { ReportedRun } from "../summary.js";
import type { DeclaredJob, PastJob } from "./past-job.js";
import { PastJobs } from "./past-jobs.js";
import { RecordedNodes } from "./recorded-nodes.js";

/**
 * Builds report data (jobs, allocation intervals, samples) from the calls of a scheduler, for the
 * partition `default`. Times are relative to the first call.
 */
export class Follower implements Scene {
  private readonly waits = new WaitCounter();
  /** The nodes and allocations recorded so far. Pass it to `writeReport`. */
  readonly recorder = new Recorder(this);
  /** The calendar time of the first call, if the calls have simulated times. */
  calendarStartAt?: Millis;
  /** The clock that all parts share, in ms since the first call. */
  private readonly world: { now: Millis } = { now: 0 };
  private readonly cluster: RecordedNodes;
  private readonly past: PastJobs;
  private readonly sampler: Sampler;
  /** The callbacks from the last `waitUntil`. */
  private host: HostCallbacks = {};
  private placements = 0;
  private requests = 0;
  private calls = 0;

  /**
   * Starts following a scheduler, with the nodes and applications that it has already.
   *
   * @param state  the state before the first call; its allocations count from that call
   * @param resource  the resource type that the report measures
   * @param beginsAt  the time of the first call, in ms
   */
  constructor(state: SchedulerState, resource: ResourceType, beginsAt: Millis);
  /** @internal With what the host has stored about its jobs, by id. */
  constructor(
    state: SchedulerState,
    resource: ResourceType,
    beginsAt: Millis,
    declared: ReadonlyMap<string, DeclaredJob>,
  );
  constructor(
    private state: SchedulerState,
    readonly resource: ResourceType,
    readonly beginsAt: Millis,
    declared: ReadonlyMap<string, DeclaredJob> = new Map(),
  ) {
    const { world, recorder } = this;
    this.cluster = new RecordedNodes(world, resource, recorder.nodes);
    const context = { world, cluster: this.cluster, resource, onStay: recorder.onStay };
    this.past = new PastJobs(context, declared);
    this.sampler = new Sampler({ resource, jobs: [] });
    const partition = findPartition(state, undefined);
    this.setNodes(partition);
    for (const app of partition?.applications.rows() ?? []) this.past.addExisting(app, beginsAt);
    this.past.addHeldBack();
  }

  /** The jobs found so far, in the order of their submission. */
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
   * Moves the clock to `at`, and samples the state that has lasted since the last call. Call it
   * before each `advance`, with the same time and callbacks. Without it, `hear` takes that sample
   * afterwards. That is much slower, because `advance` has then taken over the old state's cached
   * index, and it cannot apply the node filters.
   */
  waitUntil(at: Millis, host: HostCallbacks = {}): void {
    this.host = host;
    const now = Math.max(this.world.now, at - this.beginsAt);
    // Several calls can share a timestamp. Only the state after the last of them has a duration.
    if (now > this.world.now) this.sample(now);
    this.world.now = now;
  }

  /**
   * Records one call of `advance`, given its input and its result. The call must have been made
   * with `events: true`, because jobs and nodes are reconstructed from the events.
   */
  hear({ requests = [] }: Input, next: Advance): void {
    this.advanceTo(next.state);
    this.recorder.topology.observe(requests);
    this.calls += 1;
    this.requests += requests.length;
    this.placements += next.response.newAllocations.length;
    for (const event of next.events) if (event.kind === "node") this.applyNodeEvent(event);
    this.past.applyCall(requests, next);
  }

  /**
   * Continues with a state that no recorded call has led to, as after a gap in a recording.
   * Whatever differs from the last state is taken to have happened at the new state's time.
   */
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
   * Returns the result of the run. Call it once, at the end: jobs that still run or wait count up
   * to the last call, or to a later `waitUntil`.
   *
   * @param workload  the name that the report shows
   * @param seed  the seed of a recorded simulation, otherwise null
   */
  record(workload: string, seed: number | null): ReportedRun {
    this.sample(null);
    const { meter, most: nodes, capacity } = this.cluster;
    const jobs = this.jobs.map((job) => job.record());
    // If a job still runs, the measured period extends to the end of the recording.
    if (jobs.some(({ state }) => state === "running")) meter.noteEnd(this.world.now);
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

  /**
   * Adds up the work on each flavor. Returns undefined if there are none. It uses the last
   * configuration and the last labels of each node. Only the nodes that remain count as capacity.
   */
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

  /** Samples the current state, which lasts until `nextAt`; null means that the run has ended. */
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
    // An "add" event with another detail adds something to the node, such as an allocation.
    const isNew = change === "add" && detail === "DETAILS_NONE";
    if (isNew || detail === "NODE_CAPACITY") this.cluster.set(id, resources);
  }
}
