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
  // Volcano maintains a root queue with the size of the cluster.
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

/** KAI counts GPUs, millicores and megabytes. */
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
  const weight = (resources.gpu ?? resources.cpu)?.overQuotaWeight;
  for (const [key, type, unit] of kaiUnits) {
    const given = resources[key];
    if (given === undefined) {
      source.omit(`the default limit of 0 for ${key}, which is left unlimited`, name);
      continue;
    }
    const { quota = 0 } = given;
    const limit = given.limit || quota;
    // KAI's documentation then allows the quota, but its scheduler admits nothing.
    if (limit !== (given.limit ?? 0)) source.omit(`a ${key} limit of 0; the quota applies`, name);
    const deserved = quota < 0 ? limit : quota;
    if (limit >= 0) max[type] = Math.floor(limit * unit);
    if (deserved > 0) guaranteed[type] = Math.floor(deserved * unit);
    if (key === "gpu" && deserved < 0) source.omit("an unlimited GPU quota as a guarantee", name);
    if (key === "gpu" && (limit % 1 || quota % 1)) source.omit("fractions of a GPU", name);
    // Nothing is over an unlimited quota, so its weight has no effect.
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
const podResource =
  /^requests\.(?!storage$)(.+)|^(?:count\/)?(pods|cpu|memory|ephemeral-storage|hugepages-.+)$/;

/** Reads a ResourceQuota. The lowest of a namespace's quotas applies. Throws `InputError`. */
export function readResourceQuota(object: KubernetesObject, source: QueueSource): void {
  const [, { hard = {}, ...scopes }] = source.readSpec(object, resourceQuota);
  const name = object.metadata?.namespace ?? "default";
  if (Object.values(scopes).some((scope) => JSON.stringify(scope).length > 2)) {
    source.omit("a ResourceQuota for only some pods", name);
    return;
  }
  for (const [key, given] of Object.entries(hard)) {
    const type = podResource.exec(key)?.slice(1).find(Boolean);
    if (type === undefined) {
      if (/^limits\.|^count\/.*jobs/.test(key)) source.omit(key, name);
      continue;
    }
    const earlier = source.queues.get(`namespace/${name}`)?.max;
    const max = merge([earlier, withoutUnlimited(readQuota({ [type]: given }, name))], Math.min);
    source.queues.set(`namespace/${name}`, { kind: "namespace", name, max });
  }
}
