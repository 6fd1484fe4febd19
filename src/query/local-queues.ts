// A workload for Kueue names a LocalQueue, which belongs to its namespace and points to a
// ClusterQueue. A queue file keeps those names in the property `submit.localqueues` of its leaves.
// The scheduler, dry runs and simulations all follow them here.

import { compare } from "../core/base/order.js";
import type { Partition } from "../core/model/partition/partition.js";

/** The leaf of each LocalQueue of one namespace, by name, in alphabetical order. */
type Leaves = Map<string, string>;

const known = new WeakMap<Partition["queues"], ReadonlyMap<string, Leaves>>();

/** The leaves of a namespace's LocalQueues; undefined if it has none. */
export function findLocalQueues(
  partition: Partition | undefined,
  namespace: string,
): ReadonlyMap<string, string> | undefined {
  return partition && known.getOrInsertComputed(partition.queues, byNamespace).get(namespace);
}

function byNamespace(queues: Partition["queues"]): ReadonlyMap<string, Leaves> {
  const entries = [...queues.rows()]
    .filter(({ settings, state }) => settings.kind === "leaf" && state !== "Draining")
    .flatMap(({ path, settings }) => settings.localQueues?.map((local) => ({ local, path })) ?? [])
    .sort((a, b) => compare(a.local, b.local) || compare(a.path, b.path));
  const found = new Map<string, Leaves>();
  for (const { local, path } of entries) {
    const [namespace = "", name = ""] = local.split("/");
    found.getOrInsertComputed(namespace, () => new Map()).getOrInsert(name, path);
  }
  return found;
}

/**
 * Chooses the leaf for a workload of a namespace with LocalQueues, which can use no other leaves.
 * The first name that stands for one of them decides. A workload without such a name gets the
 * LocalQueue `default`, or else the first.
 *
 * @param names  each of a LocalQueue, or else of a leaf, with or without its path
 */
export function chooseClusterQueue(
  leaves: ReadonlyMap<string, string>,
  names: readonly (string | null | undefined)[],
): string | undefined {
  const paths = [...leaves.values()];
  for (const name of names.flatMap((each) => each?.toLowerCase() || [])) {
    const path = leaves.get(name) ?? paths.find((each) => `.${each}`.endsWith(`.${name}`));
    if (path !== undefined) return path;
  }
  return leaves.get("default") ?? paths[0];
}
