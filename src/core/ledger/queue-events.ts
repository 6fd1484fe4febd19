import type { QueueEvent } from "../contract/event.js";
import type { PartitionEntry } from "../index/entries.js";
import type { Limit } from "../model/queue/limit.js";
import type { QueueSettings } from "../model/queue/queue.js";
import { noResources, type Resources } from "../model/resources/resources.js";
import { isDeeplyEqual } from "../model/resources/sparse/equality.js";

type Listener = Pick<PartitionEntry, "note">;

/** Emits the events for a created or deleted queue and its limits. */
export function emitQueueEvents(
  to: Listener,
  queue: QueueSettings,
  change: "add" | "remove",
): void {
  const { path, managed, limits } = queue;
  const detail = managed ? "DETAILS_NONE" : "QUEUE_DYNAMIC";
  if (change === "remove") emitLimitEvents(to, path, limits, []);
  to.note?.({ kind: "queue", change, detail, objectID: path });
  if (change === "add") emitLimitEvents(to, path, [], limits);
}

/** Emits the events for a queue's changed settings. */
export function emitSettingsEvents(to: Listener, before: QueueSettings, now: QueueSettings): void {
  if (to.note === null || before === now) return;
  const { path, kind, max, guaranteed } = now;
  const set = (detail: QueueEvent["detail"], message: string, resources: Resources) =>
    to.note?.({ kind: "queue", change: "set", detail, objectID: path, message, resources });
  if (before.kind !== kind) set("QUEUE_TYPE", `leaf queue: ${kind === "leaf"}`, noResources);
  if (!isDeeplyEqual(before.max?.max ?? null, max?.max ?? null)) {
    set("QUEUE_MAX", "", max?.max ?? noResources);
  }
  if (!isDeeplyEqual(before.guaranteed?.max ?? null, guaranteed?.max ?? null)) {
    set("QUEUE_GUARANTEED", "", guaranteed?.max ?? noResources);
  }
  emitLimitEvents(to, path, before.limits, now.limits);
}

function emitLimitEvents(
  to: Listener,
  path: string,
  before: readonly Limit[],
  now: readonly Limit[],
): void {
  if (to.note === null || before === now) return;
  for (const kind of ["user", "group"] as const) {
    const [old, fresh] = [limitsByName(before, kind), limitsByName(now, kind)];
    for (const name of old.keys()) if (!fresh.has(name)) emitLimitEvent(to, kind, name, path, null);
    for (const [name, limit] of fresh) {
      const known = old.get(name);
      if (known === undefined || !isSameLimit(known, limit))
        emitLimitEvent(to, kind, name, path, limit);
    }
  }
}

function emitLimitEvent(
  { note }: Listener,
  kind: "user" | "group",
  objectID: string,
  referenceID: string,
  limit: Limit | null,
): void {
  const change = limit === null ? "remove" : "set";
  const resource = {
    change,
    objectID,
    referenceID,
    resources: limit?.maxResources ?? noResources,
  } as const;
  if (kind === "user") note?.({ kind, detail: "UG_USER_LIMIT", ...resource });
  else note?.({ kind, detail: "UG_GROUP_LIMIT", ...resource });
}

/** The limit of each user or group. If several limits list a name, the first applies. */
function limitsByName(limits: readonly Limit[], kind: "user" | "group"): Map<string, Limit> {
  const byName = new Map<string, Limit>();
  for (const limit of limits) {
    for (const name of kind === "user" ? limit.users : limit.groups) {
      if (!byName.has(name)) byName.set(name, limit);
    }
  }
  return byName;
}

function isSameLimit(a: Limit, b: Limit): boolean {
  return a.maxApplications === b.maxApplications && isDeeplyEqual(a.maxResources, b.maxResources);
}
