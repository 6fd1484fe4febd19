import { type ClusterBook, groupKeyOf, markStale } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { isRunning } from "../../cache/pod-state.js";
import { updatePod, withGroupOf } from "../update-pod.js";
import { groupIDOf, markTreeDirty } from "./find-unit.js";
import { findTree } from "./group-tree.js";
import { planUnits, type Unit, type Units } from "./units.js";

/** How long after a change of free capacity a pending gang reconsiders its choice of children. */
const reconsiderMs = 5000;

/** Plans the units of the changed trees again, and moves the pods whose application has changed. */
export function regroup(book: ClusterBook): void {
  const { dirty, timers } = book;
  for (const pod of dirty.pods) {
    if (pod.facts.podGroup !== null && !isStillRunning(book, pod))
      markTreeDirty(book, groupKeyOf(pod.facts));
  }
  for (const [key, ids] of dirty.nodes.size > 0 ? book.openChoices.entries() : []) {
    for (const id of dirty.trees.has(key) ? [] : ids) {
      const app = book.applications.get(id);
      const dueAt = book.now + reconsiderMs;
      if (app && [...timers.get(app)].every((at) => at > dueAt)) timers.add(app, dueAt);
    }
  }
  const keys = [...dirty.trees];
  dirty.trees.clear();
  for (const key of keys) regroupTree(book, key);
}

/** Most updates of a pod only report the status of its containers. */
function isStillRunning(book: ClusterBook, pod: Pod): boolean {
  const { held, sent, facts } = pod;
  return (
    held.as === "allocation" &&
    sent.nodeName !== null &&
    isRunning(book, pod) &&
    groupIDOf(sent) === groupIDOf(facts) &&
    sent.gangDefaults?.disruption === facts.gangDefaults?.disruption
  );
}

function regroupTree(book: ClusterBook, treeKey: string): void {
  const previous: Units = book.units.get(treeKey) ?? new Map();
  const root = findTree(book, treeKey);
  const units: Units = root ? planUnits(book, root, previous) : new Map();
  if (root) book.units.set(treeKey, units);
  else book.units.delete(treeKey);
  // The first plan allows for a start that the previous leader left unfinished.
  if (root && previous.size === 0) book.dirty.trees.add(treeKey);
  book.openChoices.deleteAll(treeKey);
  for (const { unit } of units.values()) {
    if (unit.hasAlternatives) book.openChoices.add(treeKey, unit.applicationID);
    if (unit.isTentative) book.dirty.trees.add(treeKey);
  }
  const changes = new Map<Unit | undefined, boolean>();
  for (const pod of podsBelow(book, treeKey)) {
    // A victim stays in its application, whatever becomes of its unit.
    if (pod.releaseType !== null) continue;
    const id = groupIDOf(pod.facts);
    const [before, after] = [previous.get(id), units.get(id)];
    // Only asks: a rejected application would be resubmitted for each tentative domain, endlessly.
    if (pod.held.as === "ask" && before?.domain.key !== after?.domain.key) markStale(book, [pod]);
    if (withGroupOf(book, pod.facts) !== pod.facts) updatePod(book, pod.facts);
    else {
      const old = previous.get(pod.facts.applicationID)?.unit;
      if (!changes.has(after?.unit)) changes.set(after?.unit, textOf(old) !== textOf(after?.unit));
      if (!changes.get(after?.unit)) continue;
    }
    const current = book.pods.get(pod.facts.uid);
    if (!current?.application) continue;
    current.application.isStale = true;
    book.dirty.applications.add(current.application);
    markStale(book, [current]);
  }
}

/** What a submission depends on. A started application keeps its queue, whatever its owner. */
function textOf(unit: Unit | undefined): string {
  return JSON.stringify([
    unit?.applicationID,
    unit?.gang,
    unit?.blocker,
    unit?.sharesSlot,
    unit?.warnings,
  ]);
}

/** Includes the pods of groups whose parent is missing or in a cycle. */
function podsBelow({ childGroups, podsByGroup }: ClusterBook, treeKey: string): readonly Pod[] {
  const keys = new Set([treeKey]);
  for (const key of keys) for (const child of childGroups.get(key)) keys.add(child);
  return [...keys].flatMap((key) => [...podsByGroup.get(key)]);
}
