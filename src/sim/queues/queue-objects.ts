// Reads three kinds of Kubernetes object as queues: Volcano's Queue, KAI's Queue, and a
// ResourceQuota.
//
// For example, a KAI queue with a GPU `quota` of 8 and a `limit` of 16 gets the guarantee 8 and the
// maximum 16.
//
// The property `priority.policy: fence` hides the priorities of a queue's jobs from other queues,
// so that only its `priority.offset` counts among them.

import * as z from "zod";
import type { KubernetesObject } from "../../kubernetes/offline/read-objects.js";
import {
  mapAmounts,
  merge,
  type QueueSource,
  quantities,
  readQuota,
  withoutUnlimited,
} from "./source.js";

const volcano = z
  .object({
    parent: z.string(),
    capability: quantities,
    deserved: quantities,
    guarantee: z.object({ resource: quantities.optional() }),
    weight: z.number().nonnegative(),
    priority: z.int32(),
    reclaimable: z.boolean(),
  })
  .partial();

/** Reads a Queue of Volcano. Throws `InputError`. */
export function readVolcanoQueue(object: KubernetesObject, source: QueueSource): void {
  const [name, spec] = source.readSpec(object, volcano);
  // Volcano maintains a root queue with the size of the cluster. ganger has a root of its own.
  if (name === "root") return;
  const reserved = readQuota(spec.guarantee?.resource, name);
  source.add({
    kind: "queue",
    name,
    parent: spec.parent === "root" ? undefined : spec.parent,
    // Volcano reads 0 as unlimited, but only for CPU and memory.
    max: mapAmounts(readQuota(spec.capability, name), (amount, type) =>
      amount === 0 && (type === "vcore" || type === "memory") ? undefined : amount,
    ),
    // Volcano lends `deserved` and keeps `guarantee` idle. ganger has only the first kind of
    // guarantee, so it takes the larger of the two.
    guaranteed: merge([readQuota(spec.deserved, name), reserved], Math.max),
    weight: spec.weight,
    properties: {
      // Volcano orders queues by their own priority, never by that of their jobs.
      "priority.policy": "fence",
      "priority.offset": Boolean(spec.priority) && `${spec.priority}`,
      "preemption.policy": spec.reclaimable === false && "disabled",
    },
  });
  if (spec.priority) source.omit("reclaim from a queue of higher priority", name);
  if (Object.values(reserved).some(Boolean))
    source.omit("guarantee as idle capacity; it is lent and reclaimed", name);
}

const amount = z.number().min(-1);
const share = z.object({ quota: amount, limit: amount, overQuotaWeight: amount }).partial();
const kai = z
  .object({
    displayName: z.string(),
    parentQueue: z.string(),
    resources: z.object({ gpu: share, cpu: share, memory: share }).partial(),
  })
  .partial();

/**
 * For each of KAI's resources: its key, ganger's name for it, and the base units in one of KAI's.
 * KAI counts GPUs, millicores and megabytes.
 */
const kaiUnits = [
  ["gpu", "nvidia.com/gpu", 1],
  ["cpu", "vcore", 1],
  ["memory", "memory", 1_000_000],
] as const;

/** Reads a Queue of KAI, in which -1 means unlimited. Throws `InputError`. */
export function readKaiQueue(object: KubernetesObject, source: QueueSource): void {
  const [name, spec] = source.readSpec(object, kai);
  const { resources = {} } = spec;
  const [max, guaranteed]: [Record<string, number>, Record<string, number>] = [{}, {}];
  // KAI has a weight per resource, and ganger one per queue. That of the GPUs counts, or else of
  // the CPUs.
  const weight = (resources.gpu ?? resources.cpu)?.overQuotaWeight;
  for (const [key, type, unit] of kaiUnits) {
    const given = resources[key];
    // KAI forbids a resource that the queue does not list.
    if (given === undefined) {
      source.omit(`the default limit of 0 for ${key}, which is left unlimited`, name);
      continue;
    }
    const { quota = 0 } = given;
    // A limit that is 0 or missing is read as the quota. KAI's documentation allows the quota then,
    // but its scheduler admits nothing, so the difference gets a warning.
    const limit = given.limit || quota;
    if (limit !== (given.limit ?? 0)) source.omit(`a ${key} limit of 0; the quota applies`, name);
    // An unlimited quota (-1) guarantees the whole limit. If that is unlimited too, `deserved` is
    // negative, and nothing is guaranteed.
    const deserved = quota < 0 ? limit : quota;
    if (limit >= 0) max[type] = Math.floor(limit * unit);
    if (deserved > 0) guaranteed[type] = Math.floor(deserved * unit);
    if (key === "gpu" && deserved < 0) source.omit("an unlimited GPU quota as a guarantee", name);
    if (key === "gpu" && (limit % 1 || quota % 1)) source.omit("fractions of a GPU", name);
    // The weight divides only what is used beyond the quota, so it does not matter if the quota is
    // unlimited.
    if (quota >= 0 && (given.overQuotaWeight ?? weight) !== weight)
      source.omit(`a ${key} overQuotaWeight other than that of GPUs`, name);
  }
  const properties = { "priority.policy": "fence" };
  source.add({
    kind: "queue",
    name,
    parent: spec.parentQueue,
    max,
    guaranteed,
    weight,
    properties,
    reclaimsFairShare: true,
  });
}

const resourceQuota = z
  .object({ hard: quantities, scopes: z.unknown(), scopeSelector: z.unknown() })
  .partial();
/**
 * Matches the keys of a ResourceQuota that limit the requests or the number of pods, such as
 * `requests.nvidia.com/gpu`, `cpu` or `count/pods`. One of its two groups captures the resource.
 */
const podResource =
  /^requests\.(?!storage$)(.+)|^(?:count\/)?(pods|cpu|memory|ephemeral-storage|hugepages-.+)$/;

/**
 * Reads a ResourceQuota as the maximum of its namespace's queue. If a namespace has several, the
 * lowest amount of each resource applies. Throws `InputError`.
 */
export function readResourceQuota(object: KubernetesObject, source: QueueSource): void {
  const [, { hard = {}, ...scopes }] = source.readSpec(object, resourceQuota);
  const name = object.metadata?.namespace ?? "default";
  // A queue's maximum covers all its pods, so a quota with scopes is not imported. A length of 2 is
  // that of an empty `[]` or `{}`.
  if (Object.values(scopes).some((scope) => JSON.stringify(scope).length > 2)) {
    source.omit("a ResourceQuota for only some pods", name);
    return;
  }
  for (const [key, given] of Object.entries(hard)) {
    const type = podResource.exec(key)?.slice(1).find(Boolean);
    if (type === undefined) {
      // Quotas on limits and on the number of jobs can hold work back, so they get a warning. Those
      // on other objects, such as Secrets, do not.
      if (/^limits\.|^count\/.*jobs/.test(key)) source.omit(key, name);
      continue;
    }
    const earlier = source.queues.get(`namespace/${name}`)?.max;
    const max = merge([earlier, withoutUnlimited(readQuota({ [type]: given }, name))], Math.min);
    source.queues.set(`namespace/${name}`, { kind: "namespace", name, max });
  }
}
