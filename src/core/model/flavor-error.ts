import { describe } from "../base/fail.js";
import type { PartitionConfig, QueueConfig } from "./config.js";
import { flavorNamesOf, flavorType, otherFlavor, splitFlavorType } from "./partition/flavor.js";
import { childPath, rootPath } from "./queue/tree.js";
import { type ResourceType, typesOf } from "./resources/resources.js";

const validName = /^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$/i;

/** Each flavor adds a resource type to every total, and a trial to every start. */
const maxFlavors = 64;

/** Why the flavors of a partition, or the quotas that name them, are invalid. */
export function findFlavorError(partition: PartitionConfig): string | undefined {
  const { flavors = [], flavorResources = [] } = partition;
  if (flavors.length + flavorResources.length === 0) return undefined;
  if (flavors.length === 0 || flavorResources.length === 0)
    return "flavors and flavor resources must be set together";
  if (flavors.length > maxFlavors)
    return `there are ${flavors.length} flavors; the limit is ${maxFlavors}`;
  const resource = flavorResources.find((type) => type === "" || type.includes("@"));
  if (resource !== undefined) return `invalid flavor resource ${describe(resource)}`;
  for (const [i, { name }] of flavors.entries()) {
    if (!validName.test(name))
      return `invalid flavor name ${describe(name)}; use letters, digits and . _ -`;
    if (name === otherFlavor) return `"${name}" is reserved for the nodes that match no flavor`;
    if (flavors.findIndex((each) => each.name === name) < i)
      return `flavor "${name}" is listed twice`;
  }
  return findQuotaError(partition);
}

function findQuotaError(partition: PartitionConfig): string | undefined {
  const { flavorResources = [], root } = partition;
  const known = flavorResources.flatMap((type) =>
    flavorNamesOf(partition).map((name) => flavorType(type, name)),
  );
  const guarantors = new Map<ResourceType, string>();
  for (const [path, { max, guaranteed, template, limits = [] }] of queuesIn(root, rootPath)) {
    const guarantees = [guaranteed, template?.guaranteed].flatMap((each) => typesOf(each ?? {}));
    const maximums = [max, template?.max, ...limits.map(({ maxResources }) => maxResources)];
    const unknown = [...guarantees, ...maximums.flatMap((each) => typesOf(each ?? {}))].find(
      (type) => type.includes("@") && !known.includes(type),
    );
    if (unknown !== undefined)
      return `${path} names ${describe(unknown)}, which is none of ${known.join(", ")}`;
    for (const type of guarantees) guarantors.set(type, path);
  }
  // A queue with a plain `gpu` guarantee could occupy the fast GPUs that another queue is
  // guaranteed, and could not be evicted. So a partition must not have both forms.
  for (const [type, path] of guarantors) {
    const { resource } = splitFlavorType(partition, type) ?? {};
    if (resource === undefined || !guarantors.has(resource)) continue;
    const both = `${path} is guaranteed ${type}, and ${guarantors.get(resource)} plain ${resource}`;
    return `${both}; name a flavor in every guarantee of ${resource}, or in none`;
  }
  return undefined;
}

function* queuesIn(queue: QueueConfig, path: string): Generator<[string, QueueConfig]> {
  yield [path, queue];
  for (const child of queue.queues ?? []) yield* queuesIn(child, childPath(path, child.name));
}
