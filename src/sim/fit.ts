import {
  amountOf,
  fits,
  noResources,
  plus,
  type Resources,
  renderResources,
  typesOf,
} from "../core/model/resources/resources.js";
import { type MemberSeen, type NodePlan, sizeOf, times } from "./workload.js";

/** The capacity of an empty cluster. */
export interface ClusterCapacity {
  readonly kinds: readonly { readonly capacity: Resources; readonly nodes: number }[];
  readonly total: Resources;
}

/** Groups nodes by capacity and sums them. */
export function clusterCapacityOf(nodes: readonly NodePlan[]): ClusterCapacity {
  const kinds = new Map<string, { readonly capacity: Resources; nodes: number }>();
  for (const { capacity } of nodes) {
    kinds.getOrInsert(renderResources(capacity), { capacity, nodes: 0 }).nodes += 1;
  }
  const list = [...kinds.values()];
  const total = list.reduce(
    (sum, kind) => plus(sum, times(kind.capacity, kind.nodes)),
    noResources,
  );
  return { kinds: list, total };
}

/** Why a job cannot fit even the empty cluster; undefined if no simple bound rules it out. */
export function findFitError(
  id: string,
  groups: readonly MemberSeen[],
  cluster: ClusterCapacity,
): string | undefined {
  for (const { size, members } of groups) {
    const slots = slotsIn(cluster, size, Math.max(1, members));
    const wanted = renderResources(size);
    if (slots === 0) return `a member of ${id} requests ${wanted}, and no node can hold that`;
    if (slots < members) {
      return `${id} requests ${members} members of ${wanted}, and all nodes together hold ${slots}`;
    }
  }
  const whole = sizeOf(groups);
  if (fits(cluster.total, whole)) return undefined;
  const all = renderResources(cluster.total);
  return `${id} requests ${renderResources(whole)}, and all nodes together have ${all}`;
}

/** How many members of one size fit. Counting stops at `enough`. */
function slotsIn(cluster: ClusterCapacity, size: Resources, enough: number): number {
  const wanted = typesOf(size).map((type) => ({ type, amount: amountOf(size, type) }));
  let slots = 0;
  for (const { capacity, nodes } of cluster.kinds) {
    let onOne = enough;
    for (const { type, amount } of wanted) {
      onOne = Math.min(onOne, Math.floor(amountOf(capacity, type) / amount));
    }
    slots += nodes * onOne;
    if (slots >= enough) return slots;
  }
  return slots;
}
