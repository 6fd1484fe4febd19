// An edit of the ACLs, the placement rules or a namespace applies only to new submissions. A new
// leader submits everything anew, and would take running jobs out of their quota and guarantee. So
// the history lists the leaf of every application, and the new leader forces it there once.
// An annotation would not do, because a pod that is created bound could forge it.

import { hashOf } from "../../core/base/hash.js";
import type { AddApplication } from "../../core/contract/input.js";
import { acceptedLeafTag, ownQueueTag } from "../../core/model/application/tag-names.js";
import { resolveProfile } from "../../core/model/profile/profiles.js";
import { lineageOf, parentPath, recoveryPath } from "../../core/model/queue/tree.js";
import { partitionsUnder } from "../../core/model/reconfigure.js";
import { findNamespaceQueue } from "../../query/placement.js";
import { type ClusterBook, groupKeyOf } from "../cache/cluster-book.js";
import { countNewQueues } from "../cache/created-queues.js";
import { type Application, firstOf } from "../cache/entries.js";
import type { AcceptedLeaf, KnownLeaf } from "../cache/handover.js";
import type { Submission } from "../cache/submission.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import type { SavedLeaf } from "../objects/read-history.js";
import { leadsTo } from "./place-started.js";
import { workloadOf } from "./turns.js";

/** Records the leaf in which the core has just accepted an application. */
export function recordLeaf({ partition, handover }: ClusterBook, app: Application): void {
  const submission = partition?.applications.get(app.id)?.submission;
  if (partition === undefined || submission === undefined) return;
  const { queue: path } = submission;
  const isDynamic = !partition.queues.get(path)?.settings.managed;
  const known = app.leaf;
  if (known?.path === path && known.isDynamic === isDynamic && !known.isRestored) return;
  const ownQueue = isDynamic ? findNamespaceQueue(partition, submission) : undefined;
  if (known && known.path !== path) handover.isSaveDue = true;
  app.leaf = { path, isDynamic, ownQueue };
}

/** Lists each application's leaf for the history. One in the recovery queue has none to keep. */
export function saveLeaves(book: ClusterBook): SavedLeaf[] {
  return [...book.applications.values()].flatMap((app) => {
    const { leaf } = app;
    if (!leaf || leaf.path === recoveryPath || !(leaf.isRestored || app.state === "open"))
      return [];
    const { path, ownQueue } = leaf;
    // A reload may have configured it since.
    const isDynamic = leaf.isDynamic && !book.partition?.queues.get(path)?.settings.managed;
    const requested = app.hasStarted ? undefined : findNamedQueue(book, app);
    return { id: app.id, path, isDynamic, ownQueue, workloads: listWorkloads(app), requested };
  });
}

/**
 * Gives the applications of a new leader their saved leaves, at its first call.
 *
 * @returns those that must be submitted before the reloads, which remove their queue
 */
export function restoreLeaves(book: ClusterBook): ReadonlySet<Application> {
  const { handover, partition } = book;
  const saved = handover.queues?.leaves ?? [];
  handover.queues = undefined;
  const draining = new Set<Application>();
  if (partition === undefined || saved.length === 0) return draining;
  const { choices } = resolveProfile("batch", {});
  const trees = (handover.reloads ?? []).flatMap((reload) => {
    const next = "config" in reload && partitionsUnder(reload.config, [], 0, choices);
    return next && !("code" in next) ? next.filter(({ name }) => name === partition.name) : [];
  });
  for (const { id, path, isDynamic, ownQueue, workloads, requested } of saved) {
    const app = book.applications.get(id);
    if (!app || !listWorkloads(app).some((each) => workloads.includes(each))) continue;
    // A job that has not started follows an edit of the queue that it names.
    if (requested !== undefined && requested !== findNamedQueue(book, app)) continue;
    app.leaf = { path, isDynamic, ownQueue, isRestored: true };
    const [nearest] = trees.length > 0 ? lineageOf(partition, path) : [];
    if (nearest && trees.some((it) => it.queues.get(nearest.path)?.settings.kind !== nearest.kind))
      draining.add(app);
  }
  return draining;
}

/** The leaf to which an application has yet to return, if that exists or can be created again. */
export function findRestoredLeaf(book: ClusterBook, app: Application): KnownLeaf | undefined {
  const [leaf, queues] = [app.leaf, book.partition?.queues];
  if (!leaf?.isRestored || queues === undefined) return undefined;
  const known = queues.get(leaf.path);
  if (known) return known.settings.kind === "leaf" ? leaf : undefined;
  for (let path = parentPath(leaf.path); path !== undefined; path = parentPath(path)) {
    const above = queues.get(path);
    if (above?.settings.kind === "leaf" || above?.state === "Draining") return undefined;
  }
  return leaf.isDynamic ? leaf : undefined;
}

/**
 * Returns the submission to send, forced into the leaf that the previous leader has saved. Only the
 * first is forced, because a later attempt follows the rules.
 */
export function withRestoredLeaf(
  book: ClusterBook,
  app: Application,
  { request, plan }: Pick<Submission, "plan"> & { readonly request: AddApplication },
): AddApplication {
  const leaf = findRestoredLeaf(book, app);
  if (leaf === undefined) return request;
  leaf.isRestored = false;
  // A queue that accepts no gangs may have accepted this one without its declaration.
  if (plan?.isOptional && leadsTo(book, request, leaf.path)) return request;
  if (leaf.isDynamic) countNewQueues(book, firstOf(app).namespace, leaf.path);
  return { ...request, tags: { ...request.tags, ...tagsOfLeaf(leaf) } };
}

/** The tags with which the core accepts an application in a leaf, whatever the rules say. */
export function tagsOfLeaf({ path, ownQueue }: AcceptedLeaf): Texts {
  const own = ownQueue !== undefined && { [ownQueueTag]: ownQueue };
  return { "application.create.force": "true", [acceptedLeafTag]: path, ...own };
}

/** Hashes the owners of an application's pods, which tell it from another job of its name. */
function listWorkloads({ members, expected }: Application): number[] {
  const pods = [...members, ...(expected?.values() ?? [])];
  return [...new Set(pods.map(({ facts }) => workloadOf(facts)))].map(hashOf);
}

/**
 * Returns the queue names of an application's oldest pod and its PodGroup, as written, because the
 * path that a name stands for depends on the queues.
 */
function findNamedQueue(book: ClusterBook, app: Application): string | undefined {
  if (app.members.size === 0) return undefined;
  const pod = firstOf(app);
  return [pod.queueName, pod.flatQueueName, book.podGroups.get(groupKeyOf(pod))?.queue].join();
}
