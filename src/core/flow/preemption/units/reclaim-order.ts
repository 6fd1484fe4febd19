// A reclaim is legal if, in some order, each victim is taken from a queue that still borrows. For
// example, a queue borrows 3 GPUs and has lost a task of 4, so a task of 2 is refused. But 2 and
// then 4 is a legal order, which this file finds.

import type { MemberEntry } from "../../../index/entries.js";
import { contains } from "../../../index/queues/find-up.js";
import { isOutsider, noLoss } from "../../../ledger/entitlement/borrowing.js";
import { topOfBranch } from "../../../ledger/entitlement/guarantees.js";
import { isAtMost } from "../../../model/resources/amounts.js";
import { surplusAround } from "./victim-cost.js";
import type { VictimSet } from "./victim-set.js";
import type { Candidate, VictimUnit } from "./victim-unit.js";

/** The victims that one `VictimSet` has reclaimed for a guarantee, whose order may change. */
export class ReclaimOrder {
  /**
   * Includes the units that were spared again. Units that the rules judge alike, such as tasks of
   * one queue and size, share a list.
   */
  private readonly reclaimed = new Map<string, VictimUnit[]>();

  constructor(private readonly victims: VictimSet) {}

  /** Records a reclaimed unit, until its eviction is rolled back. */
  add(unit: VictimUnit): void {
    const { app, size, cost, members } = unit;
    // The key has all that the rules judge.
    const kind = `${app.queue.path} ${size.types} ${size.amounts} ${cost.isSurplus} ${members.every(isTask)} ${isOutsider(app)}`;
    const alike = this.reclaimed.getOrInsert(kind, []);
    alike.push(unit);
    this.victims.transaction.onRollback(() =>
      alike.length > 1 ? alike.pop() : this.reclaimed.delete(kind),
    );
  }

  /**
   * Finds a rule for a unit that was refused as the next victim, but would be legal as an earlier
   * one. It puts back chosen victims that could go after the unit, one at a time, and asks the
   * rules again. Putting one back never blocks another.
   */
  ruleBeforeOthers(unit: Candidate): VictimUnit["rule"] | undefined {
    const { victims, reclaimed } = this;
    const { rules, transaction } = victims;
    if (reclaimed.size === 0 || rules.preemptor === null) return undefined;
    // Only the victims below `top` affect whether the unit is legal.
    const top = topOfBranch(unit.app.queue, rules.preemptor.queue);
    // A quick filter: whether a chosen victim might be legal if it went after the unit.
    const mayGoLast = ({ app, size, members }: VictimUnit): boolean => {
      if (!contains(top, app.queue)) return false;
      // A victim of another leaf is judged by other queues, so it is always worth a try.
      if (app.queue !== unit.app.queue) return true;
      // A unit that has the set's `surplusIn` is part of a gang's minimum. It was judged as if its
      // queue had lost all surplus members, and may have been refused only for that. A task is
      // judged by the queue's full usage, so it may be legal as the last victim whatever its size.
      const isJudgedWithoutSurplus =
        top.surplusGangs.size > 0 && unit.surplusIn === victims.surplusIn;
      if (isJudgedWithoutSurplus && members.every(isTask)) return true;
      // The unit was refused as the last victim. A victim of its leaf that is no larger would be
      // refused there too, so only a larger one is worth a try.
      return !isAtMost(size, unit.size);
    };
    // Whether a victim is still evicted, and may change places with the unit. A member of the
    // unit's own gang may not if the gang has surplus, because the order decides which members are
    // surplus.
    const isSeparate = (other: VictimUnit): boolean =>
      victims.isChosen(other) && !(other.app === unit.app && unit.app.gangState?.hasSurplus);
    // Puts back one victim of a list in `reclaimed`, and returns whether it did. The units of a
    // list are interchangeable, so the first answers the quick filter for all, and only one is
    // tried.
    const putBack = (alike: readonly VictimUnit[]): boolean => {
      const other = alike[0] && mayGoLast(alike[0]) && alike.find(isSeparate);
      return !!other && transaction.attempt(() => this.spareIfLegalAfter(other, unit));
    };
    const checkpoint = transaction.checkpoint();
    let rule: VictimUnit["rule"] | undefined;
    while (!rule && [...reclaimed.values()].some(putBack)) rule = rules.ruleFor(unit);
    transaction.rollback(checkpoint);
    return rule;
  }

  /**
   * Spares a victim, and returns whether it could be reclaimed again after the other unit is
   * evicted. The victim stays spared either way; the caller rolls back.
   */
  private spareIfLegalAfter(victim: VictimUnit, { app, members, size, cost }: Candidate): boolean {
    const { victims } = this;
    victims.spare(victim);
    const checkpoint = victims.transaction.checkpoint();
    victims.evict({ app, members, size, cost, rule: "guarantee" });
    const [first, second] = victim.members;
    // Only a single member or an optional group can be surplus. In this new order, the victim is no
    // longer surplus if its gang has lost other members since.
    const isSurplus = first && (!second || victim.cost.isSurplus) && victims.isSurplus(first);
    // As in `unitOf`, a part of a minimum is judged without its queue's surplus members.
    const surplusIn = isSurplus ? noLoss.surplusIn : victims.surplusIn;
    const isLegal = victims.rules.ruleFor({ ...victim, surplusIn }) === "guarantee";
    victims.transaction.rollback(checkpoint);
    return isLegal;
  }
}

/** Whether a member counts towards no gang's minimum. */
const isTask = (member: MemberEntry): boolean => !Number.isFinite(surplusAround(member));
