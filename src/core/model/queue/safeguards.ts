// A dynamic queue has only the properties of its template. These two protect other tenants, so it
// takes them from its parent unless the template sets them.

import type { Millis } from "../../base/time.js";
import type { QueueSettings } from "./queue.js";

/** A queue with its ancestors. */
export interface QueueLineage {
  readonly settings: QueueSettings;
  readonly parent: QueueLineage | null;
}

/** The longest grace period or hold of a queue's work; infinite: there is no cap. */
export function graceCapOf(queue: QueueLineage): Millis {
  return findSetting(queue, "maxGracePeriodMs") ?? Number.POSITIVE_INFINITY;
}

/** The `preemption.lostworkbudget` of a queue. */
export function lostWorkPercentOf(queue: QueueLineage): number {
  return findSetting(queue, "lostWorkPercent") ?? 1;
}

function findSetting(
  { settings, parent }: QueueLineage,
  name: "maxGracePeriodMs" | "lostWorkPercent",
): number | undefined {
  return settings[name] ?? (settings.managed || !parent ? undefined : findSetting(parent, name));
}
