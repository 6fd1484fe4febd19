import { readDocuments } from "../../protocol/documents.js";
import { isPlainObject } from "../../protocol/plain-object.js";
import type { PersistentVolumeObject } from "../mapping/free-claim.js";
import type { ObjectMeta } from "../mapping/object-meta.js";
import type { PodObject } from "../mapping/pod-object.js";
import type { NodeObject } from "../mapping/read-node.js";
import type { PodGroupObject } from "../mapping/read-pod-group.js";
import { either, fieldsOf, maybe, number, recordOf, type Shape, text } from "../mapping/shape.js";

/** An object of Kubernetes as a file holds it. Which fields mean something, its kind says. */
export type KubernetesObject = {
  readonly kind: string;
  readonly metadata?: ObjectMeta & { readonly generateName?: string };
  /** Of a PriorityClass. */
  readonly value?: number;
} & PodObject &
  NodeObject &
  PersistentVolumeObject &
  PodGroupObject;

/** The objects of a file, or what is wrong with it, in one line. */
export type ObjectsRead =
  | { readonly ok: true; readonly objects: readonly KubernetesObject[] }
  | { readonly ok: false; readonly message: string };

/** Reads manifests, or what `kubectl get ... -o yaml` or `-o json` has written. Never throws. */
export function readObjects(file: string): ObjectsRead {
  const read = readDocuments(file);
  return read.ok ? readItems(read.documents.flatMap(itemsOf)) : read;
}

/** The same of plain data. */
export function readItems(items: readonly unknown[]): ObjectsRead {
  const objects: KubernetesObject[] = [];
  for (const item of items) {
    if (!isObject(item)) return { ok: false, message: findFault(item) ?? "" };
    objects.push(item);
  }
  return { ok: true, objects };
}

/** The items of a List, or else the document itself. */
export function itemsOf(document: unknown): readonly unknown[] {
  if (document === null) return [];
  if (!isPlainObject(document)) return [document];
  const { kind, items, apiVersion } = document;
  if (typeof kind !== "string" || !kind.endsWith("List") || !Array.isArray(items)) {
    return [document];
  }
  const implied = {
    kind: kind.slice(0, -"List".length),
    ...(kind !== "List" && apiVersion ? { apiVersion } : {}),
  };
  return items.map((item: unknown) => (isPlainObject(item) ? { ...implied, ...item } : item));
}

/** A field that is read, of which kinds, and what the API server wants there. */
type Rule = readonly [
  part: "metadata" | "spec",
  field: string,
  shape: Shape<unknown>,
  words: string,
];

const records: Shape<unknown> = (value): value is unknown =>
  Array.isArray(value) && value.every(isPlainObject);
const amounts = maybe(recordOf(either(text, number)));
const demand = maybe(
  fieldsOf<{ readonly requests: unknown; readonly limits: unknown }>({
    requests: amounts,
    limits: amounts,
  }),
);
const containers: Shape<unknown> = (value): value is unknown =>
  Array.isArray(value) &&
  value.every(fieldsOf<{ readonly resources: unknown }>({ resources: demand }));

const textsByName = "texts by name (true and 5 need quotes)";
const metadata: readonly Rule[] = [
  ["metadata", "name", text, "a text"],
  ["metadata", "namespace", text, "a text"],
  ["metadata", "labels", recordOf(text), textsByName],
  ["metadata", "annotations", recordOf(text), textsByName],
  ["metadata", "ownerReferences", records, "a list"],
];
const lists = ["volumes", "tolerations", "taints", "schedulingGates", "topologySpreadConstraints"];
const spec: readonly Rule[] = [
  ["spec", "containers", containers, "a list of containers, with amounts such as 500m or 1Gi"],
  ["spec", "initContainers", containers, "a list of containers, with amounts such as 500m or 1Gi"],
  ["spec", "nodeSelector", recordOf(text), textsByName],
  ...lists.map((field): Rule => ["spec", field, records, "a list"]),
];

/** What is wrong with an object that is read; others may look as they like below their metadata. */
function findFault(item: unknown): string | undefined {
  if (!isPlainObject(item) || typeof item["kind"] !== "string") {
    return "expected objects of Kubernetes, each with its kind";
  }
  const { kind, metadata: meta = {} } = item;
  const who = isPlainObject(meta) && "name" in meta ? `${kind} ${meta["name"]}` : kind;
  const isRead = kind === "Pod" || kind === "Node";
  for (const [part, field, shape, words] of isRead ? [...metadata, ...spec] : metadata) {
    const { [part]: fields = {} } = item;
    if (!isPlainObject(fields)) return `${who}: ${part} must have fields`;
    if (!maybe(shape)(fields[field])) return `${who}: ${part}.${field} must be ${words}`;
  }
  return undefined;
}

const isObject: Shape<KubernetesObject> = (value): value is KubernetesObject =>
  findFault(value) === undefined;
