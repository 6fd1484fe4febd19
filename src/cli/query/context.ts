import { ascending } from "../../core/base/order.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Application } from "../../core/model/application/application.js";
import type { SchedulerState } from "../../core/model/state.js";
import {
  type ApplicationStatus,
  listStatuses,
  type PodSchedulingStatus,
} from "../../kubernetes/exports/application-status.js";
import type { OfflineCluster } from "../../kubernetes/exports/offline-cluster.js";
import { obstacles } from "../../query/obstacles.js";
import { renderObstacleAt } from "../../query/render-obstacle.js";

/** The scheduler state that a query runs against. */
export interface QueryContext {
  readonly state: SchedulerState;
  readonly host: HostCallbacks;
  /** Null if the state does not come from Kubernetes. */
  readonly cluster: OfflineCluster | null;
}

/** The query context of a cluster. */
export function contextOf(cluster: OfflineCluster): QueryContext {
  const { state, host } = cluster.shim;
  return { state, host, cluster };
}

/** The status of each application that has not ended. */
export function statusesOf({ state, host, cluster }: QueryContext): readonly ApplicationStatus[] {
  if (cluster !== null) return listStatuses(cluster.shim, cluster.now);
  const waiting = new Map(
    obstacles(state, host).map(({ partitionName, applicationID, allocationKey, obstacle }) => [
      nameOf(partitionName, applicationID, allocationKey),
      { kind: obstacle.kind, sentence: renderObstacleAt(obstacle, state.now) },
    ]),
  );
  return state.partitions.flatMap(({ name, applications }) =>
    [...applications.rows()]
      .sort(ascending(({ id }) => id))
      .map((app) => statusOf(app, (key) => waiting.get(nameOf(name, app.id, key)) ?? next)),
  );
}

/** Matches an application's id, the id without its namespace, or the name of one of its pods. */
export function hasName({ applicationID, pods }: ApplicationStatus, name: string): boolean {
  const isItsID = applicationID === name || applicationID.endsWith(`/${name}`);
  return isItsID || pods.some((pod) => pod.name === name);
}

type Cause = NonNullable<PodSchedulingStatus["waitsFor"]>;

const next: Cause = { kind: "gathering", sentence: "resources are being freed for it" };

function statusOf(app: Application, causeOf: (key: string) => Cause): ApplicationStatus {
  const placed = [...app.allocations.rows()].map(({ key, nodeID }): PodSchedulingStatus => {
    return { name: key, nodeName: nodeID, waitsFor: null };
  });
  const waiting = [...app.asks.rows()].map(({ key }): PodSchedulingStatus => {
    return { name: key, nodeName: null, waitsFor: causeOf(key) };
  });
  return {
    applicationID: app.id,
    queue: app.submission.queue,
    outcome: waiting.length === 0 ? "runs" : "waits",
    pods: [...waiting, ...placed].sort(ascending((pod) => pod.name)),
  };
}

function nameOf(...parts: readonly string[]): string {
  return JSON.stringify(parts);
}
