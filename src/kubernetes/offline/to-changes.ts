import type { Change } from "../cache/change.js";
import { findResource } from "../cache/resources.js";
import { findController } from "../objects/parsing/object-meta.js";
import { withDefaultRequests } from "../objects/pods/default-requests.js";
import { type PodFacts, readPod } from "../objects/pods/read-pod.js";
import { type Claim, readClaim, readStorageClass, readVolume } from "../objects/read-storage.js";
import { withPodNames } from "./device-objects.js";
import type { KubernetesObject } from "./read-objects.js";
import { findKnown } from "./workloads/workload.js";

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

/**
 * Returns the test of which volume claims are assumed to suit every node. Most exports leave out
 * storage, so an existing claim is checked only if the objects for that are there. A new claim is
 * assumed to bind, unless its class leaves the choice to the scheduler.
 *
 * @param isComplete  `existing` comes from a live cluster
 */
export function uncheckedClaims(
  existing: readonly KubernetesObject[],
  submitted: readonly KubernetesObject[],
  isComplete: boolean,
): IsUnchecked {
  const kinds = new Set(existing.map(({ kind }) => kind));
  const [oldClaims, newClaims] = [claimsIn(existing), claimsIn(submitted)];
  const all = [...existing, ...submitted];
  const volumes = all.filter(({ kind }) => kind === "PersistentVolume");
  const volumeClasses = new Set(volumes.map((volume) => readVolume(volume).storageClassName));
  const bindsAtOnce = ({ volumeName, storageClassName: name }: Claim): boolean => {
    if (volumeName !== "") return true;
    const storageClass = findKnown(all, "StorageClass", name);
    if (storageClass) return !readStorageClass(storageClass).waitsForConsumer;
    // Where the classes are known, any other name needs a volume that was created by hand.
    return !(isComplete || kinds.has("StorageClass")) || volumeClasses.has(name);
  };
  return (key) => {
    const claim = newClaims.get(key);
    if (claim) return bindsAtOnce(claim);
    if (isComplete || kinds.has("PersistentVolume")) return false;
    return !kinds.has("StorageClass") || oldClaims.get(key)?.isBound === true;
  };
}

function claimsIn(objects: readonly KubernetesObject[]): ReadonlyMap<string, Claim> {
  const claims = objects.filter(({ kind }) => kind === "PersistentVolumeClaim").map(withNamespace);
  return new Map(claims.map(readClaim).map((claim) => [claim.key, claim]));
}

function withNamespace(object: KubernetesObject): KubernetesObject {
  return object.metadata?.namespace
    ? object
    : { ...object, metadata: { ...object.metadata, namespace: "default" } };
}

/**
 * Reads a pod with `namespace/name` as its UID, and without a UID in its application's ID. Within
 * one export names are unique, and more readable.
 */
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
