import {
  type Resources,
  type ResourceType,
  typesOf,
} from "../../core/model/resources/resources.js";
import type { ClusterBook } from "./cluster-book.js";

// The core caps the resource types of a partition, and a pod can invent any number. So each
// namespace gets a small share of the cap for types that no node has had. A type keeps its place in
// that share until a node has it or the leader changes: only its own namespace loses by that.

const maxUnknownTypes = 32;

/** Counts a request's unknown types for its namespace, and returns those beyond the limit. */
function admitTypes(
  book: ClusterBook,
  namespace: string,
  resources: Resources,
): readonly ResourceType[] {
  const { nodeTypes, unknownTypes, devices } = book;
  const isKnown = (type: ResourceType): boolean =>
    nodeTypes.has(type) || Boolean(devices.inventory.classes.findServing(type));
  const excess: ResourceType[] = [];
  for (const type of typesOf(resources)) {
    if (isKnown(type) || unknownTypes.get(namespace).has(type)) continue;
    for (const each of unknownTypes.get(namespace))
      if (isKnown(each)) unknownTypes.delete(namespace, each);
    if (unknownTypes.get(namespace).size < maxUnknownTypes) unknownTypes.add(namespace, type);
    else excess.push(type);
  }
  return excess;
}

/** Why pending work may not request these resources yet. It is retried when a node gains a type. */
export function refuseTypes(
  book: ClusterBook,
  namespace: string,
  resources: Resources,
): string | null {
  const [type] = admitTypes(book, namespace, resources);
  if (type === undefined) return null;
  book.hasRejectedTypes = true;
  return (
    `TOO_MANY_RESOURCE_TYPES: no node has ${type}, and a namespace may request at most ` +
    `${maxUnknownTypes} such types`
  );
}

/**
 * Returns what a bound pod is charged: its resources without the unknown types beyond its
 * namespace's limit. That is safe, because a type that no node has takes nothing from another pod.
 */
export function withAdmittedTypes(
  book: ClusterBook,
  namespace: string,
  resources: Resources,
): Resources {
  const excess = new Set(admitTypes(book, namespace, resources));
  if (excess.size === 0) return resources;
  return Object.fromEntries(Object.entries(resources).filter(([type]) => !excess.has(type)));
}
