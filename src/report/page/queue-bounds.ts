import type { QueueConfig, SchedulerConfig } from "../../core/model/config.js";
import type { ResourceType } from "../../core/model/resources/resources.js";
import { sumFlavors } from "../../sim/flavors.js";
import type { PageQueue } from "./page-data.js";

/** The guarantee and effective maximum of each queue in one resource, by path. */
export function queueBounds(
  config: SchedulerConfig,
  resource: ResourceType,
): ReadonlyMap<string, PageQueue> {
  const found = new Map<string, PageQueue>();
  const visit = (queue: QueueConfig, above: PageQueue | undefined): void => {
    const path = (above ? `${above.path}.${queue.name}` : queue.name).toLowerCase();
    // Imported queues and older traces write the largest amount for a type that is unlimited.
    const own = queue.max?.[resource] ?? Number.MAX_SAFE_INTEGER;
    const bounds = {
      path,
      guaranteed: sumFlavors(queue.guaranteed)[resource] ?? null,
      max: lesser(own < Number.MAX_SAFE_INTEGER ? own : null, above?.max ?? null),
    };
    found.set(path, bounds);
    for (const child of queue.queues ?? []) visit(child, bounds);
  };
  for (const partition of config.partitions) visit(partition.root, undefined);
  return found;
}

/** The smaller of two limits; null is unlimited. */
function lesser(a: number | null, b: number | null): number | null {
  if (a === null || b === null) return a ?? b;
  return Math.min(a, b);
}
