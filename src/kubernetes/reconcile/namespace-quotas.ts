import type { Request } from "../../core/contract/input.js";
import { warnOfMisnamedQuotas } from "../../core/model/idle-settings.js";
import type { QueueSettings } from "../../core/model/queue/queue.js";
import { parseTagResources } from "../../core/model/queue/tag-resources.js";
import { lineageOf, recoveryPath } from "../../core/model/queue/tree.js";
import { guaranteeOf, maximumOf, type Quota } from "../../core/model/resources/quota.js";
import { typesOf } from "../../core/model/resources/resources.js";
import { isDeeplyEqual } from "../../core/model/resources/sparse/equality.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import { type Application, firstOf } from "../cache/entries.js";
import { grantedTagsOf } from "../cache/trust.js";
import { fieldKeys } from "../objects/parsing/field-keys.js";
import { tagsOfLeaf } from "./accepted-leaves.js";

/**
 * Applies the changed annotations of a namespace to the dynamic queues that it uses. The core reads
 * quota tags only at a submission, so each queue gets an empty application that is removed at once.
 */
export function resizeQueues(book: ClusterBook, namespace: string): readonly Request[] {
  const { partition } = book;
  if (partition === undefined) return [];
  // No pod's application can have this ID, because no namespace can have this name.
  const applicationID = `(quota)/${namespace}`;
  const requests = new Map<string, readonly Request[]>();
  for (const { submission } of partition.applications.rows()) {
    const { id, queue, user, groups } = submission;
    const { namespace: its } = submission.tags;
    if (its !== namespace || requests.has(queue) || !findDynamicLeaf(book, id)) continue;
    const leaf = book.applications.get(id)?.leaf;
    if (leaf === undefined) continue;
    // The rules may no longer lead there.
    const tags = { ...grantedTagsOf(book, { namespace }), ...tagsOfLeaf(leaf) };
    requests.set(queue, [
      { kind: "addApplication", applicationID, queueName: queue, ugi: { user, groups }, tags },
      { kind: "removeApplication", applicationID },
    ]);
  }
  return [...requests.values()].flat();
}

/** Warnings of the annotations that the dynamic queue of an accepted application did not take. */
export function findIgnoredQuotas(book: ClusterBook, app: Application): readonly string[] {
  const leaf = findDynamicLeaf(book, app.id);
  if (leaf === undefined || book.partition === undefined) return [];
  const tags = book.namespaces.get(firstOf(app).namespace)?.tags ?? {};
  const differs = (wanted: Quota | null, actual: Quota | null): boolean =>
    wanted !== null && !isDeeplyEqual(wanted.max, actual?.max ?? null);
  const ignored = (key: string, why: string): string =>
    `The annotation ${key} of the namespace is ignored: queue ${leaf.path} ${why}.`;
  const shared = "is also used by another namespace";
  const quota = tags["namespace.resourcequota"];
  const guarantee = tags["namespace.resourceguaranteed"];
  const count = Number(tags["namespace.resourcemaxapps"] ?? 0);
  const isAnnotated = quota ?? guarantee;
  const misnamed = isAnnotated ? warnOfMisnamedQuotas(leaf, typesOf(book.partition.total)) : [];
  return [
    ...[...new Set(misnamed)].map((text) => `${text} and in the namespace's annotations.`),
    differs(maximumOf(parseTagResources(quota)), leaf.max) && ignored(fieldKeys.quota, shared),
    count > 0 && count !== leaf.maxApplications && ignored(fieldKeys.maxApplications, shared),
    lineageOf(book.partition, leaf.path).every(({ guaranteed }) =>
      differs(guaranteeOf(parseTagResources(guarantee)), guaranteed),
    ) && ignored(fieldKeys.guaranteed, "is not the namespace's own"),
  ].filter((warning) => warning !== false);
}

function findDynamicLeaf({ partition }: ClusterBook, id: string): QueueSettings | undefined {
  const path = partition?.applications.get(id)?.submission.queue ?? "";
  const settings = partition?.queues.get(path)?.settings;
  return settings?.managed || path === recoveryPath ? undefined : settings;
}
