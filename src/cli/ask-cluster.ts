import { OfflineCluster } from "../kubernetes/exports/offline-cluster.js";
import { readItems } from "../kubernetes/exports/read-objects.js";
import { decodeConfig, defaultConfig } from "../protocol/config/index.js";
import { type Asked, askedOf } from "./asked.js";
import { reasonOf } from "./files.js";
import type { QueuesRefused } from "./load-queues.js";
import type { ClusterAccess } from "./question-arguments.js";

/** Reads a live cluster once, as something that can be asked. Changes nothing there. */
export async function askCluster(
  access: ClusterAccess,
): Promise<{ readonly ok: true; readonly asked: Asked } | QueuesRefused> {
  // Its room is large, and no question about files needs it.
  const { connect, fetchCluster, openConfig } = await import("../kubernetes/index.js");
  try {
    const { config, namespace: home } = await openConfig(access.kubeconfig);
    const api = connect(config);
    const namespace = access.namespace ?? home;
    const names = ["yunikorn-defaults", "yunikorn-configs"];
    const fetched = await fetchCluster(api, { namespace, names }).finally(() => api.close());
    const read = readItems(fetched.items);
    if (!read.ok) return read;
    const { queues } = fetched;
    const decoded = queues === undefined ? null : decodeConfig(queues);
    if (decoded?.ok === false) {
      return { ok: false, file: `${namespace}/queues.yaml`, issues: decoded.issues };
    }
    const tree = decoded?.config ?? defaultConfig();
    const cluster = new OfflineCluster(tree, read.objects, access.schedulerName);
    return { ok: true, asked: askedOf(cluster) };
  } catch (fault) {
    return { ok: false, message: `${access.kubeconfig}: ${reasonOf(fault)}` };
  }
}
