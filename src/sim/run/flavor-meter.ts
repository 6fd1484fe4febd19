import { type FlavorSettings, flavorNamesOf } from "../../core/model/partition/flavor.js";
import { flavorFinder, flavorsOf } from "../flavors.js";
import { capacityOf, modelLabel, type Workload } from "../workload.js";
import type { FlavorUsage, JobRecord } from "./run-record.js";

type Measured = Pick<Workload, "config" | "nodes" | "resource" | "autoscaler">;

/** Measures the work on the nodes of each flavor or, without flavors, of each GPU model. */
export class FlavorMeter {
  /** Amount times ms, by flavor and job. */
  private readonly work = new Map<string, Map<string, number>>();
  private readonly flavorOf: (nodeID: string) => string;

  private constructor(
    private readonly workload: Measured,
    private readonly settings: FlavorSettings,
  ) {
    this.flavorOf = flavorFinder(workload, settings);
  }

  /** Creates a meter; undefined if the workload has neither flavors nor several GPU models. */
  static of(workload: Measured): FlavorMeter | undefined {
    if (flavorsOf(workload).flavors) return new FlavorMeter(workload, flavorsOf(workload));
    const models = new Set(workload.nodes.flatMap((node) => node.attributes?.[modelLabel] ?? []));
    const flavors = [...models]
      .sort()
      .map((name) => ({ name, nodeLabels: { [modelLabel]: name } }));
    return models.size > 1 ? new FlavorMeter(workload, { flavors }) : undefined;
  }

  add(jobID: string, nodeID: string, work: number): void {
    const byJob = this.work.getOrInsertComputed(
      this.flavorOf(nodeID),
      () => new Map<string, number>(),
    );
    byJob.set(jobID, (byJob.get(jobID) ?? 0) + work);
  }

  /** The usage by these jobs, for the flavors that have capacity or usage. */
  result(jobs: readonly JobRecord[]): FlavorUsage[] {
    return flavorNamesOf(this.settings).flatMap((name) => {
      const nodes = this.workload.nodes.filter(({ id }) => this.flavorOf(id) === name);
      const capacity = capacityOf({ ...this.workload, nodes });
      const used = new Map<string, number>();
      for (const { id, queue } of jobs) {
        const work = this.work.get(name)?.get(id);
        if (work) used.set(queue, (used.get(queue) ?? 0) + work);
      }
      return capacity + used.size > 0 ? { name, capacity, used: Object.fromEntries(used) } : [];
    });
  }
}
