import { must } from "../../base/fail.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { freeOn } from "../../index/nodes/capacity.js";
import { slotsIn, slotsOn } from "../../index/nodes/node-pool.js";
import { amountIn, type Sum } from "../../model/resources/amounts.js";
import { anyNode } from "../member/node-filter.js";
import { affinityDomains } from "./affinity-domains.js";
import type { Packing, Shape } from "./packing.js";
import { exhaustiveBudget, maxShapeOrders, maxShapes, smallProblem } from "./tuning.js";

/** A shape and the nodes that it may use. */
export interface ScopedShape extends Shape {
  readonly nodes: readonly NodeEntry[];
}

/**
 * Places shapes by backtracking, the most constrained first, within a step budget. Source: B-11.
 */
export function searchPlacement(packing: Packing, scoped: readonly ScopedShape[]): boolean {
  if (scoped.length > maxShapes) return packing.giveUp();
  const shapes = scoped
    .map((shape) => withUsableNodes(packing, shape))
    .sort((a, b) => a.nodes.length - b.nodes.length);
  const nodes = [...new Set(shapes.flatMap((shape) => shape.nodes))];
  const members = shapes.reduce((sum, { asks }) => sum + asks.length, 0);
  const isSmall = members * nodes.length <= smallProblem;
  const isSymmetric =
    !packing.hasConditions &&
    packing.options.limitOn === undefined &&
    scoped.every(
      (shape) => shape.nodes === scoped[0]?.nodes && shape.first.shape.requiredNode === null,
    );
  const search = new Backtracking(
    packing,
    isSmall ? exhaustiveBudget : 2000 + 4 * members,
    isSmall,
    isSymmetric ? usableCapacityFor(scoped.map(({ first }) => first.size)) : ({ id }) => id,
  );
  if (!isSmall) {
    for (const domain of affinityDomains(packing, shapes, nodes)) {
      const confined = shapes.map((shape) =>
        shape.hasAffinity
          ? { ...shape, nodes: [...domain].filter((node) => shape.usable.has(node)) }
          : shape,
      );
      if (search.run(confined)) return true;
    }
  }
  return search.run(shapes);
}

/** Under affinity the host may accept a node later, so only capacity rules one out. */
function withUsableNodes(
  packing: Packing,
  shape: ScopedShape,
): ScopedShape & { readonly usable: ReadonlySet<NodeEntry> } {
  const filter = shape.hasAffinity ? anyNode : packing.filterFor(shape.first);
  const nodes = shape.nodes.filter((node) => packing.accepts(shape.first, filter, node));
  return { ...shape, nodes, usable: new Set(nodes) };
}

/** One member's position in the search. */
interface Frame {
  /** The next slot to try. */
  at: number;
  readonly checkpoint: number;
  /** The nodes on which it was tried. Later members of its shape need not try them again. */
  readonly tried: string[];
}

class Backtracking {
  /** @param nameOf  equal for nodes that can be exchanged */
  constructor(
    private readonly packing: Packing,
    private readonly budget: number,
    private readonly isSmall: boolean,
    private readonly nameOf: (node: NodeEntry) => string,
  ) {}

  /**
   * Under affinity a shape may need another to be placed before it, so several orders are tried.
   */
  run(shapes: readonly ScopedShape[]): boolean {
    const plain = shapes.filter(({ hasAffinity }) => !hasAffinity);
    const dependent = shapes.filter(({ hasAffinity }) => hasAffinity);
    const orders = permutationsOf(dependent);
    let tries = 0;
    for (const order of orders) {
      if (this.solve([...plain, ...order])) return true;
      if (plain.length > 0 && order.length > 0 && this.solve([...order, ...plain])) return true;
      if (++tries === maxShapeOrders) break;
    }
    return false;
  }

  private solve(shapes: readonly ScopedShape[]): boolean {
    const [shape, ...rest] = shapes;
    if (shape === undefined) return true;
    return (
      shapes.every((each) => this.hasSlots(each)) &&
      this.packing.transaction.attempt(() => this.arrange(shape, rest))
    );
  }

  private hasSlots({ first, asks, nodes }: ScopedShape): boolean {
    this.packing.steps += Math.floor(nodes.length / 16);
    let slots = 0;
    return nodes.some((node) => {
      slots += this.packing.slotsFor(first, node);
      return slots >= asks.length;
    });
  }

