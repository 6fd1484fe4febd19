import type { Json } from "../bed/api.js";
import { gpu, labelled } from "./objects.js";

const apiVersion = "kueue.x-k8s.io/v1beta2";

export function clusterQueue(name: string, gpus: number, more: Json = {}): Json {
  const flavors = [{ name: "any", resources: [{ name: gpu, nominalQuota: gpus }] }];
  const spec = { resourceGroups: [{ coveredResources: [gpu], flavors }], ...more };
  return { apiVersion, kind: "ClusterQueue", metadata: { name }, spec };
}

/** @param path  `namespace/name` */
export function localQueue(path: string, clusterQueue: string): Json {
  const [namespace, name] = path.split("/");
  return { apiVersion, kind: "LocalQueue", metadata: { namespace, name }, spec: { clusterQueue } };
}

export const inLocalQueue = (name: string): Json => labelled({ "kueue.x-k8s.io/queue-name": name });
