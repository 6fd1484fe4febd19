import type { Advance } from "../../core/advance.js";
import type { Millis } from "../../core/base/time.js";
import type { NodeEvent } from "../../core/contract/event.js";
import type { Input } from "../../core/contract/input.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import { defaultPartition, findPartition } from "../../core/model/partition/partition.js";
import type { ResourceType } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { configInForce } from "../../query/config-in-force.js";
import type { JobRecord } from "../../sim/run/run-record.js";
import { unitOf } from "../../sim/workload.js";
import { Recorder, type Scene } from "../page/recorder.js";
import type { Sample } from "../sample.js";
import { Sampler } from "../sampler.js";
import type { ReportedRun } from "../summary.js";
import { Machines } from "./machines.js";
import type { PastJob } from "./past-job.js";
import { PastJobs } from "./past-jobs.js";

/**
 * Follows a scheduler from call to call, in the partition `default`, and makes of it what a
 * simulation knows by itself: jobs, stays on nodes, samples. Its instants count from the beginning.
 */
export class Follower implements Scene {
  readonly recorder = new Recorder(this);
  private readonly world: { now: Millis } = { now: 0 };
  private readonly machines: Machines;
  private readonly past: PastJobs;
  private readonly sampler: Sampler;
  private placements = 0;
  private requests = 0;
  private calls = 0;

  /**
   * @param state  before the first call; what stands there already counts from now on
   * @param beginsAt  when the first call was
   */
  constructor(
    private state: SchedulerState,
    readonly resource: ResourceType,
    readonly beginsAt: Millis,
  ) {
    const { world, recorder } = this;
    this.machines = new Machines(world, resource, recorder.nodes);
    this.past = new PastJobs({
      world,
      cluster: this.machines,
      resource,
      onStay: recorder.onStay,
    });
    this.sampler = new Sampler({ resource, jobs: [] });
    const partition = findPartition(state, undefined);
    for (const { id, total, attributes } of partition?.nodes.rows() ?? []) {
      this.machines.come(id, total);
      recorder.topology.setLabels(id, attributes);
    }
    for (const app of partition?.applications.rows() ?? []) this.past.takeOver(app, beginsAt);
  }

  get jobs(): readonly PastJob[] {
    return this.past.all;
  }

  /** The configuration in force. */
  get config(): SchedulerConfig {
    return configInForce(this.state);
  }

  /** How the cluster stood now and then. */
  get samples(): readonly Sample[] {
    return this.sampler.samples;
  }

  /** Hears of a call, which has to be made with events. */
  hear({ requests = [] }: Input, next: Advance): void {
    const now = next.state.now - this.beginsAt;
    if (now > this.world.now) this.look(now);
    this.world.now = now;
    this.state = next.state;
    this.recorder.topology.observe(requests);
    this.calls += 1;
    this.requests += requests.length;
    this.placements += next.response.newAllocations.length;
    for (const event of next.events) if (event.kind === "node") this.heedNode(event);
    this.past.hear(requests, next);
  }

  /**
   * What is remembered in the end. Who still stands has stood until now.
   *
   * @param seed  of the simulation that was recorded; null: it was none
   */
  record(workload: string, seed: number | null): ReportedRun {
    this.look(null);
    const { meter, most: nodes, capacity } = this.machines;
    if (this.jobs.some(({ pods }) => pods.size > 0)) meter.noteEnd(this.world.now);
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
      jobs,
      placements,
      requests,
      calls,
    };
  }

  /** Everything of an instant has happened. */
  private look(nextAt: Millis | null): void {
    this.sampler.onProgress({ now: this.world.now, nextAt, state: this.state });
  }

  private heedNode({ partitionName, objectID: id, change, detail, resources }: NodeEvent): void {
    if (partitionName !== defaultPartition) return;
    if (detail === "NODE_DECOMISSION") this.machines.go(id);
    const isNew = change === "add" && detail === "DETAILS_NONE";
    if (isNew || detail === "NODE_CAPACITY") this.machines.come(id, resources);
  }
}
