import type { Change } from "../mapping/apply-change.js";
import { freeClaimOf } from "../mapping/free-claim.js";
import { readNamespace } from "../mapping/read-namespace.js";
import { readNode } from "../mapping/read-node.js";
import { type PodFacts, readPod } from "../mapping/read-pod.js";
import { readPodGroup } from "../mapping/read-pod-group.js";
import { readPriorityClass } from "../mapping/read-priority-class.js";
import type { KubernetesObject } from "./read-objects.js";

/** What a shim has to hear of the objects of a cluster; of those that it does not know, nothing. */
export function toChanges(objects: readonly KubernetesObject[]): readonly Change[] {
  const volumes = objects.filter(({ kind }) => kind === "PersistentVolume");
  const freeClaims = new Set(volumes.map(freeClaimOf));
  // Few people export volumes, and few of their pods are tied to a place by one.
  const isFree = (claim: string) => volumes.length === 0 || freeClaims.has(claim);
  return objects.flatMap((object) => changeOf(object, isFree) ?? []);
}

function changeOf(
  object: KubernetesObject,
  isFree: (claim: string) => boolean,
): Change | undefined {
  switch (object.kind) {
    case "Node":
      return { kind: "node", node: readNode(object) };
    case "Namespace":
      return { kind: "namespace", namespace: readNamespace(object) };
    case "PriorityClass":
      return { kind: "priorityClass", priorityClass: readPriorityClass(object) };
    case "PodGroup":
      return { kind: "podGroup", podGroup: readPodGroup(object) };
    case "Pod":
      return { kind: "pod", pod: readPlainly(object, isFree) };
    default:
      return undefined;
  }
}

/** At one instant names are unique, and people know them: they stand for the UIDs. */
function readPlainly(pod: KubernetesObject, isFree: (claim: string) => boolean): PodFacts {
  const { ownerReferences = [], uid = "" } = pod.metadata ?? {};
  const facts = readPod(pod, (claim) => isFree(`${pod.metadata?.namespace}/${claim}`));
  const { namespace, name, applicationID: id } = facts;
  const ending = `/${ownerReferences.find(({ controller }) => controller === true)?.uid ?? uid}`;
  const applicationID = id.endsWith(ending) ? id.slice(0, -ending.length) : id;
  return { ...facts, uid: `${namespace}/${name}`, applicationID };
}
