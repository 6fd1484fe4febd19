import { expect } from "vitest";
import { listStatuses } from "../../../src/kubernetes/offline/application-status.js";
import { OfflineCluster } from "../../../src/kubernetes/offline/offline-cluster.js";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "./object-cluster.js";
import { annotated, foreign, nodes, pod, queueFile, rack } from "./objects.js";

export const three = nodes("a1 b1 b2");

export const inKueue = annotated({
  "kueue.x-k8s.io/pod-group-name": "train",
  "kueue.x-k8s.io/pod-group-total-count": "4",
});

export const near = (matchLabels: Json) => ({
  spec: {
    affinity: {
      podAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { labelSelector: { matchLabels }, topologyKey: rack },
        ],
      },
    },
  },
});

export const nominee = (priority: number) =>
  pod("urgent", foreign, { spec: { priority }, status: { nominatedNodeName: "a1" } });

export const ofJob = (uid: string) => ({
  metadata: { ownerReferences: [{ kind: "Job", name: "job", uid, controller: true }] },
});

export function offline(objects: readonly Json[], job: readonly Json[] = []): string {
  const decoded = decodeConfig(queueFile);
  if (!decoded.ok) throw new Error("the queue file is invalid");
  const cluster = new OfflineCluster(decoded.config, [...three, ...objects], "ganger");
  if (job.length > 0) expect(cluster.submit(job)).toMatchObject({ ok: true });
  const all = listStatuses(cluster.shim, cluster.now).flatMap((each) => each.pods);
  return all
    .flatMap(({ name, nodeName }) => (name.startsWith("train") && nodeName) || [])
    .sort()
    .join(" ");
}

export const live = (objects: readonly Json[]) =>
  new ObjectCluster([...three, ...objects]).wait(3000);
