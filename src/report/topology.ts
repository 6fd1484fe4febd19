import type { Request } from "../core/contract/input.js";
import type { TopologyRequest } from "../core/model/application/gang.js";
import type { SchedulerConfig } from "../core/model/config.js";

/** The levels that some topology requests name. */
export function levelsIn(requests: readonly (TopologyRequest | undefined)[]): string[] {
  return requests
    .flatMap((request) => [request?.required, request?.segment?.required, request?.preferred])
    .filter((level) => level !== undefined);
}

/** The topology levels of a configuration, widest first. */
export function configuredLevels({ partitions }: SchedulerConfig): readonly string[] {
  return partitions.find(({ name }) => name === "default")?.topologyLevels ?? [];
}

/** Collects node labels and requested topology levels from the requests of a run. */
export class Topology {
  private readonly labels = new Map<string, ReadonlyMap<string, string>>();
  private readonly requested = new Set<string>();

  /** Records the nodes and gangs among the requests of one call. */
  observe(requests: readonly Request[]): void {
    for (const request of requests) {
      if (request.kind === "node" && request.attributes !== undefined) {
        this.setLabels(request.nodeID, request.attributes);
      } else if (request.kind === "addApplication" && request.gang !== undefined) {
        const topologies = [request.gang, ...request.gang.taskGroups].map((each) => each.topology);
        for (const level of levelsIn(topologies)) this.requested.add(level);
      }
    }
  }

  /** Replaces the labels of a node. */
  setLabels(nodeID: string, attributes: Readonly<Record<string, string>>): void {
    this.labels.set(nodeID, new Map(Object.entries(attributes)));
  }

  /** The last known labels of a node. */
  labelsOf(nodeID: string): Record<string, string> {
    return Object.fromEntries(this.labels.get(nodeID) ?? []);
  }

  /** The configured levels, or else those that gangs requested; widest first. */
  levels(config: SchedulerConfig): readonly string[] {
    const configured = configuredLevels(config);
    if (configured.length > 0) return configured;
    const domains = (level: string): number =>
      new Set([...this.labels.values()].map((labels) => labels.get(level))).size;
    return [...this.requested].sort((a, b) => domains(a) - domains(b));
  }

  /** A node's label for each level; empty for a label that it lacks. */
  pathOf(nodeID: string, levels: readonly string[]): string[] {
    return levels.map((level) => this.labels.get(nodeID)?.get(level) ?? "");
  }
}
