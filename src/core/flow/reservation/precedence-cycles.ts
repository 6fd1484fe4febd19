// Precedence can form a cycle: an owner displaces an urgent borrower, an earlier job of its leaf
// that would borrow displaces the owner, and the urgent job displaces that one. Somewhere in such a
// cycle, a job takes from one with a stronger claim, and the cycle is cut there. When the owner
// reserves again, its row names the urgent job as a contender. While that waits, the owner hands
// over to no weaker job that would lose to it. Without the row, every call would go round again.

import { optional } from "../../base/optional.js";
import { type Demand, demandOfAsk } from "../../index/asks/demand.js";
import { findGangDemandFor } from "../../index/asks/eligibility.js";
import { variantIn } from "../../index/asks/variants.js";
import { queuesUp } from "../../index/queues/find-up.js";
import { findGuarantor } from "../../ledger/entitlement/guarantees.js";
import { comparePriority } from "../../ledger/entitlement/priority.js";
import type { Contender } from "../../model/partition/reservation.js";
import { hasAged } from "./aging.js";

/** The demands that have displaced a demand's application since the last step. */
export function displacersOf({ app }: Demand): readonly Demand[] {
  return app.partition.reservations.displacedBy.get(app) ?? [];
}

/** Records that a holder has to make way for a demand. */
export function noteDisplaced(holder: Demand, by: Demand): void {
  holder.app.partition.reservations.displacedBy.set(holder.app, [...displacersOf(holder), by]);
}

/**
 * Compares the depth of the guarantee that covers each demand, and then the priority. Among equals,
 * a demand is weaker if only its queue's share speaks for it.
 */
export function hasWeakerClaim(demand: Demand, other: Demand): boolean {
  const lead = guaranteeDepth(demand) - guaranteeDepth(other) || comparePriority(demand, other);
  if (lead !== 0 || demand.app.queue === other.app.queue) return lead < 0;
  return !hasAged(demand) && demand.app.gangState?.isUnderRepair !== true;
}

function guaranteeDepth(demand: Demand): number {
  const guarantor = findGuarantor(demand);
  return guarantor === undefined ? 0 : queuesUp(guarantor).length;
}

/** For a new holder: the jobs that got its earlier reservations by way of a weaker job. */
export function findContenders(holder: Demand): readonly Contender[] | undefined {
  const weaker = displacersOf(holder).filter((each) => hasWeakerClaim(each, holder));
  const found = new Map<string, Contender>();
  for (const { app, first, flavor } of weaker.flatMap(displacersOf)) {
    const name = { applicationID: app.submission.id, allocationKey: first.shape.key };
    const contender = Object.freeze({ ...name, ...optional("flavor", flavor) });
    found.set(JSON.stringify(contender), contender);
  }
  return found.size > 0 ? Object.freeze([...found.values()]) : undefined;
}

/** The demands of a holder's contenders that still wait. */
export function listContenders({ app }: Demand, contenders: readonly Contender[]): Demand[] {
  return contenders.flatMap(({ applicationID, allocationKey, flavor }) => {
    const ask = app.partition.applications.get(applicationID)?.members.get(allocationKey);
    if (ask?.status !== "pending" || ask.claim !== null) return [];
    return [variantIn(findGangDemandFor(ask) ?? demandOfAsk(ask), flavor)];
  });
}
