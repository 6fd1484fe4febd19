// Chooses the task groups with which a gang starts, if it needs only some of them. The groups of
// such a gang form a tree, so in this file a `node` is a group, and never a machine.
//
// - A choice says how many asks each group within the subgang contributes. Its demand is those
//   asks.
// - A trial is the caller's test of a demand, such as whether it fits now.
//
// The search learns from failures. The smallest choice is tried first. If it fails, so does every
// choice that contains it, and bisection finds the shortest prefix of its groups that already
// fails: the conflict. Any solution has fewer asks in one of these groups, so the search limits
// each in turn and continues with the smallest choice that is left.
//
// For example, a gang needs two of a, b, c and d. No node accepts a, and b and c need the same
// node. After {a, b} fails, each group is tried alone, which rules out a. Then {b, c} fails, so a
// solution lacks c or b. Without c, the smallest choice is {b, d}, and that fits.
//
// The usual cost is one trial. After a failure it is one more per kind of group, and a logarithmic
// number per conflict. In general the problem is NP-hard, and a budget bounds the search.

import type { Demand } from "../../index/asks/demand.js";
import type { GroupNode } from "../../index/asks/tree/group-node.js";
import { type Choice, Chooser } from "../../index/asks/tree/smallest-choice.js";
import {
  choiceOf,
  demandOfChoice,
  demandOfPart,
  hasAlternatives,
  treeOf,
} from "../../index/asks/tree/subgang-demand.js";
import type { View } from "../../ledger/view.js";
import { amountIn, type Sum } from "../../model/resources/amounts.js";
import { maxAffinityChoices } from "./tuning.js";
import { Twins } from "./twins.js";

/** The caller's test of a choice. If it fails for some asks, it is assumed to fail for more. */
export interface Trial {
  /**
   * Tests the asks of a choice.
   *
   * @param isWhole  false for a part of a choice, which is only tried to learn from it
   */
  succeeds(demand: Demand, isWhole: boolean): boolean;
  /** A cheap test: true if every demand that needs at least these resources must fail. */
  rulesOut?(least: Sum): boolean;
  /** How many trials the search may make. A trial with many asks counts as several. */
  readonly budget: number;
}

/** The demand that succeeded; `none` if no choice can; `exhausted` if the budget ran out first. */
export type ChoiceOutcome = Demand | "none" | "exhausted";

/**
 * Finds a choice of groups for which a trial succeeds.
 *
 * @param first  the demand of the smallest choice
 */
export function searchChoices(view: View, first: Demand, trial: Trial): ChoiceOutcome {
  const isWhole = true;
  if (trial.succeeds(first, isWhole)) return first;
  const { subgang } = first;
  if (subgang === undefined || !hasAlternatives(first)) return "none";
  return new ChoiceSearch(view, first, subgang, trial).run();
}

/** A trial costs one more unit of the budget for every so many asks. */
const asksPerTrial = 16;
/** Computing a choice costs one unit of the budget for every so many groups of the subgang. */
const groupsPerTrial = 256;

/** One search for another choice, after the smallest has failed. */
class ChoiceSearch {
  /** Computes the smallest choice within the limits, without looking at any machine. */
  private readonly chooser: Chooser;
  private knownTwins: Twins | undefined;
  /** By group, the most asks that it may contribute in the present branch of the search. */
  private readonly limits = new Map<GroupNode, number>();
  /**
   * By group, the number of asks that every solution of the present branch has at least. Solutions
   * with fewer belong to another branch, as the example at `search` shows. Absent: 0.
   */
  private readonly floors = new Map<GroupNode, number>();
  /** The keys of the whole choices that have been tried. */
  private readonly failed = new Set<string>();
  private trialsLeft: number;
  /** Whether a failed part of a choice counts as proof against all choices that contain it. */
  private learns = true;

  constructor(
    private readonly view: View,
    private readonly first: Demand,
    private readonly subgang: GroupNode,
    private readonly trial: Trial,
  ) {
    this.chooser = new Chooser(treeOf(first.app), subgang);
    this.failed.add(keyOf(choiceOf(first)));
    this.trialsLeft = trial.budget;
  }

  run(): ChoiceOutcome {
    if (this.isRuledOut()) return "none";
    this.ruleOutSingleGroups();
    // Check again, because without the groups just ruled out a choice may need more resources.
    const found = this.isRuledOut() ? undefined : this.search();
    if (found !== undefined) return found;
    // With budget left over, the search has covered every choice.
    const outcome = this.trialsLeft > 0 ? "none" : "exhausted";
    if (!this.twins.hasAffinity) return outcome;
    // Under pod affinity a group may fit only beside another, so the failure of a part has proven
    // nothing. Forget what was learned, and try a few more whole choices.
    this.limits.clear();
    this.learns = false;
    this.trialsLeft = maxAffinityChoices;
    return this.search() ?? outcome;
  }

  /**
   * Equal siblings, called twins, are only ever chosen in order, which saves trying equivalent
   * choices. They are found on first use, which reads every ask.
   */
  private get twins(): Twins {
    this.knownTwins ??= new Twins(this.view, this.first.app, this.subgang);
    return this.knownTwins;
  }

  private readonly limitOf = (node: GroupNode): number => this.limits.get(node) ?? node.available;

