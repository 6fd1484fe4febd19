import { ascending } from "../../core/base/order.js";
import { isInfeasible } from "../../core/flow/planner/feasibility.js";
import { isPlan, planPlacement } from "../../core/flow/planner/plan.js";
import type { Demand } from "../../core/index/asks/demand.js";
import type { MemberEntry } from "../../core/index/entries.js";
import { heldPlacesOf, placesFor } from "../../core/ledger/held-places.js";
import { findDemandShortage } from "../../core/ledger/shortages.js";
import { tentatively } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";

/**
 * The places that hold a resource which a demand wants, oldest first. They include those of its own
 * application that it cannot take. If it lacks quota, only places within that quota count.
 */
export function heldAgainst(view: View, demand: Demand): MemberEntry[] {
  const { app, total } = demand;
  const { holding, root } = app.partition;
  if (holding.size === 0 || isInfeasible(view, demand)) return [];
  const own = new Set(placesFor(demand));
  const scope = findDemandShortage(demand)?.scope ?? root;
  return [...holding]
    .filter(({ scopes }) => scopes.includes(scope))
    .flatMap((holder) => heldPlacesOf(holder))
    .filter(
      (place) => !own.has(place) && place.size.types.some((type) => total.types.includes(type)),
    )
    .sort(ascending(({ order }) => order));
}

/**
 * The held places without which a demand would start: those on the nodes that it would take, or
 * else all that are held against it. Empty if it would not start anyway.
 */
export function findPlacesInWay(
  view: View,
  demand: Demand,
): { readonly places: readonly MemberEntry[]; readonly nodes: number } {
  const places = heldAgainst(view, demand);
  if (places.length === 0) return { places, nodes: 0 };
  const plan = tentatively(demand.app.partition, (transaction) => {
    transaction.liftHeldPlaces(demand);
    for (const place of places) transaction.evict(place);
    return findDemandShortage(demand) ?? planPlacement(view, transaction, demand);
  });
  if (!isPlan(plan)) return { places: [], nodes: 0 };
  const inWay = places.filter((place) => plan.some(({ node }) => node === place.node));
  const nodes = new Set(inWay.map(({ node }) => node)).size;
  return { places: nodes > 0 ? inWay : places, nodes };
}

/** The pending reason of a demand that would fit if no capacity were held for expected members. */
export function describeHeld(view: View, demand: Demand): Obstacle | undefined {
  const { places, nodes } = findPlacesInWay(view, demand);
  if (places.length === 0) return undefined;
  const other = places.find(({ app }) => app !== demand.app);
  return {
    kind: "kept-for-others",
    nodes,
    applicationID: (other?.app ?? demand.app).submission.id,
    ...(other === undefined && { isOwn: true }),
  };
}
