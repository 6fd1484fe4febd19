import { findText } from "../objects/parsing/object-meta.js";
import type { KubernetesObject } from "./read-objects.js";

/**
 * Adds what Kubernetes would add for storage: the claims of ephemeral volumes, and the default
 * StorageClass on claims that name none.
 *
 * @param existing  the storage objects that the cluster already has
 */
export function withClaims(
  objects: readonly KubernetesObject[],
  existing: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const storageClassName = [...objects, ...existing].find(
    ({ kind, metadata }) =>
      kind === "StorageClass" &&
      findText(metadata?.annotations, "storageclass.kubernetes.io/is-default-class") === "true",
  )?.metadata?.name;
  // An exported claim comes later, and so replaces the implied one.
  return [...objects.flatMap(ephemeralClaimsOf), ...objects].map((object) =>
    object.kind === "PersistentVolumeClaim"
      ? { ...object, spec: { ...{ storageClassName }, ...object.spec } }
      : object,
  );
}

function ephemeralClaimsOf({
  kind,
  metadata = {},
  spec,
}: KubernetesObject): readonly KubernetesObject[] {
  if (kind !== "Pod" || spec?.nodeName) return [];
  const { namespace = "default", name = "", uid = "" } = metadata;
  const ownerReferences = [{ apiVersion: "v1", kind, name, uid, controller: true }];
  return (spec?.volumes ?? [])
    .filter(({ ephemeral }) => ephemeral)
    .map((volume) => ({
      kind: "PersistentVolumeClaim",
      metadata: { namespace, name: `${name}-${volume.name}`, ownerReferences },
      spec: volume.ephemeral?.volumeClaimTemplate?.spec ?? {},
    }));
}
