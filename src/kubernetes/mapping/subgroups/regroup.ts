import { type ClusterBook, markStale, type Pod } from "../cluster-book.js";
import { groupKey } from "../declarations/pod-group-spec.js";
import { updatePod, withGroupOf } from "../update-pod.js";
import { groupIDOf } from "./find-unit.js";
import { compositeTreesOf, type GroupNode, subgroupTreeOf } from "./group-tree.js";
import { planUnits, type Unit, type Units } from "./units.js";

/**
 * Plans the units of some trees of groups again, and moves the pods whose application has changed.
 *
 * @param treeKey  from `treeKeyOf`
 */
export function regroup(book: ClusterBook, treeKey: string): void {
  const previous: Units = book.units.get(treeKey) ?? new Map();
  const { roots, pods } = readTrees(book, treeKey);
  const units = planUnits(book, roots, previous);
  if (units.size === 0) book.units.delete(treeKey);
  else book.units.set(treeKey, units);
  const all = new Set([...previous.values(), ...units.values()]);
  const texts = new Map<Unit | undefined, string>(
    [...all].map((unit) => [unit, JSON.stringify(unit)]),
  );
  for (const pod of pods) {
    const id = groupIDOf(pod.facts);
    if (withGroupOf(book, pod.facts) !== pod.facts) updatePod(book, pod.facts);
    else if (texts.get(previous.get(id)) === texts.get(units.get(id))) continue;
    const current = book.pods.get(pod.facts.uid);
    if (!current?.application) continue;
    current.application.isStale = true;
    book.dirty.applications.add(current.application);
    markStale(book, [current]);
  }
}

function readTrees(
  book: ClusterBook,
  treeKey: string,
): { readonly roots: readonly GroupNode[]; readonly pods: readonly Pod[] } {
  if (treeKey.includes("/")) {
    const group = book.podGroups.get(treeKey);
    const pods = [...book.podsByGroup.get(treeKey)];
    return { roots: group?.subgroups ? [subgroupTreeOf(group, group.subgroups, pods)] : [], pods };
  }
  // Includes the pods of groups that have left their tree.
  const pods = [...book.podsByGroup.entries()].flatMap(([key, members]) =>
    key.startsWith(groupKey(treeKey, "")) ? [...members] : [],
  );
  return {
    roots: compositeTreesOf(book, treeKey),
    pods: pods.filter(({ facts }) => facts.podGroupFormat === undefined),
  };
}
