import type { ResourceType } from "../../core/model/resources/resources.js";
import { typesOf } from "../../core/model/resources/resources.js";
import type { SchedulerState } from "../../core/model/state.js";
import { usageOf } from "../records/node-usage.js";
import type { Metric } from "./metric.js";
import { Tally } from "./tally.js";

/** One node utilization metric per resource type. */
export function nodeUsageMetrics(look: () => SchedulerState): readonly Metric[] {
  const types = new Set(look().partitions.flatMap(({ total }) => typesOf(total)));
  const byName = new Map<string, ResourceType>();
  for (const type of [...types].sort()) {
    const name = `yunikorn_scheduler_${type.replace(/[^a-zA-Z0-9_]/g, "_")}_node_usage_total`;
    // If two resource types map to the same metric name, the first wins.
    if (!byName.has(name)) byName.set(name, type);
  }
  return [...byName].map(([name, type]) => ({
    name,
    help: `Nodes by how much of their ${type} is allocated`,
    type: "gauge",
    labels: ["range"],
    read: () => {
      const tally = new Tally();
      for (const { nodes } of look().partitions) {
        for (const [tenth, { length }] of usageOf(nodes.rows(), type).entries()) {
          tally.add({ range: rangeOf(tenth) }, length);
        }
      }
      return tally.read();
    },
  }));
}

function rangeOf(tenth: number): string {
  return `${tenth === 0 ? "[" : "("}${10 * tenth}${tenth === 0 ? "" : "%"},${10 * tenth + 10}%]`;
}
