import { ascending, descending, inOrder } from "../../core/base/order.js";
import type { ApplicationEntry, MemberEntry, QuotaScope } from "../../core/index/entries.js";
import type { Flavors } from "../../core/index/flavors.js";
import { headroomAt } from "../../core/index/queues/headroom.js";
import { accountName } from "../../core/index/queues/usage.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { AccountName } from "../../core/model/queue/account-name.js";
import type { Sum } from "../../core/model/resources/amounts.js";
import { addTo, listOf } from "../../core/model/resources/amounts.js";
import type { Explanation, Holder } from "./explanation.js";
import { firstOf } from "./first-of.js";

const maxNamed = 5;

/** The quota scope of an obstacle; null if it concerns the application or the nodes. */
export function levelOf(obstacle: Obstacle | null): AccountName | null {
  if (obstacle === null) return null;
  if (obstacle.kind === "never") return levelOf(obstacle.because);
  if ("at" in obstacle) return obstacle.at;
  if (!("path" in obstacle)) return null;
  return Object.freeze({ kind: "queue", path: obstacle.path, name: null });
}

/** The queue headroom in the resource that a user or group limit blocks; otherwise null. */
export function queueHeadroom(
  app: ApplicationEntry,
  obstacle: Obstacle | null,
): Explanation["left"] {
  if (obstacle?.kind === "never") return queueHeadroom(app, obstacle.because);
  if (obstacle === null || !("resource" in obstacle) || obstacle.at.kind === "queue") return null;
  const { resource } = obstacle;
  const type = app.partition.flavors.numberOf(resource);
  const queues = app.scopes.filter(({ kind }) => kind === "queue");
  const amount = Math.min(...queues.map((scope) => headroomAt(scope, type)));
  return Object.freeze({ resource, amount: Math.max(0, amount) });
}

/**
 * The largest consumers of what an ask lacks, in the blocking quota or the cluster.
 *
 * @param consumers  the other applications with allocations
 */
export function findConsumers(
  view: View,
  { app, size }: MemberEntry,
  obstacle: Obstacle | null,
  consumers: readonly ApplicationEntry[],
): readonly Holder[] {
  if (obstacle?.kind === "never") return Object.freeze([]);
  const level = levelOf(obstacle);
  const scope = level === null ? app.partition.root : accountAt(app, level);
  const { flavors } = app.partition;
  // A quota may count every flavor, but only the nodes of its own flavor can take the ask.
  const flavor = scope === app.partition.root ? size.flavor : undefined;
  const { types, amounts } = wantedOf(flavors, size, obstacle);
  const inFlavor = (type: number): number => (flavor && flavors.findCharge(type, flavor)) || type;
  const scarce = { types: types.map(inFlavor), amounts };
  const isThere = (other: ApplicationEntry) =>
    other.scopes.includes(scope) &&
    usageAsMultiple(other, scarce) > 0 &&
    (!flavor || [...other.members.values()].some(({ node }) => node?.flavor === flavor));
  const mostFirst = inOrder<ApplicationEntry>(
    descending((other) => usageAsMultiple(other, scarce)),
    ascending(({ submission }) => submission.id),
  );
  return Object.freeze(
    firstOf(consumers, mostFirst, maxNamed, isThere).map((each) => describe(view, each)),
  );
}

/** The other applications of a partition that have allocations. */
export function otherConsumers(own: ApplicationEntry): readonly ApplicationEntry[] {
  const consumers: ApplicationEntry[] = [];
  for (const other of own.partition.applications.values()) {
    if (other.realCount + other.placeholderCount > 0 && other !== own) consumers.push(other);
  }
  return consumers;
}

/** How much an application holds of a type, placeholders included. */
export function usedBy(
  { allocated, allocatedPlaceholder }: ApplicationEntry,
  type: number,
): number {
  return (allocated[type] ?? 0) + (allocatedPlaceholder[type] ?? 0);
}

function accountAt({ scopes, partition }: ApplicationEntry, level: AccountName): QuotaScope {
  const isThere = (scope: QuotaScope) => {
    const { kind, path, name } = accountName(scope);
    return kind === level.kind && path === level.path && name === level.name;
  };
  return scopes.find(isThere) ?? partition.root;
}

function wantedOf(flavors: Flavors, size: Sum, obstacle: Obstacle | null): Sum {
  if (obstacle === null || !("resource" in obstacle)) return size;
  return { types: [flavors.numberOf(obstacle.resource)], amounts: [1] };
}

/** An application's usage as a multiple of a request, in its dominant resource. */
function usageAsMultiple(other: ApplicationEntry, { types, amounts }: Sum): number {
  let most = 0;
  types.forEach((type, i) => {
    most = Math.max(most, usedBy(other, type) / (amounts[i] ?? 1));
  });
  return most;
}

function describe(
  view: View,
  { submission, allocated, allocatedPlaceholder }: ApplicationEntry,
): Holder {
  const total = [...allocated];
  addTo(total, listOf(allocatedPlaceholder));
  return Object.freeze({
    applicationID: submission.id,
    queuePath: submission.queue,
    user: submission.user,
    resources: view.names.resourcesOf(total),
  });
}
