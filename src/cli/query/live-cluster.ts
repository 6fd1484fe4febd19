import { OfflineCluster } from "../../kubernetes/exports/offline-cluster.js";
import { readItems } from "../../kubernetes/exports/read-objects.js";
import { decodeConfig, defaultConfig } from "../../protocol/config/index.js";
import { reasonOf } from "../files.js";
import { type Io, warn } from "../io.js";
import type { LoadError } from "../load-queues.js";
import type { ClusterAccess } from "./arguments.js";
import { contextOf, type QueryContext } from "./context.js";

/** Fetches a read-only copy of a live cluster. */
export async function readLiveCluster(
  access: ClusterAccess,
  io: Io,
): Promise<{ readonly ok: true; readonly context: QueryContext } | LoadError> {
  // Imported lazily: the module is large, and queries on files do not need it.
  const { connect, fetchCluster, openConfig } = await import("../../kubernetes/index.js");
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
    const cluster = new OfflineCluster(tree, read.objects, access.schedulerName, {
      isComplete: true,
      additionalSchedulerNames: access.additionalSchedulerNames,
      sharedApplicationIDs: access.sharedApplicationIDs,
    });
    if (queues === undefined) {
      const advice = "so no quota applies; give the scheduler's namespace with --namespace";
      warn(io, [`namespace "${namespace}" has no ConfigMap with queues, ${advice}`]);
    }
    warn(io, cluster.warnings);
    return { ok: true, context: contextOf(cluster) };
  } catch (fault) {
    return { ok: false, message: `${access.kubeconfig}: ${reasonOf(fault)}` };
  }
}
