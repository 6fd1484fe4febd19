import { ascending, inOrder } from "../../core/base/order.js";
import { type Application, findFirst } from "../../kubernetes/cache/entries.js";
import type { OfflineCluster } from "../../kubernetes/offline/offline-cluster.js";
import {
  findImplication,
  impliedNotesOf,
} from "../../kubernetes/reconcile/reports/implied-notes.js";
import { pendingReasons } from "../../kubernetes/reconcile/reports/waiting-pods.js";
import { quote } from "../../query/render-amount.js";

/** A workload that would be a gang under ganger, although it declares none. */
export interface NewGang {
  readonly applicationID: string;
  readonly reason: string;
  /** Set if it could never start: what its owner can do. */
  readonly remedy?: string;
}

/**
 * Lists the workloads that a migration or upgrade turns into gangs, and first those that would never start.
 * The running ones are submitted again for that, so the cluster cannot be used afterwards.
 */
export function listNewGangs(cluster: OfflineCluster): readonly NewGang[] {
  const { shim, now } = cluster;
  // A scheduler that has bound an implied gang already follows the rule.
  const following = new Set(
    cluster.pods.flatMap((pod) =>
      pod.boundMinimum && pod.podGroup === null ? pod.schedulerName : [],
    ),
  );
  const listCandidates = (): Application[] =>
    [...shim.book.applications.values()].filter((app) =>
      findFirst(
        app,
        ({ coupling, schedulerName }) =>
          Boolean(coupling?.evidence) && !following.has(schedulerName),
      ),
    );
  if (listCandidates().length === 0) return [];
  cluster.resubmit(listCandidates().filter(({ hasStarted }) => hasStarted));
  const stuck = new Set(
    pendingReasons(shim, now).flatMap(({ uid, kind }) => (kind === "never" ? uid : [])),
  );
  const gangs = listCandidates().flatMap((app): NewGang | [] => {
    const implied = findImplication(shim.book, app);
    if (implied === undefined) return [];
    const isStuck = findFirst(app, ({ uid }) => stuck.has(uid));
    return {
      applicationID: app.id,
      reason: implied.note,
      ...(isStuck && { remedy: implied.remedy }),
    };
  });
  return gangs.sort(
    inOrder(
      ascending(({ remedy }) => Number(!remedy)),
      ascending(({ applicationID }) => applicationID),
    ),
  );
}

export function renderNewGangs(gangs: readonly NewGang[]): readonly string[] {
  if (gangs.length === 0) return [];
  const lines = gangs.map(({ applicationID, reason, remedy }) =>
    remedy
      ? `  ${quote(applicationID)} would never start: ${reason}; ${remedy}.`
      : `  ${quote(applicationID)}: ${reason}.`,
  );
  return ["These workloads declare no gang, but would be gangs under ganger:", ...lines, ""];
}

/** The sentence that tells why a pending application is a gang, with a leading space; or else empty. */
export function renderImpliedNote(
  cluster: OfflineCluster | null,
  applicationID: string,
  kind: string | undefined,
): string {
  const app = cluster?.shim.book.applications.get(applicationID);
  const text = cluster && app ? impliedNotesOf(cluster.shim.book, app)(kind).join("; ") : "";
  return text && ` ${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
