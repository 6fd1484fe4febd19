// The planner's backtracking search, for gangs that first fit cannot place.
//
// 1. `searchPlacement` sorts the shapes, the one with the fewest usable nodes first.
// 2. `solve` takes the next shape, and `arrange` tries each distribution of its asks over its
//    slots. After each complete distribution, it calls `solve` for the remaining shapes.
// 3. `listSlots` puts those slots first that take the fewest slots from the remaining shapes.
//
// For example, members of 4, 3 and 3 GPUs meet nodes of 6 and 4. The 4 would take two slots of 3 on
// the first node, but only one on the second. So it goes to the second, and the rest fits.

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
 * Places all asks of some shapes in the packing's transaction, by backtracking. Returns false, with
 * nothing placed, if it finds no way. That is no proof if the packing is then marked as exhausted.
 *
 * Two other failures prove nothing either, but leave no such mark: a large problem does not
 * backtrack within a shape that has never fitted (`arrange`), and only some orders of the shapes
 * with affinity are tried (`run`).
 */
export function searchPlacement(packing: Packing, scoped: readonly ScopedShape[]): boolean {
  if (scoped.length > maxShapes) return packing.giveUp();
  const shapes = scoped
    .map((shape) => withUsableNodes(packing, shape))
    .sort((a, b) => a.nodes.length - b.nodes.length);
  const nodes = [...new Set(shapes.flatMap((shape) => shape.nodes))];
  const members = shapes.reduce((sum, { asks }) => sum + asks.length, 0);
  // A large problem gets a small budget, and takes shortcuts.
  const isSmall = members * nodes.length <= smallProblem;
  // Suppose that 100 nodes are all empty and equal. If an ask leads to a failure on one, trying the
  // other 99 is a waste. But that holds only if nothing except capacity tells the nodes apart.
  const isSymmetric =
    !packing.hasConditions &&
    packing.options.limitOn === undefined &&
    scoped.every(
      (shape) => shape.nodes === scoped[0]?.nodes && shape.first.shape.requiredNode === null,
    );
  const nameOf = isSymmetric
    ? usableCapacityFor(scoped.map(({ first }) => first.size))
    : ({ id }: NodeEntry): string => id;
  // A placement is one step. So a large problem may place each member four times, plus a fixed
  // allowance. The numbers only bound the time spent.
  const budget = isSmall ? exhaustiveBudget : 2000 + 4 * members;
  const search = new Backtracking(packing, budget, isSmall, nameOf);
  // Suppose that affinity keeps the gang in the zone of its first member. A large problem could
  // spend its whole budget in a zone that is too small. So first try each such zone (`domain`) by
  // itself, with the shapes that have affinity confined to it.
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

/**
 * Narrows a shape to the nodes that accept one of its asks now. Under affinity the filter may
 * accept a node later, so only a lack of capacity rules one out.
 */
function withUsableNodes(
  packing: Packing,
  shape: ScopedShape,
): ScopedShape & { readonly usable: ReadonlySet<NodeEntry> } {
  const filter = shape.hasAffinity ? anyNode : packing.filterFor(shape.first);
  const nodes = shape.nodes.filter((node) => packing.accepts(shape.first, filter, node));
  return { ...shape, nodes, usable: new Set(nodes) };
}

/** The state of the search for one ask of a shape. */
interface Frame {
  /** The index of the slot that the ask is placed on, or of the next one to try. */
  at: number;
  /** The state of the transaction before the ask was placed. */
  readonly checkpoint: number;
  /**
   * The names (`nameOf`) of the nodes on which the ask has been placed without leading to a
   * solution. Later asks of its shape skip them too, because the asks are interchangeable.
   */
  readonly tried: string[];
}

/** A depth-first search over the distributions of shapes on their nodes. */
class Backtracking {
  /**
   * @param budget  the number of steps after which no choice is undone any more
   * @param isSmall  whether the problem is small enough to try everything
   * @param nameOf  returns a name that is equal for nodes that can be exchanged
   */
  constructor(
    private readonly packing: Packing,
    private readonly budget: number,
    private readonly isSmall: boolean,
    private readonly nameOf: (node: NodeEntry) => string,
  ) {}

  /**
   * Places all shapes, or none. A shape with affinity may need another to be placed before it, so
   * up to `maxShapeOrders` orders of such shapes are tried, each after and before the shapes
   * without affinity.
   */
  run(shapes: readonly ScopedShape[]): boolean {
    const plain = shapes.filter(({ hasAffinity }) => !hasAffinity);
    const dependent = shapes.filter(({ hasAffinity }) => hasAffinity);
    const orders = permutationsOf(dependent);
    let tries = 0;
    for (const order of orders) {
      if (this.solve([...plain, ...order])) return true;
      // The opposite order differs only if there are shapes of both kinds.
      if (plain.length > 0 && order.length > 0 && this.solve([...order, ...plain])) return true;
      if (++tries === maxShapeOrders) break;
    }
    return false;
  }

  /** Places shapes in the given order, or none. */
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

  /**
   * Tries each distribution of a shape over its nodes until the remaining shapes fit as well. On
   * failure the caller rolls back. It keeps a stack, with one frame for each placed ask and one for
   * the next, instead of recursing for each ask. Each turn of the loop does one of two things:
   *
   * 1. It goes forward: it places the next ask or, after the last one, the remaining shapes.
   * 2. If that fails, it goes back: it undoes the latest placement, so that the next turn tries
   *    another node for that ask.
   */
  private arrange(shape: ScopedShape, rest: readonly ScopedShape[]): boolean {
    const { packing } = this;
    const slots = this.listSlots(shape, rest);
    // The union of `tried` over all frames on the stack.
    const tried = new Set<string>();
    const stack: Frame[] = [{ at: 0, checkpoint: packing.transaction.checkpoint(), tried: [] }];
    let hasFitted = false;
    for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
      const ask = shape.asks[stack.length - 1];
      if (ask === undefined) {
        if (this.solve(rest)) return true;
        hasFitted = true;
      } else if (this.placeNext(ask, slots, frame, tried)) {
        stack.push({
          // Equal asks take slots in ascending order, so that no distribution is tried twice. Under
          // affinity, a slot that was refused earlier may have become acceptable.
          at: shape.hasAffinity ? 0 : frame.at + 1,
          checkpoint: packing.transaction.checkpoint(),
          tried: [],
        });
        continue;
      }
      // This is a dead end. Suppose that 50 members each need a node of their own, and only 49
      // nodes accept them. The shape then never fits as a whole, and shuffling its members would
      // only waste time. So a large problem goes back only if the shape has fitted at least once.
      if (!hasFitted && !this.isSmall) return false;
      if (!packing.mayBacktrack(this.budget)) return false;
      for (const name of stack.pop()?.tried ?? []) tried.delete(name);
      const previous = stack.at(-1);
      // The first ask has no node left to try, so every distribution has failed.
      if (previous === undefined) break;
      packing.transaction.rollback(previous.checkpoint);
      const name = this.nameOf(must(slots[previous.at], "a placed member has a slot"));
      previous.tried.push(name);
      tried.add(name);
    }
    return false;
  }

  /**
   * Places an ask on the first slot, from `frame.at` on, whose node accepts it and is not in
   * `tried`. Leaves `frame.at` at that slot.
   */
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

  /**
   * Lists each node once for every ask of a shape that fits there. The slots are sorted by their
   * loss: how many slots the remaining shapes lose if this one is taken.
   */
  private listSlots(
    { first, asks, nodes }: ScopedShape,
    rest: readonly ScopedShape[],
  ): NodeEntry[] {
    const later = rest.map((shape) => ({ size: shape.first.size, nodes: new Set(shape.nodes) }));
    const slots: { node: NodeEntry; loss: number }[] = [];
    for (const node of nodes) {
      const competing = later.filter((other) => other.nodes.has(node));
      const slotsLeftAfter = (placed: number): number => {
        const free = (type: number): number =>
          freeOn(node, type) - placed * amountIn(first.size, type);
        return competing.reduce((sum, { size }) => sum + slotsIn(free, size), 0);
      };
      const count = Math.min(asks.length, this.packing.slotsFor(first, node));
      for (let placed = 0, loss = 0; placed < count; placed++) {
        // A node's second slot can only be taken after its first. `max` keeps the losses from
        // falling, so that the sort below keeps that order.
        loss = Math.max(loss, slotsLeftAfter(placed) - slotsLeftAfter(placed + 1));
        slots.push({ node, loss });
      }
    }
    return slots.sort((a, b) => a.loss - b.loss).map(({ node }) => node);
  }
}

/**
 * Yields all orders of some items, rotations first: abc, bca, cab, acb and so on. A caller that
 * stops early has then tried as many different first items as possible.
 */
function* permutationsOf<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  if (items.length < 2) return yield items;
  for (const tail of permutationsOf(items.slice(1))) {
    const order = [...items.slice(0, 1), ...tail];
    for (let i = 0; i < order.length; i++) yield [...order.slice(i), ...order.slice(0, i)];
  }
}

/**
 * Returns a function that describes a node by the part of its free capacity that members of some
 * sizes could use. For members of 4 GPUs, nodes with 4 and with 7 free get the same description.
 */
export function usableCapacityFor(sizes: readonly Sum[]): (node: NodeEntry) => string {
  const types = [...new Set(sizes.flatMap((size) => size.types))];
  return (node) => {
    const slots = sizes.map((size) => slotsOn(node, size));
    // The most that the members could use of a resource type, if each size took all its slots.
    const usable = (type: number): number =>
      sizes.reduce((sum, size, i) => sum + (slots[i] ?? 0) * amountIn(size, type), 0);
    return types.map((type) => Math.max(0, Math.min(freeOn(node, type), usable(type)))).join();
  };
}
