import type { Millis } from "../../../core/base/time.js";
import { amountOf, type Resources, resourcesOf } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import { maxMembers } from "../../objects/declarations/gang.js";
import { fieldKeys } from "../../objects/parsing/field-keys.js";
import type { Wait } from "./wait.js";

// A member without a pod costs memory, an ask and perhaps a placeholder pod, and one small pod can
// declare 100,000. So the gangs of a namespace share a limit, which grows with the cluster.

/** The limit in a small or empty cluster, whose autoscaler may add nodes for placeholder pods. */
const minLimit = 2000;

/**
 * How often a limit is checked again. Other gangs may have started by then, or nodes have joined.
 */
const retryMs = 30_000;

/** Counts a gang against the limit of its namespace, or says why its absent members exceed it. */
export function admitAbsentMembers(
  book: ClusterBook,
  app: Application,
  namespace: string,
  count: number,
): Wait | undefined {
  if (count === 0) return undefined;
  let used = 0;
  for (const other of book.gangsWithAbsentMembers.get(namespace)) {
    const { placeholders, plan } = other.submission ?? {};
    const listed = (placeholders?.size ?? 0) + (other.expected?.size ?? 0);
    const own = Math.max(listed, countAssumed(other, plan?.declaration.minResources));
    if (own === 0) book.gangsWithAbsentMembers.delete(namespace, other);
    else if (other !== app) used += own;
  }
  const limit = absentLimitOf(book, namespace, used + count);
  if (used + count <= limit) return void book.gangsWithAbsentMembers.add(namespace, app);
  const reason =
    `its gang lacks ${count} pods, but a namespace may have at most ${limit} placeholders ` +
    `in this cluster, and ${used} are in use; its annotation ${fieldKeys.maxPlaceholders} ` +
    "sets another limit";
  return { reason, until: nextRetryAt(book) };
}

/** When to check a limit again. The time is the same for all, so that they share a round. */
export function nextRetryAt({ now }: ClusterBook): Millis {
  return (Math.floor(now / retryMs) + 1) * retryMs;
}

/** The members without pods that `minResources` implies, each of which the core plans by itself. */
export function countAssumed({ members }: Application, minResources: Resources = {}): number {
  return Math.max(0, amountOf(minResources, "pods") - members.size);
}

/**
 * The limit of a namespace: as annotated, or else as many members as the nodes could run.
 *
 * @param wanted  if the smallest default allows so many, the nodes are not counted
 */
export function absentLimitOf(book: ClusterBook, namespace: string, wanted = maxMembers): number {
  const stated = book.namespaces.get(namespace)?.maxPlaceholders;
  if (stated !== undefined || wanted <= minLimit) return stated ?? minLimit;
  let pods = 0;
  for (const { facts } of book.nodes.values())
    if (facts) pods += amountOf(facts.allocatable, "pods");
  return Math.min(maxMembers, Math.max(minLimit, pods));
}

/** The size of each of `count` equal pods that request `total` together, rounded up. */
export function shareOf(total: Resources, count: number): Resources {
  const each = Object.entries(total).map(
    ([type, amount]) => [type, Math.ceil(amount / count)] as const,
  );
  return resourcesOf(new Map([...each, ["pods", 1]]));
}
