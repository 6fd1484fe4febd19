import { ascending, inOrder } from "../../../core/base/order.js";
import type { ClusterBook, Pod } from "../cluster-book.js";
import { groupApplicationID, groupKey } from "../declarations/pod-group-spec.js";
import { type Gang, type TaskGroup, unsizedGroup } from "../gang.js";
import { MultiMap } from "../multi-map.js";
import { isBinding, isRunning, isSchedulable } from "../pod-state.js";
import { quote } from "../quote.js";
import type { PodGroupFacts } from "../read-pod-group.js";
import { updatePod } from "../update-pod.js";

/**
 * PodGroups that start as one gang. The `minGroupCount` children that a CompositePodGroup needs are
 * one unit; each further child is a unit of its own, which waits for the first to start.
 */
export interface CompositeUnit {
  readonly applicationID: string;
  gang: Gang | null;
  /** Why it cannot start yet. */
  blocker: string | null;
  readonly warnings: string[];
}

/** Rebuilds the units of a namespace, and moves pods whose application has changed. */
export function regroupComposites(book: ClusterBook, namespace: string): void {
  const groups = [...book.podGroups.values()].filter((group) => group.namespace === namespace);
  const tree = new CompositeTree(book, groups);
  for (const group of groups) {
    if (group.format === "composite" && group.parent === undefined) tree.addUnit(group, null);
  }
  const previous = [...book.compositeUnits.keys()].filter((key) => key.startsWith(`${namespace}/`));
  for (const key of new Set([...previous, ...tree.units.keys()])) {
    const unit = tree.units.get(key);
    if (JSON.stringify(unit) === JSON.stringify(book.compositeUnits.get(key))) continue;
    if (unit === undefined) book.compositeUnits.delete(key);
    else book.compositeUnits.set(key, unit);
    for (const pod of [...book.podsByGroup.get(key)]) {
      if (pod.application !== null) pod.application.isStale = true;
      updatePod(book, pod.facts);
    }
  }
}

class CompositeTree {
  readonly units = new Map<string, CompositeUnit>();
  private readonly children = new MultiMap<string | undefined, PodGroupFacts>();

  constructor(
    private readonly book: ClusterBook,
    groups: readonly PodGroupFacts[],
  ) {
    for (const group of groups) this.children.add(group.parent, group);
  }

  addUnit(root: PodGroupFacts, blocker: string | null, warnings: string[] = []): void {
    const applicationID = groupApplicationID(root.namespace, root.name, root.format);
    const unit: CompositeUnit = { applicationID, gang: root.gang, blocker, warnings };
    const taskGroups = this.collect(root, unit);
    if (unit.gang !== null && root.format === "composite") unit.gang = { ...unit.gang, taskGroups };
  }

  /** Adds a group and the descendants that it needs to a unit, and returns their task groups. */
  private collect(group: PodGroupFacts, unit: CompositeUnit): readonly TaskGroup[] {
    const { namespace, name, gang } = group;
    const { topology, disruption } = gang ?? {};
    unit.blocker ??= group.unsupported;
    unit.warnings.push(...group.warnings);
    if (unit.gang !== null && disruption === "gang") unit.gang = { ...unit.gang, disruption };
    if (group.format !== "composite") {
      this.units.set(groupKey(namespace, name), unit);
      return [{ ...unsizedGroup(name, minimumOf(group)), ...(topology && { topology }) }];
    }
    const subject = `CompositePodGroup ${quote(name)}`;
    const isRoot = unit.applicationID === groupApplicationID(namespace, name, "composite");
    if (topology && !isRoot)
      unit.blocker ??= `a topology constraint on the nested ${subject} is not supported`;
    const count = isRoot && gang === null ? 0 : minimumOf(group);
    const children = this.rankChildren(group, unit);
    if (children.length < count)
      unit.blocker ??= `${subject} has ${children.length} of ${count} groups`;
    const needed = children.slice(0, count);
    const hasStarted = count === 0 || needed.some((child) => this.isPlaced(child));
    for (const child of children.slice(count)) {
      const blocker = hasStarted ? unit.blocker : `${subject} has not started yet`;
      this.addUnit(
        child,
        blocker,
        topology
          ? [`The topology of ${subject} applies only to its first minGroupCount groups.`]
          : [],
      );
    }
    return needed.flatMap((child) => this.collect(child, unit));
  }

  /** Prefers children that can start. The choice stays fixed while the unit runs. */
  private rankChildren({ name }: PodGroupFacts, { applicationID }: CompositeUnit): PodGroupFacts[] {
    const children = [...this.children.get(name)];
    const wasChosen = (child: PodGroupFacts) =>
      this.leafKeysOf(child).some(
        (key) => this.book.compositeUnits.get(key)?.applicationID === applicationID,
      );
    const isFixed = children.some((child) => wasChosen(child) && this.isPlaced(child));
    const rankOf = (child: PodGroupFacts) =>
      [isFixed && wasChosen(child), this.isPlaced(child), this.isComplete(child), true].indexOf(
        true,
      );
    return children.sort(
      inOrder(
        ascending(rankOf),
        ascending((child) => child.name),
      ),
    );
  }

  private isPlaced(group: PodGroupFacts): boolean {
    return this.podsOf(group).some((pod) => isRunning(this.book, pod) || isBinding(pod));
  }

  private isComplete(group: PodGroupFacts): boolean {
    const ready =
      group.format === "composite"
        ? [...this.children.get(group.name)].filter((child) => this.isComplete(child))
        : this.podsOf(group).filter((pod) => isSchedulable(this.book, pod));
    return ready.length >= minimumOf(group);
  }

  private podsOf(group: PodGroupFacts): readonly Pod[] {
    return this.leafKeysOf(group).flatMap((key) => [...this.book.podsByGroup.get(key)]);
  }

  private leafKeysOf({ namespace, name, format }: PodGroupFacts): readonly string[] {
    if (format !== "composite") return [groupKey(namespace, name)];
    return [...this.children.get(name)].flatMap((child) => this.leafKeysOf(child));
  }
}

function minimumOf({ gang }: PodGroupFacts): number {
  return gang?.taskGroups[0]?.minMember ?? 1;
}
