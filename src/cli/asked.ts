import { ascending } from "../core/base/order.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { Application } from "../core/model/application/application.js";
import type { SchedulerState } from "../core/model/state.js";
import type { OfflineCluster } from "../kubernetes/exports/offline-cluster.js";
import { listStandings, type PodStanding, type Standing } from "../kubernetes/exports/standing.js";
import { obstacles } from "../query/obstacles.js";
import { renderObstacle } from "../query/render-obstacle.js";

/** What a question is about, wherever it comes from. */
export interface Asked {
  readonly state: SchedulerState;
  readonly host: HostCallbacks;
  /** The cluster behind it; null: a host that may be anything. */
  readonly cluster: OfflineCluster | null;
}

/** A cluster as something that can be asked. */
export function askedOf(cluster: OfflineCluster): Asked {
  const { state, host } = cluster.shim;
  return { state, host, cluster };
}

/** How the applications stand that have not ended. */
export function standingsOf({ state, host, cluster }: Asked): readonly Standing[] {
  if (cluster !== null) return listStandings(cluster.shim, cluster.now);
  const waiting = new Map(
    obstacles(state, host).map(({ partitionName, applicationID, allocationKey, obstacle }) => [
      nameOf(partitionName, applicationID, allocationKey),
      { kind: obstacle.kind, sentence: renderObstacle(obstacle) },
    ]),
  );
  return state.partitions.flatMap(({ name, applications }) =>
    [...applications.rows()]
      .sort(ascending(({ id }) => id))
      .map((app) => standingOf(app, (key) => waiting.get(nameOf(name, app.id, key)) ?? next)),
  );
}

/** An application goes by its id or the end of it, and by the name of each of its pods. */
export function isCalled({ applicationID, pods }: Standing, name: string): boolean {
  const isItsID = applicationID === name || applicationID.endsWith(`/${name}`);
  return isItsID || pods.some((pod) => pod.name === name);
}

type Cause = NonNullable<PodStanding["waitsFor"]>;

const next: Cause = { kind: "gathering", sentence: "resources are being freed for it" };

function standingOf(app: Application, causeOf: (key: string) => Cause): Standing {
  const placed = [...app.allocations.rows()].map(({ key, nodeID }): PodStanding => {
    return { name: key, nodeName: nodeID, waitsFor: null };
  });
  const waiting = [...app.asks.rows()].map(({ key }): PodStanding => {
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
