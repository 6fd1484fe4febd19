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

// Chooses the groups with which a subgang starts, by learning from failures. The smallest choice is
// tried first. If it fails, so does every choice that contains it, and bisection finds the shortest
// prefix of its groups that already fails. Any solution has fewer asks in one of these groups, so
// the search limits each in turn and continues with the smallest choice that is left.
//
// For example, a gang needs two of a, b, c and d. No node accepts a, and b and c need the same
// node. After {a, b} fails, each group is tried alone, which rules out a. Then {b, c} fails, so a
// solution lacks c or b. Without c, the smallest choice is {b, d}, and that fits.
//
// The usual cost is one trial. After a failure it is one more per kind of group, and a logarithmic
// number per conflict. Equal siblings are only ever chosen in order, so k of n equal groups have
// one conflict at most. In general the problem is NP-hard, and a budget bounds the search.

/** What a choice is for. Whatever fails for some asks is assumed to fail for more. */
export interface Trial {
  /** @param isWhole  false for a part of a choice, which is only tried to learn from it */
  succeeds(demand: Demand, isWhole: boolean): boolean;
  /** Whether no demand can succeed whose total is at least this. */
  rulesOut?(least: Sum): boolean;
  /** How many trials the search may make; one of many asks counts as several. */
  readonly budget: number;
}

/** The demand that succeeded, or whether the failure of the search is a proof. */
export type ChoiceOutcome = Demand | "none" | "exhausted";

/**
 * Finds a choice for the subgang of a demand with which a trial succeeds. For any other demand, it
 * only makes the trial. Source: B-51.
 */
export function searchChoices(view: View, first: Demand, trial: Trial): ChoiceOutcome {
  if (trial.succeeds(first, true)) return first;
  const { subgang } = first;
  if (subgang === undefined || !hasAlternatives(first)) return "none";
  return new ChoiceSearch(view, first, subgang, trial).run();
}

/** So many asks in a trial, or groups in a choice, cost as much as one more trial. */
const asksPerTrial = 16;
const groupsPerTrial = 256;

class ChoiceSearch {
  private readonly chooser: Chooser;
  private knownTwins: Twins | undefined;
  /** By group, the most asks that a solution can have, and the fewest that are yet to be tried. */
  private readonly limits = new Map<GroupNode, number>();
  private readonly floors = new Map<GroupNode, number>();
  private readonly failed = new Set<string>();
  private trialsLeft: number;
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
    const found = this.isRuledOut() ? undefined : this.search();
    if (found !== undefined) return found;
    const outcome = this.trialsLeft > 0 ? "none" : "exhausted";
    if (!this.twins.hasAffinity) return outcome;
    // A group may fit only beside another, so the failure of a part has proven nothing.
    this.limits.clear();
    this.learns = false;
    this.trialsLeft = maxAffinityChoices;
    return this.search() ?? outcome;
  }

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
    if (least.some(([, amount]) => !Number.isFinite(amount))) return true;
    const needed = least.filter(([, amount]) => amount > 0);
    return trial.rulesOut({
      types: needed.map(([type]) => type),
      amounts: needed.map(([, amount]) => amount),
    });
  }

  private ruleOutSingleGroups(): void {
    const verdicts = new Map<number, boolean>();
    for (const node of this.chooser.nodes) {
      const count = Math.max(1, node.missing);
      if (node.available < count) continue;
      const kind = this.twins.kindOf(node);
      // The other half of the budget is kept for whole choices.
      if (!verdicts.has(kind) && 2 * this.trialsLeft > this.trial.budget)
        verdicts.set(kind, this.tryPart(new Map([[node, count]])));
      if (verdicts.get(kind) === false) this.limits.set(node, 0);
    }
  }

  private search(): Demand | undefined {
    const { chooser, limits, floors } = this;
    this.trialsLeft -= chooser.nodes.length / groupsPerTrial;
    const choice = chooser.choose(this.limitOf, this.twins.twinOf);
    if (choice === undefined) return undefined;
    const found = this.tryWhole(choice);
    if (found !== undefined) return found;
    const conflict = this.findConflict(choice);
    const outerFloors = conflict.map(([node]) => floors.get(node) ?? 0);
    conflict.forEach(([node, count], i) => {
      floors.set(node, Math.max(outerFloors[i] ?? 0, count));
    });
    // Each turn covers the solutions that keep the groups before this one.
    for (const [i, [node, count]] of [...conflict.entries()].reverse()) {
      const floor = outerFloors[i] ?? 0;
      const limit = this.limitOf(node);
      floors.set(node, floor);
      if (count <= floor || this.trialsLeft <= 0) continue;
      limits.set(node, count - 1 < node.missing ? 0 : count - 1);
      const next = this.search();
      if (next !== undefined) return next;
      limits.set(node, limit);
    }
    return undefined;
  }

  /** Groups of a failed choice, of which a solution cannot have all. */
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
    // A limit on a leaf also holds for its later twins, so only the last of them matters.
    for (const [node, count] of [...conflict]) {
      const twin = node.children.length === 0 ? this.twins.twinOf(node) : undefined;
      if (twin !== undefined && (conflict.get(twin) ?? 0) <= count) conflict.delete(twin);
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

  private tryPart(part: Choice): boolean {
    const demand = demandOfPart(this.first.app, this.subgang, part);
    this.trialsLeft -= 1 + demand.asks.length / asksPerTrial;
    return this.trial.succeeds(demand, false);
  }
}

function keyOf(choice: Choice): string {
  return JSON.stringify([...choice].map(([{ name }, count]) => [name, count]));
}
