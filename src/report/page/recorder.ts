import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import { amountOf } from "../../core/model/resources/resources.js";
import type { StayOf } from "../../sim/run/stay.js";
import type { JobSeen, Workload } from "../../sim/workload.js";
import { Topology } from "../topology.js";
import { GrowingColumn } from "./growing-column.js";
import { NodeTimes } from "./node-times.js";
import { type Columns, kindOf } from "./page-data.js";

/** A page with more bars than that would be too much for a browser. */
const mostBars = 4_000_000;

/** The columns of a page that tell of stays. */
type BarColumns = Pick<Columns, Extract<keyof Columns, `bar${string}`>>;

/** What a recorder has to know of a workload. While it records, jobs may still be added. */
export interface Scene extends Pick<Workload, "config" | "resource" | "calendarStartAt"> {
  readonly jobs: readonly JobSeen[];
  /** The instant of the calendar from which times count. Absent or 0: there is none. */
  readonly beginsAt?: Millis;
}

type Stay = StayOf<JobSeen>;

/** A witness of a run that remembers who stood on which node, for its report. */
export class Recorder {
  readonly nodes = new NodeTimes();
  readonly topology = new Topology();
  /** How many stays came when there were too many already. */
  left = 0;
  /** Jobs with their place in the scene, as far as it has been read. */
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

  /** The scheduler was told of nodes that come and go. */
  readonly onCall = (at: Millis, requests: readonly Request[]): void => {
    this.topology.observe(requests);
    for (const request of requests) {
      if (request.kind !== "node") continue;
      const { nodeID, action, schedulableResource: capacity = {} } = request;
      if (action === "CREATE") this.nodes.come(nodeID, amountOf(capacity, this.scene.resource), at);
      if (action === "DECOMISSION") this.nodes.go(nodeID, at);
    }
  };

  /** A pod has left its node, or the run is over. */
  readonly onStay = (stay: Stay): void => {
    const amount = amountOf(stay.group.size, this.scene.resource);
    if (this.last !== undefined && areAlike(this.last, stay)) {
      this.members.raise(1);
      this.amount.raise(amount);
      return;
    }
    if (this.count === mostBars) {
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

  /** The stays so far. */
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

  private placeOf(job: JobSeen): number {
    for (const next of this.scene.jobs.slice(this.jobsRead)) {
      this.jobs.set(next, this.jobsRead);
      this.jobsRead += 1;
    }
    return this.jobs.get(job) ?? -1;
  }
}

/** True for two members of one job that came, worked and went together on one node. */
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
