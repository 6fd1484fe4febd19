import type { QueueConfig, SchedulerConfig } from "../../core/model/config.js";
import type { ResourceType } from "../../core/model/resources/resources.js";
import { sumFlavors } from "../../sim/flavors.js";
import type { PageQueue } from "./page-data.js";

/** The guarantee and effective maximum of each queue in one resource, times `factor`, by path. */
export function queueBounds(
  config: SchedulerConfig,
  resource: ResourceType,
  factor = 1,
): ReadonlyMap<string, PageQueue> {
  const found = new Map<string, PageQueue>();
  const visit = (queue: QueueConfig, above: PageQueue | undefined): void => {
    const path = (above ? `${above.path}.${queue.name}` : queue.name).toLowerCase();
    // Imported queues and older traces write the largest amount for a type that is unlimited.
    const own = queue.max?.[resource] ?? Number.MAX_SAFE_INTEGER;
    const guaranteed = sumFlavors(queue.guaranteed)[resource];
    const bounds = {
      path,
      guaranteed: guaranteed === undefined ? null : guaranteed * factor,
      max: lesser(own < Number.MAX_SAFE_INTEGER ? own * factor : null, above?.max ?? null),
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
