import { OfflineCluster } from "../../../src/kubernetes/offline/offline-cluster.js";
import { readItems } from "../../../src/kubernetes/offline/read-objects.js";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import type { Json } from "../bed/api.js";
import { deviceQueueFile } from "./device-cluster.js";

/** Reads objects as an export. */
export function offline(...objects: Json[]): OfflineCluster {
  const [read, decoded] = [readItems(objects), decodeConfig(deviceQueueFile)];
  if (!read.ok || !decoded.ok) throw new Error(JSON.stringify([read, decoded]));
  return new OfflineCluster(decoded.config, read.objects, "ganger");
}

/** The sorted nodes of the placed pods whose names start with `train`. */
export function nodesIn({ shim }: OfflineCluster): string {
  const own = [...shim.book.pods.values()].filter(({ facts }) => facts.name.startsWith("train"));
  const names = own.flatMap(({ inCore }) => (inCore.as === "allocation" ? inCore.nodeName : []));
  return names.sort().join(" ");
}
