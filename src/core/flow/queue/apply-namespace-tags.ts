import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import { type Bounds, changeBounds } from "../../ledger/queues.js";
import type { View } from "../../ledger/view.js";
import { boundOf } from "../../model/queue/dynamic-queue.js";
import { parseTagResources } from "../../model/queue/tag-resources.js";
import { recoveryPath } from "../../model/queue/tree.js";
import { isDeeplyEqual } from "../../model/resources/sparse/equality.js";
import type { Refusal } from "../messages/refusal.js";
import { refuseTypes } from "./caps.js";

/**
 * Sets a dynamic leaf's quotas from an application's tags. One valid tag sets both quotas, clearing
 * the other. Invalid tags are ignored. Source: Q-102.
 *
 * @param findTag  looks up a tag, ignoring case
 * @returns a rejection, or undefined
 */
export function applyNamespaceTags(
  view: View,
  partition: PartitionEntry,
  leaf: QueueEntry,
  findTag: (name: string) => string | undefined,
): Refusal | undefined {
  if (leaf.settings.managed || leaf.path === recoveryPath) return undefined;
  const boundIn = (name: string) => {
    const text = findTag(name);
    return text === undefined ? null : boundOf(parseTagResources(text) ?? null);
  };
  const max = boundIn("namespace.resourcequota");
  const guaranteed = boundIn("namespace.resourceguaranteed");
  const maxApplications = countIn(findTag("namespace.resourcemaxapps") ?? "");
  const known = leaf.settings;
  const given = max !== null || guaranteed !== null;
  const bounds: Bounds = {
    max: given ? max : known.max,
    guaranteed: given ? guaranteed : known.guaranteed,
    maxApplications: maxApplications > 0 ? maxApplications : known.maxApplications,
  };
  // Most applications of a namespace repeat the same tags.
  if (isSameBounds(bounds, known)) return undefined;
  const named = Object.keys({ ...bounds.max?.max, ...bounds.guaranteed?.max });
  const refused = refuseTypes(view, partition, named);
  if (refused === undefined) changeBounds(view.names, partition, leaf, bounds);
  return refused;
}

function isSameBounds(a: Bounds, b: Bounds): boolean {
  return (
    a.maxApplications === b.maxApplications &&
    isDeeplyEqual(a.max?.max ?? null, b.max?.max ?? null) &&
    isDeeplyEqual(a.guaranteed?.max ?? null, b.guaranteed?.max ?? null)
  );
}

/** Parses an int64; 0 if it is invalid. */
function countIn(text: string): number {
  const count = /^[0-9]+$/.test(text) ? Number(text) : 0;
  return count < 2 ** 64 ? count : 0;
}
