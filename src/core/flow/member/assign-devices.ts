import { ascending } from "../../base/order.js";
import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import { askedMember, markSiteChanged, sitesOf } from "../../index/nodes/sites.js";
import type { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import { markMemberDirty } from "../../ledger/view.js";
import type { DeviceAssignment } from "../../model/application/allocation.js";

/**
 * Stores the devices that the host chooses for new allocations. Call it once a whole gang is on its
 * nodes, so that the host can arrange the members together.
 */
export function assignDevices(view: View, members: readonly MemberEntry[]): void {
  if (view.host.conditionsOf === undefined) return;
  for (const member of members) {
    const { node, app } = member;
    if (node === null || member.devices !== undefined || !chooseDevices(view, member, node))
      continue;
    // Recovered allocations come without devices, and keep those assumed for them now.
    const open = [...node.members].filter(
      ({ status, devices }) => status === "allocated" && devices === undefined,
    );
    for (const each of open.sort(ascending(({ order }) => order))) {
      each.devices = chooseDevices(view, each, node);
      if (each.devices === undefined) continue;
      markSiteChanged(app.partition, node);
      markMemberDirty(each);
    }
  }
}

/**
 * Stores the devices that the host chooses for a tentative placement, which then keeps them while
 * other members end.
 */
export function assignDevicesIn(
  view: View,
  transaction: Transaction,
  ask: MemberEntry,
  node: NodeEntry,
): void {
  const devices = chooseDevices(view, ask, node);
  if (devices === undefined) return;
  transaction.set(ask, "devices", devices);
  markSiteChanged(transaction.partition, node);
}

function chooseDevices(
  { host }: View,
  member: MemberEntry,
  { site }: NodeEntry,
): DeviceAssignment | undefined {
  const chosen = host
    .conditionsOf?.(askedMember(member), sitesOf(member.app.partition), null)
    ?.assign?.(site);
  if (chosen === undefined) return undefined;
  return Object.freeze(
    Object.fromEntries(
      Object.entries(chosen).map(([type, indexes]) => [type, Object.freeze([...indexes])]),
    ),
  );
}
