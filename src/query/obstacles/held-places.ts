import { ascending } from "../../core/base/order.js";
import { isPlan, planPlacement } from "../../core/flow/planner/plan.js";
import type { Demand } from "../../core/index/asks/demand.js";
import type { MemberEntry } from "../../core/index/entries.js";
import { heldPlacesOf } from "../../core/ledger/held-places.js";
import { findDemandShortage } from "../../core/ledger/shortages.js";
import { tentatively } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";

/** The places of other applications that hold a resource which an ask wants, oldest first. */
export function heldAgainst({ app, size }: MemberEntry): MemberEntry[] {
  return [...app.partition.holding]
    .filter((other) => other !== app)
    .flatMap((other) => heldPlacesOf(other))
    .filter((place) => place.size.types.some((type) => size.types.includes(type)))
    .sort(ascending(({ order }) => order));
}

/** The pending reason of a demand that would fit if no capacity were held for expected members. */
export function describeHeld(view: View, demand: Demand): Obstacle | undefined {
  const places = heldAgainst(demand.first);
  const [first] = places;
  if (first === undefined) return undefined;
  const plan = tentatively(demand.app.partition, (transaction) => {
    for (const place of places) transaction.evict(place);
    return findDemandShortage(demand) ?? planPlacement(view, transaction, demand);
  });
  if (!isPlan(plan)) return undefined;
  const inWay = places.filter((place) => plan.some(({ node }) => node === place.node));
  const { applicationID } = (inWay[0] ?? first).shape;
  return {
    kind: "kept-for-others",
    nodes: new Set(inWay.map(({ node }) => node)).size,
    applicationID,
  };
}
