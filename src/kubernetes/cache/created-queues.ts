import type { Identity } from "../../core/contract/request-fields.js";
import { findTag } from "../../core/model/application/tags.js";
import { parentPath } from "../../core/model/queue/tree.js";
import { findLeaf } from "../../query/placement.js";
import type { ClusterBook } from "./cluster-book.js";

// The core caps the dynamic queues of a partition, and a pod can name any new queue or user. So a
// namespace may create only a share of them. The share is large, because the rule `user` can
// rightly give one namespace a queue for each of many users.

const maxCreatedQueues = 2500;

/** Counts the queues that a submission would create, or says why its namespace may not. */
export function refuseNewQueues(book: ClusterBook, identity: Identity): string | undefined {
  const { partition } = book;
  if (partition === undefined) return undefined;
  const leaf = findLeaf(partition, identity);
  if (leaf === undefined || partition.queues.get(leaf)) return undefined;
  return countNewQueues(book, findTag(identity.tags ?? {}, "namespace") ?? "", leaf);
}

/**
 * Counts the missing queues on the path to a leaf for a namespace, or says why it may not create
 * them.
 */
export function countNewQueues(
  { partition, createdQueues, now }: ClusterBook,
  namespace: string,
  leaf: string,
): string | undefined {
  if (partition === undefined) return undefined;
  const { paths, countedAt } = createdQueues.get(namespace) ?? { paths: new Set<string>() };
  // The core has not yet seen the queues that were counted in this round.
  if (countedAt !== now)
    for (const path of paths) if (!partition.queues.get(path)) paths.delete(path);
  createdQueues.set(namespace, { paths, countedAt: now });
  const fresh: string[] = [];
  for (
    let path: string | undefined = leaf;
    path && !partition.queues.get(path);
    path = parentPath(path)
  )
    if (!paths.has(path)) fresh.push(path);
  if (paths.size + fresh.length > maxCreatedQueues)
    return `TOO_MANY_QUEUES: a namespace may create at most ${maxCreatedQueues} dynamic queues`;
  for (const path of fresh) paths.add(path);
  return undefined;
}
