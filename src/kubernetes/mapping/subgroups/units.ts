import { ascending } from "../../../core/base/order.js";
import type { ClusterBook } from "../cluster-book.js";
import { type Gang, type NestedGroup, type Role, type TaskGroup, unsizedGroup } from "../gang.js";
import type { Texts } from "../object-meta.js";
import { quote } from "../quote.js";
import { type GroupNode, podsWithin } from "./group-tree.js";
import { type GangProgress, placedWithin, selectChildren } from "./select-children.js";
import { sharedDomainOf } from "./shared-domain.js";

/**
 * Groups that start as one gang. The children that a group needs for its minimum are one unit with
 * it; each further child is a unit of its own, which waits for the first to start.
 */
export interface Unit {
  readonly applicationID: string;
  readonly gang: Gang;
  /** Why it cannot start yet. */
  readonly blocker: string | null;
  /** The node attributes that keep it in the required domains of the groups above it. */
  readonly domain: Texts;
  readonly warnings: readonly string[];
}

/** By the ID of each `GroupNode`. */
export type Units = ReadonlyMap<string, Unit>;

/** A group with the groups above it, outermost first. */
interface Branch {
  readonly node: GroupNode;
  readonly ancestors: readonly GroupNode[];
}

/** Divides trees of groups into units. */
export function planUnits(book: ClusterBook, roots: readonly GroupNode[], previous: Units): Units {
  const units = new Map<string, Unit>();
  const add = (top: Branch, inherited: string | null): void => {
    const { node, ancestors } = top;
    const placed = placedWithin(book, node);
    const { parts, optional, shortfall } = divide(book, top, {
      placed,
      growsByPod: placed.length > 0 && !isDisruptedWhole(top),
      contained: previous.has(node.id)
        ? ({ id }) => previous.get(id)?.applicationID === node.id
        : undefined,
    });
    const groups = [
      ...new Set([...ancestors, ...parts.map((part) => part.node)].map(({ group }) => group)),
    ];
    const unsupported = groups.find((group) => group.unsupported !== null)?.unsupported;
    const blocker = unsupported ?? (placed.length > 0 ? null : (inherited ?? shortfall));
    const unit = {
      applicationID: node.id,
      gang: gangOf(top, parts),
      blocker,
      domain: sharedDomainOf(book, ancestors),
      warnings: groups.flatMap(({ warnings }) => warnings),
    };
    for (const part of parts) units.set(part.node.id, unit);
    const isPending = parts.some(
      (part) =>
        part.node.pods.some(({ facts }) => !facts.hasEnded) ||
        part.node.minMember > part.node.pods.length,
    );
    const wait =
      placed.length === 0 && isPending
        ? `the minimum of group ${quote(nameOf(node))} has not started yet`
        : null;
    for (const branch of optional) add(branch, blocker ?? wait);
  };
  for (const node of roots) add({ node, ancestors: [] }, null);
  return units;
}

/** The groups that start with `top`, and the branches that start after it. */
function divide(book: ClusterBook, top: Branch, progress: GangProgress) {
  const parts = [top];
  const optional: Branch[] = [];
  let shortfall: string | null = null;
  for (const { node, ancestors } of parts) {
    const selection =
      node === top.node && startsWithAnyChild(top)
        ? undefined
        : selectChildren(book, node, progress);
    shortfall ??= selection?.shortfall ?? null;
    for (const child of node.children) {
      (selection?.chosen.has(child) ? parts : optional).push({
        node: child,
        ancestors: [...ancestors, node],
      });
    }
  }
  return { parts: parts.sort(ascending(({ node }) => node.id)), optional, shortfall };
}

/** Then the children are independent, and one that does not fit holds back no other. */
function startsWithAnyChild({ node: { quorums, topology, pods, children } }: Branch): boolean {
  return (
    topology === undefined &&
    pods.length === 0 &&
    children.length > 1 &&
    quorums.every(({ minimum, countIn }) => children.every((child) => countIn(child) >= minimum))
  );
}

function isDisruptedWhole({ node, ancestors }: Branch): boolean {
  return (
    [...ancestors, node].some(({ group }) => group.gang?.disruption === "gang") ||
    podsWithin(node).some(({ facts }) => facts.gangDefaults?.disruption === "gang")
  );
}

/** Native child groups become task groups, and subgroups become roles of their PodGroup's. */
function gangOf(top: Branch, parts: readonly Branch[]): Gang {
  const [{ topology, group } = top.node] = top.ancestors;
  const { topology: _, ...settings } = top.node.group.gang ?? {};
  const taskGroups =
    group.format === "composite"
      ? parts
          .filter(({ node }) => node.group.format !== "composite")
          .map(roleOf)
          .map((role) => ({ ...unsizedGroup(role.name, 0), ...role }))
      : [
          withSubgroups(
            top.node,
            parts.filter(({ node }) => node.subgroup !== undefined).map(roleOf),
          ),
        ];
  return {
    style: "Hard",
    timeoutMs: 0,
    ...settings,
    taskGroups,
    ...(topology && { topology }),
    ...(parts.some(isDisruptedWhole) && { disruption: "gang" }),
  };
}

function withSubgroups(
  { group, subgroup, children }: GroupNode,
  subgroups: readonly Role[],
): TaskGroup {
  const isWhole = subgroup === undefined;
  // The quorums have already covered the tasks that are divided into subgroups.
  const divided = new Set(children.flatMap(podsWithin).map(({ facts }) => facts.role));
  const tasks = (isWhole && group.gang?.taskGroups[0]?.roles) || [];
  const roles = [...subgroups, ...tasks.filter(({ name }) => !divided.has(name))];
  const inRoles = roles.reduce((sum, { minMember }) => sum + minMember, 0);
  const declared = (isWhole && group.subgroups?.minMember) || 1;
  return { ...unsizedGroup(group.name, Math.max(inRoles, declared)), roles };
}

/** The request of the outermost group is that of the gang, so it is left out here. */
function roleOf({ node, ancestors }: Branch): Role {
  const isParent = node.children.length > 0;
  let parent: NestedGroup | undefined;
  for (const each of [...ancestors.slice(1), ...(isParent ? [node] : [])]) {
    if (each.topology) parent = { name: `${nameOf(each)}/*`, topology: each.topology, parent };
  }
  return {
    name: nameOf(node),
    minMember: node.minMember,
    topology: isParent ? undefined : node.topology,
    parent,
  };
}

function nameOf({ subgroup, group }: GroupNode): string {
  return subgroup ?? group.name;
}
