import { describe } from "../../base/fail.js";
import { ascending } from "../../base/order.js";
import type { AllocationAsk } from "../../contract/input.js";
import type { NodeEntry, PartitionEntry } from "../../index/entries.js";
import { resizeMember } from "../../ledger/bookkeeping.js";
import { rechargeHeldPlace } from "../../ledger/held-places.js";
import type { View } from "../../ledger/view.js";
import {
  type FlavorSettings,
  flavorOfNode,
  splitFlavorType,
} from "../../model/partition/flavor.js";
import { isSameData } from "../../model/reconfigure.js";
import { typesIn } from "../../model/resources/resources.js";
import { type Refusal, refusal } from "../messages/refusal.js";
import { watchQuotas } from "../queue/watch-quotas.js";
import { loseClaim } from "./decommission.js";

/** Rejects an ask that names an unknown flavor, or that requests a charge such as `gpu@fast`. */
export function refuseFlavors(
  { flavors: { names, settings, isEmpty } }: PartitionEntry,
  { flavors, resourceAsk }: AllocationAsk,
): Refusal | undefined {
  if (isEmpty && flavors === undefined) return undefined;
  const unknown = flavors?.find((name) => !names.includes(name));
  if (unknown !== undefined)
    return refusal(
      "INVALID_ASK",
      `unknown flavor ${describe(unknown)}; the partition has ${names.join(", ") || "none"}`,
    );
  const charge = typesIn(resourceAsk).find((type) => splitFlavorType(settings, type));
  if (charge === undefined) return undefined;
  return refusal("INVALID_ASK", `${charge} is for quotas; request the resource, and set flavors`);
}

/**
 * Moves the charges on a node to its new flavor. Preemptors were checked against the old one, so
 * they plan again.
 */
export function followFlavor(view: View, { members, claims }: NodeEntry): void {
  for (const member of [...members, ...claims].sort(ascending(({ shape }) => shape.arrival))) {
    const { app, size, status, claim } = member;
    if (size.requested === undefined) continue;
    if (status === "held") rechargeHeldPlace(member);
    else if (claim !== null) loseClaim(claim);
    else {
      resizeMember(member, size);
      if (member.releasedFor?.kind === "replacement")
        resizeMember(member.releasedFor.ask, member.releasedFor.ask.size);
      watchQuotas(view, app, size.resources);
    }
  }
}

/** Moves the charges on the nodes to their new flavors after a configuration reload. */
export function followFlavors(
  view: View,
  { flavors, nodes }: PartitionEntry,
  before: FlavorSettings,
): void {
  if (flavors.isEmpty) return;
  const hasSameResources = isSameData(before.flavorResources, flavors.settings.flavorResources);
  for (const node of nodes.values())
    if (!hasSameResources || flavorOfNode(before, node.attributes) !== node.flavor)
      followFlavor(view, node);
}