  private isRuledOut(): boolean {
    const { chooser, subgang, trial } = this;
    if (trial.rulesOut === undefined) return false;
    const leastOf = (type: number): number =>
      chooser.listLeast(({ size }) => amountIn(size, type), this.limitOf).get(subgang) ?? 0;
    const least = this.first.total.types.map((type) => [type, leastOf(type)] as const);
    // An infinite amount means that no choice within the limits satisfies the subgang.
    if (least.some(([, amount]) => !Number.isFinite(amount))) return true;
    const needed = least.filter(([, amount]) => amount > 0);
    return trial.rulesOut({
      types: needed.map(([type]) => type),
      amounts: needed.map(([, amount]) => amount),
    });
  }

  /**
   * Tries the minimum of each group alone, and limits a group that fails to 0 asks. Equal groups
   * share one trial.
   */
  private ruleOutSingleGroups(): void {
    const succeedsByKind = new Map<number, boolean>();
    for (const node of this.chooser.nodes) {
      const count = Math.max(1, node.missing);
      if (node.available < count) continue;
      const kind = this.twins.kindOf(node);
      // Spend only half of the budget here, and keep the rest for whole choices.
      if (!succeedsByKind.has(kind) && 2 * this.trialsLeft > this.trial.budget)
        succeedsByKind.set(kind, this.tryPart(new Map([[node, count]])));
      // A kind that was not tried gets no limit.
      if (succeedsByKind.get(kind) === false) this.limits.set(node, 0);
    }
  }

  /**
   * Tries the smallest choice within the limits. If that fails, it recurses once for each group of
   * the conflict, with fewer asks allowed in that group. Returns undefined if no branch succeeds.
   *
   * For example, 2 asks of a and 3 of b fail together. Every solution is then in one of two
   * branches:
   * - It has at least 2 of a (a floor), and so at most 2 of b (a limit).
   * - It has at most 1 of a (a limit).
   *
   * The floor keeps the first branch from limiting group a to 1, which would repeat the second.
   */
  private search(): Demand | undefined {
    const { chooser, limits, floors } = this;
    this.trialsLeft -= chooser.nodes.length / groupsPerTrial;
    const choice = chooser.choose(this.limitOf, this.twins.twinOf);
    if (choice === undefined) return undefined;
    const found = this.tryWhole(choice);
    if (found !== undefined) return found;
    // In the example, the floor of a rises to 2, and that of b to 3.
    const conflict = this.findConflict(choice);
    const outerFloors = conflict.map(([node]) => floors.get(node) ?? 0);
    conflict.forEach(([node, count], i) => {
      floors.set(node, Math.max(outerFloors[i] ?? 0, count));
    });
    // In the example, b gets its old floor back and is limited, while a still has the raised floor.
    // Then it is the turn of a.
    for (const [i, [node, count]] of [...conflict.entries()].reverse()) {
      const floor = outerFloors[i] ?? 0;
      const limit = this.limitOf(node);
      floors.set(node, floor);
      // The loop goes on even after the budget is spent, to restore the other floors.
      if (count <= floor || this.trialsLeft <= 0) continue;
      // A group that cannot reach its minimum with one ask fewer is left out altogether.
      limits.set(node, count - 1 < node.missing ? 0 : count - 1);
      const next = this.search();
      if (next !== undefined) return next;
      limits.set(node, limit);
    }
    return undefined;
  }

  /**
   * Finds by bisection the shortest prefix of a failed choice that fails too, as pairs of a group
   * and its number of asks. No solution contains all of them. Without `learns`, it takes the whole
   * choice.
   */
  private findConflict(choice: Choice): (readonly [GroupNode, number])[] {
    const entries = [...choice];
    let longestFitting = 0;
    let shortestFailing = entries.length;
    while (this.learns && shortestFailing - longestFitting > 1 && this.trialsLeft > 0) {
      const middle = (longestFitting + shortestFailing) >>> 1;
      if (this.tryPart(new Map(entries.slice(0, middle)))) longestFitting = middle;
      else shortestFailing = middle;
    }
    const conflict = new Map(entries.slice(0, shortestFailing));
    // Drop groups that need no branch of their own. Suppose that a and b are twins without child
    // groups, with 2 asks each. Twins are chosen in order, so b never gets more asks than a. A
    // solution with fewer than 2 in a thus also has fewer in b, and the branch that limits b finds
    // it.
    for (const [node, count] of [...conflict]) {
      const earlier = node.children.length === 0 ? this.twins.twinOf(node) : undefined;
      if (earlier !== undefined && (conflict.get(earlier) ?? 0) <= count) conflict.delete(earlier);
    }
    return [...conflict];
  }

  private tryWhole(choice: Choice): Demand | undefined {
    const key = keyOf(choice);
    this.trialsLeft -= 1;
    if (this.failed.has(key)) return undefined;
    this.failed.add(key);
    const demand = demandOfChoice(this.first.app, this.subgang, choice);
    this.trialsLeft -= demand.asks.length / asksPerTrial;
    return this.trial.succeeds(demand, true) ? demand : undefined;
  }

  /** Whether some groups succeed on their own, although they may not satisfy the subgang. */
  private tryPart(part: Choice): boolean {
    const demand = demandOfPart(this.first.app, this.subgang, part);
    this.trialsLeft -= 1 + demand.asks.length / asksPerTrial;
    return this.trial.succeeds(demand, false);
  }
}

function keyOf(choice: Choice): string {
  return JSON.stringify([...choice].map(([{ name }, count]) => [name, count]));
}
