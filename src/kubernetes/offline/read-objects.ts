import { isDamaged, notUtf8 } from "../../protocol/decode-text.js";
import { readDocuments } from "../../protocol/documents.js";
import { isPlainObject } from "../../protocol/plain-object.js";
import type { ApiObject } from "../cache/resources.js";
import type { ObjectMeta } from "../objects/parsing/object-meta.js";
import { findObjectError } from "./object-schema.js";

/** An object from a manifest or an export. */
export type KubernetesObject = {
  readonly kind: string;
  readonly metadata?: ObjectMeta & { readonly generateName?: string };
} & ApiObject;

/** The objects of a file, or an error in one line. */
export type ObjectsRead =
  | { readonly ok: true; readonly objects: readonly KubernetesObject[] }
  | { readonly ok: false; readonly message: string };

/**
 * In JSON, a label or annotation for the scheduler whose value has a damaged character, such as the
 * name of a user. Kubernetes allows only ASCII in all other names that scheduling depends on.
 */
const damagedSetting = /"((?:yunikorn\.apache\.org|ganger)\/[\w.-]+)":"(?:[^"\\]|\\.)*\uFFFD/;

/** Reads manifests, or the YAML or JSON output of `kubectl get`. Never throws. */
export function readObjects(file: string): ObjectsRead {
  const read = readDocuments(file);
  if (!read.ok) return read;
  const key = isDamaged(file) && damagedSetting.exec(JSON.stringify(read.documents))?.[1];
  if (key) return { ok: false, message: `the value of ${key} ${notUtf8}` };
  return readItems(read.documents.flatMap(itemsOf));
}

/** Validates objects that are already parsed. */
export function readItems(items: readonly unknown[]): ObjectsRead {
  const objects: KubernetesObject[] = [];
  for (const item of items) {
    if (!isObject(item)) return { ok: false, message: findObjectError(item) ?? "" };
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

function isObject(value: unknown): value is KubernetesObject {
  return findObjectError(value) === undefined;
}
