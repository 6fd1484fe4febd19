import { fieldKeys } from "../parsing/field-keys.js";
import { findAnywhere, findText, type ObjectMeta } from "../parsing/object-meta.js";

const uniqueSuffix = "-uniqueautogen";

/** Prefixes an ID with its namespace, except that a plain ID in `default` stays as it is. */
export function scopeToNamespace(id: string, namespace: string): string {
  const isScoped = id.startsWith(`${namespace}/`) || (namespace === "default" && !id.includes("/"));
  return isScoped ? id : `${namespace}/${id}`;
}

/** The application of a pod outside any PodGroup: as labelled, else its controller, else itself. */
export function applicationIDOf(pod: ObjectMeta): string {
  const given = findGivenID(pod);
  if (given === null) return ownID(pod);
  return given.endsWith(uniqueSuffix)
    ? `${given.slice(0, -uniqueSuffix.length)}-${pod.uid}`
    : given;
}

/** The application ID that the labels or annotations of a pod give. */
export function findGivenID(pod: ObjectMeta): string | null {
  return (
    findAnywhere(pod, fieldKeys.application) ??
    findText(pod.labels, fieldKeys.olderApplication) ??
    findText(pod.labels, fieldKeys.sparkApplication)
  );
}

function ownID({ namespace, name, uid, ownerReferences = [] }: ObjectMeta): string {
  const self = { kind: "Pod", name, uid };
  const owner = ownerReferences.find(({ controller }) => controller === true) ?? self;
  // The UID distinguishes a recreated Job from its predecessor.
  return [namespace, owner.kind, owner.name, owner.uid].join("/");
}
