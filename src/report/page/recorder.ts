import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import { amountOf } from "../../core/model/resources/resources.js";
import type { StayOf } from "../../sim/run/stay.js";
import { downLabel, type JobSeen, type Workload } from "../../sim/workload.js";
import { Topology } from "../topology.js";
import { GrowingColumn } from "./growing-column.js";
import { NodeTimes } from "./node-times.js";
import { type Columns, kindOf } from "./page-data.js";

/** More bars than this would overload a browser. */
const maxBars = 4_000_000;

type BarColumns = Pick<Columns, Extract<keyof Columns, `bar${string}`>>;

/** The part of a workload that a recorder needs. Jobs may be appended during recording. */
export interface Scene extends Pick<Workload, "config" | "resource" | "calendarStartAt"> {
  /** The jobs of the run, in the order of its results. */
  readonly jobs: readonly JobSeen[];
  /** The timestamp of a recording's time 0. Absent or 0 if there is none. */
  readonly beginsAt?: Millis;
  /** The nodes of the workload, which give the capacities of Slurm partitions. */
  readonly nodes?: Workload["nodes"];
  /** Shown in the report's header, such as the warnings of the workload's reader. */
  readonly warnings?: readonly string[];
}

type Stay = StayOf<JobSeen>;

/** Observes a run and records its nodes and allocations for `writeReport`. */
export class Recorder {
  /** The nodes seen so far, with their capacities and absences. */
  readonly nodes = new NodeTimes();
  /** The node labels and topology levels seen so far. */
  readonly topology = new Topology();
  /** The number of allocations dropped because of the size limit. */
  left = 0;
  /** The index of each job seen so far. */
  private readonly jobs = new Map<JobSeen, number>();
  private jobsRead = 0;
  private readonly job = new GrowingColumn();
  private readonly node = new GrowingColumn();
  private readonly from = new GrowingColumn();
  private readonly idle = new GrowingColumn();
  private readonly lasts = new GrowingColumn();
  private readonly members = new GrowingColumn();
  private readonly amount = new GrowingColumn();
  private readonly kind = new GrowingColumn();
  private count = 0;
  private last: Stay | undefined;

  constructor(readonly scene: Scene) {}

  /** Records the node changes and topology requests of a call. */
  readonly onCall = (at: Millis, requests: readonly Request[]): void => {
    this.topology.observe(requests);
    for (const request of requests) {
      if (request.kind !== "node" || request.attributes?.[downLabel]) continue;
      const { nodeID, action, schedulableResource: capacity = {} } = request;
      if (action === "CREATE") this.nodes.come(nodeID, amountOf(capacity, this.scene.resource), at);
      if (action === "DECOMISSION" || action === "DECOMMISSION") this.nodes.go(nodeID, at);
    }
  };

  /** Records an allocation at its release, or at the end of the run. */
  readonly onStay = (stay: Stay): void => {
    const amount = amountOf(stay.group.size, this.scene.resource);
    if (this.last !== undefined && areAlike(this.last, stay)) {
      this.members.raise(1);
      this.amount.raise(amount);
      return;
    }
    if (this.count === maxBars) {
      this.left += 1;
      return;
    }
    this.count += 1;
    this.last = stay;
    this.job.push(this.placeOf(stay.job));
    this.node.push(this.nodes.numberOf(stay.nodeID));
    this.from.push(stay.from);
    this.idle.push(stay.worksFrom - stay.from);
    this.lasts.push(stay.to - stay.from);
    this.members.push(1);
    this.amount.push(amount);
    this.kind.push(kindOf(stay.end, stay.placeholder));
  };

  /** The allocations recorded so far. */
  bars(): BarColumns {
    return {
      barJob: this.job.take(),
      barNode: this.node.take(),
      barFrom: this.from.take(),
      barIdle: this.idle.take(),
      barLasts: this.lasts.take(),
      barMembers: this.members.take(),
      barAmount: this.amount.take(),
      barKind: this.kind.take(),
    };
  }

  /** Returns a job's index in the scene, after reading any appended jobs; -1 if it is not there. */
  private placeOf(job: JobSeen): number {
    for (const next of this.scene.jobs.slice(this.jobsRead)) {
      this.jobs.set(next, this.jobsRead);
      this.jobsRead += 1;
    }
    return this.jobs.get(job) ?? -1;
  }
}

/** True if two allocations can be drawn as one bar. */
function areAlike(a: Stay, b: Stay): boolean {
  return (
    a.job === b.job &&
    a.nodeID === b.nodeID &&
    a.to === b.to &&
    a.from === b.from &&
    a.worksFrom === b.worksFrom &&
    a.placeholder === b.placeholder &&
    a.end === b.end
  );
}
