import type { SchedulerConfig } from "../../core/model/config.js";
import type { Stay } from "../../sim/run/stay.js";
import { memberCount } from "../../sim/workload.js";
import { roundRatio, sumOf } from "../sums.js";
import { configuredLevels, Topology } from "../topology.js";

/** How many domains of one topology level the gangs of a run used. */
export interface DomainUse {
  readonly level: string;
  readonly mean: number;
  readonly max: number;
}

/** Counts the domains in which the members of each gang finished. Ignores gangs of one. */
export class DomainCounter {
  readonly topology = new Topology();
  private readonly nodesByGang = new Map<string, Set<string>>();

  /** @param extraLevels  levels to measure besides the configured ones */
  constructor(
    private readonly config: SchedulerConfig,
    private readonly extraLevels: readonly string[],
  ) {}

  add({ job, nodeID, placeholder, end }: Stay): void {
    if (this.extraLevels.length + configuredLevels(this.config).length === 0) return;
    if (placeholder || end !== "ended" || !job.gang || memberCount(job) < 2) return;
    this.nodesByGang.set(job.id, (this.nodesByGang.get(job.id) ?? new Set<string>()).add(nodeID));
  }

  /** One entry per level; undefined without levels or finished gangs. */
  result(): DomainUse[] | undefined {
    const gangs = [...this.nodesByGang.values()];
    if (gangs.length === 0) return undefined;
    const configured = configuredLevels(this.config);
    return [...new Set([...configured, ...this.extraLevels])].map((level, depth) => {
      // Rack r1 of block b1 is not rack r1 of block b2.
      const levels = depth < configured.length ? configured.slice(0, depth + 1) : [level];
      const counts = gangs.map(
        (nodes) => new Set([...nodes].map((id) => this.domainOf(id, levels))).size,
      );
      const max = counts.reduce((a, b) => Math.max(a, b));
      return { level, mean: roundRatio(sumOf(counts) / counts.length), max };
    });
  }

  /** Returns a key for a node's domain. A node that is in no domain counts as one of its own. */
  private domainOf(nodeID: string, levels: readonly string[]): string {
    const path = this.topology.pathOf(nodeID, levels);
    return JSON.stringify(path.at(-1) === "" ? nodeID : path);
  }
}
