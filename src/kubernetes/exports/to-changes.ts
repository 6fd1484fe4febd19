import type { Change } from "../cache/change.js";
import { findResource } from "../cache/resources.js";
import { findController, findText } from "../objects/parsing/object-meta.js";
import { type PodFacts, readPod } from "../objects/pods/read-pod.js";
import { withPodNames } from "./device-objects.js";
import type { KubernetesObject } from "./read-objects.js";
import { withDefaultRequests } from "./workloads/admission.js";

/** Whether the claim with the key `namespace/name` is assumed to be usable from every node. */
export type IsUnchecked = (key: string) => boolean;

/** The changes that add objects to a shim. Kinds that ganger does not read are skipped. */
export function toChanges(
  objects: readonly KubernetesObject[],
  isUnchecked: IsUnchecked,
): readonly Change[] {
  return objects.map(withNamespace).flatMap((object): Change | readonly Change[] => {
    if (object.kind === "Pod") return { kind: "pod", pod: readByName(object, isUnchecked) };
    const resource = findResource(object);
    return resource ? withPodNames(resource.changed(object, resource.keyOf(object)), object) : [];
  });
}

/** Most exports leave out storage. A claim is checked only if the objects for that are there. */
export function uncheckedClaims(objects: readonly KubernetesObject[]): IsUnchecked {
  const kinds = new Set(objects.map(({ kind }) => kind));
  const claims = new Map(
    objects
      .filter(({ kind }) => kind === "PersistentVolumeClaim")
      .map(({ metadata }) => [
        `${metadata?.namespace ?? "default"}/${metadata?.name}`,
        metadata?.annotations,
      ]),
  );
  return (key) => {
    if (kinds.has("PersistentVolume")) return false;
    return (
      !kinds.has("StorageClass") ||
      findText(claims.get(key), "pv.kubernetes.io/bind-completed") !== null
    );
  };
}

function withNamespace(object: KubernetesObject): KubernetesObject {
  return object.metadata?.namespace
    ? object
    : { ...object, metadata: { ...object.metadata, namespace: "default" } };
}

/** Within one export names are unique, and more readable than UIDs, so they replace them. */
function readByName(pod: KubernetesObject, isUnchecked: IsUnchecked): PodFacts {
  const { metadata = {} } = pod;
  // A pod that was written by hand has not been through the defaulting of an API server.
  const defaulted = metadata.resourceVersion ? pod : withDefaultRequests(pod);
  const facts = readPod(defaulted, (claim) => isUnchecked(`${metadata.namespace}/${claim}`));
  const { namespace, name, applicationID: id } = facts;
  const ending = `/${findController(metadata)?.uid ?? metadata.uid ?? ""}`;
  const applicationID = id.endsWith(ending) ? id.slice(0, -ending.length) : id;
  return { ...facts, uid: `${namespace}/${name}`, applicationID };
}