  /** Tries each distribution of a shape over its nodes until the remaining shapes fit as well. */
  private arrange(shape: ScopedShape, rest: readonly ScopedShape[]): boolean {
    const { packing } = this;
    const slots = this.listSlots(shape, rest);
    const tried = new Set<string>();
    const stack: Frame[] = [{ at: 0, checkpoint: packing.transaction.checkpoint(), tried: [] }];
    let wasComplete = false;
    for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
      const ask = shape.asks[stack.length - 1];
      if (ask === undefined) {
        if (this.solve(rest)) return true;
        wasComplete = true;
      } else if (this.placeNext(ask, slots, frame, tried)) {
        stack.push({
          at: shape.hasAffinity ? 0 : frame.at + 1,
          checkpoint: packing.transaction.checkpoint(),
          tried: [],
        });
        continue;
      }
      // On many nodes, shuffling members that the host refuses next to each other is hopeless.
      if (!(wasComplete || this.isSmall) || !packing.mayBacktrack(this.budget)) return false;
      for (const name of stack.pop()?.tried ?? []) tried.delete(name);
      const previous = stack.at(-1);
      if (previous === undefined) break;
      packing.transaction.rollback(previous.checkpoint);
      const name = this.nameOf(must(slots[previous.at], "a placed member has a slot"));
      previous.tried.push(name);
      tried.add(name);
    }
    return false;
  }

  private placeNext(
    ask: MemberEntry,
    slots: readonly NodeEntry[],
    frame: Frame,
    tried: ReadonlySet<string>,
  ): boolean {
    const { packing } = this;
    const filter = packing.filterFor(ask);
    const isUntried = (node: NodeEntry): boolean =>
      tried.size === 0 || !tried.has(this.nameOf(node));
    const from = frame.at;
    let node = slots[frame.at];
    while (node !== undefined && !(packing.accepts(ask, filter, node) && isUntried(node)))
      node = slots[++frame.at];
    packing.steps += Math.floor((frame.at - from) / 8);
    if (node !== undefined) packing.place(ask, node);
    return node !== undefined;
  }

  /** Each node once per member that fits, those first that cost the remaining shapes least. */
  private listSlots(
    { first, asks, nodes }: ScopedShape,
    rest: readonly ScopedShape[],
  ): NodeEntry[] {
    const later = rest.map((shape) => ({ size: shape.first.size, nodes: new Set(shape.nodes) }));
    const slots: { node: NodeEntry; loss: number }[] = [];
    for (const node of nodes) {
      const local = later.filter((other) => other.nodes.has(node));
      const slotsLeftAfter = (placed: number): number => {
        const free = (type: number): number =>
          freeOn(node, type) - placed * amountIn(first.size, type);
        return local.reduce((sum, { size }) => sum + slotsIn(free, size), 0);
      };
      const count = Math.min(asks.length, this.packing.slotsFor(first, node));
      for (let placed = 0, loss = 0; placed < count; placed++) {
        loss = Math.max(loss, slotsLeftAfter(placed) - slotsLeftAfter(placed + 1));
        slots.push({ node, loss });
      }
    }
    return slots.sort((a, b) => a.loss - b.loss).map(({ node }) => node);
  }
}

/** All orders of some items. Each item leads once before any leads twice. */
function* permutationsOf<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  if (items.length < 2) return yield items;
  for (const tail of permutationsOf(items.slice(1))) {
    const order = [...items.slice(0, 1), ...tail];
    for (let i = 0; i < order.length; i++) yield [...order.slice(i), ...order.slice(0, i)];
  }
}

/** Describes a node by the part of its free capacity that members of some sizes could use. */
export function usableCapacityFor(sizes: readonly Sum[]): (node: NodeEntry) => string {
  const types = [...new Set(sizes.flatMap((size) => size.types))];
  return (node) => {
    const slots = sizes.map((size) => slotsOn(node, size));
    const usable = (type: number): number =>
      sizes.reduce((sum, size, i) => sum + (slots[i] ?? 0) * amountIn(size, type), 0);
    return types.map((type) => Math.max(0, Math.min(freeOn(node, type), usable(type)))).join();
  };
}
