import { listStatuses } from "../../../src/kubernetes/offline/application-status.js";
import { OfflineCluster } from "../../../src/kubernetes/offline/offline-cluster.js";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import type { Json } from "../bed/api.js";
import { queueFile } from "../support/objects.js";
import { three } from "../support/three-nodes.js";

/** Submits a manifest to an exported cluster. Throws if it is refused. */
export function submit(manifest: Json | readonly Json[], objects: readonly Json[] = three) {
  const decoded = decodeConfig(queueFile);
  if (!decoded.ok) throw new Error("the queue file is invalid");
  const cluster = new OfflineCluster(decoded.config, objects, "ganger");
  const submitted = cluster.submit([manifest].flat());
  if (!submitted.ok) throw new Error(submitted.message);
  const { applicationIDs: ids, warnings } = submitted;
  const statuses = listStatuses(cluster.shim, cluster.now).filter(({ applicationID }) =>
    ids.includes(applicationID),
  );
  const members = ids.flatMap((id) => [...(cluster.shim.book.applications.get(id)?.members ?? [])]);
  return {
    ids,
    queue: statuses[0]?.queue,
    nodes: statuses.flatMap(({ pods }) => pods.flatMap(({ nodeName }) => nodeName ?? [])).sort(),
    pods: members.map(({ facts }) => facts),
    warnings: warnings.join("\n"),
  };
}
