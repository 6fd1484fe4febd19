import { readDocuments } from "../../protocol/documents.js";
import { isPlainObject } from "../../protocol/plain-object.js";
import type { ObjectMeta } from "../mapping/object-meta.js";
import { InvalidObject } from "../mapping/parse-object.js";
import { type ApiObject, findResource } from "../mapping/resources.js";
import { either, fieldsOf, maybe, number, recordOf, type Shape, text } from "../mapping/shape.js";

/** An object from a manifest or an export. */
export type KubernetesObject = {
  readonly kind: string;
  readonly metadata?: ObjectMeta & { readonly generateName?: string };
} & ApiObject;

/** The objects of a file, or what is wrong with it, in one line. */
export type ObjectsRead =
  | { readonly ok: true; readonly objects: readonly KubernetesObject[] }
  | { readonly ok: false; readonly message: string };

/** Reads manifests, or what `kubectl get ... -o yaml` or `-o json` has written. Never throws. */
export function readObjects(file: string): ObjectsRead {
  const read = readDocuments(file);
  return read.ok ? readItems(read.documents.flatMap(itemsOf)) : read;
}

/** Validates objects that are already parsed. */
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

/** A field that is read, its type, and that type in words. */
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
  value.every(
    fieldsOf<{ readonly resources: unknown; readonly ports: unknown }>({
      resources: demand,
      ports: (ports): ports is unknown => ports == null || records(ports),
    }),
  );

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

/** The first invalid field of an object. Of unknown kinds only the metadata is checked. */
function findFault(item: unknown): string | undefined {
  if (!isPlainObject(item) || typeof item["kind"] !== "string") {
    return "expected objects of Kubernetes, each with its kind";
  }
  const { kind, metadata: meta = {} } = item;
  const subject = isPlainObject(meta) && "name" in meta ? `${kind} ${meta["name"]}` : kind;
  const isRead = kind === "Pod" || kind === "Node";
  for (const [part, field, shape, words] of isRead ? [...metadata, ...spec] : metadata) {
    const { [part]: fields = {} } = item;
    if (!isPlainObject(fields)) return `${subject}: ${part} must have fields`;
    if (!maybe(shape)(fields[field])) return `${subject}: ${part}.${field} must be ${words}`;
  }
  try {
    if (!isRead) findResource(item)?.changed(item, "");
    return undefined;
  } catch (error) {
    if (error instanceof InvalidObject) return `${subject}: ${error.message}`;
    throw error;
  }
}

const isObject: Shape<KubernetesObject> = (value): value is KubernetesObject =>
  findFault(value) === undefined;
