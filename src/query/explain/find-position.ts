import type { Order } from "../../core/base/order.js";
import { findNext } from "../../core/flow/cycle/decide.js";
import { membersOf } from "../../core/flow/cycle/decision.js";
import { isRepair, reservationsAhead } from "../../core/flow/reservation/precedence.js";
import type { Demand } from "../../core/index/asks/demand.js";
import { findGangDemand, listSubgangDemands } from "../../core/index/asks/eligibility.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../../core/index/entries.js";
import { gangsUnderRepair } from "../../core/index/reservations/holder-candidates.js";
import { comparePriority } from "../../core/ledger/entitlement/priority.js";
import type { View } from "../../core/ledger/view.js";
import { pendingOrder, queueOrder } from "../../core/policy/queue-order/queue-order.js";
import { demandFor } from "../obstacles/describe-failure.js";
import type { Rival, Turn, TurnKey } from "./explanation.js";
import { firstOf } from "./first-of.js";

const maxNamed = 10;

/**
 * The position of an ask in its leaf and at each level above.
 *
 * @param isFree  whether the ask has no obstacle, and so may be next
 */
export function findPosition(view: View, ask: MemberEntry, isFree: boolean): Turn {
  const { app } = ask;
  const next = isFree ? findNext(view, app.partition) : undefined;
  const isPlaced = next !== undefined && next.kind !== "reserve" && next.kind !== "cancel";
  const privileged = findPrivileged(demandFor(view, ask));
  const order = (a: ApplicationEntry, b: ApplicationEntry): number =>
    a.rank && b.rank ? app.queue.rankOrder(a.rank, b.rank) : 0;
  const inLeaf: ApplicationEntry[] = [];
  for (const other of app.queue.applications)
    if (order(other, app) < 0 && !privileged.has(other)) inLeaf.push(other);
  const first = firstOf(inLeaf, order, maxNamed).map(
    (other) => [other, keyInLeaf(other, app)] as const,
  );
  const named = [...privileged, ...first].slice(0, maxNamed);
  return Object.freeze({
    isNext: isPlaced && membersOf(next).includes(ask),
    ahead: privileged.size + inLeaf.length,
    applications: Object.freeze(
      named.map(([{ submission }, by]) => Object.freeze({ name: submission.id, by })),
    ),
    queues: Object.freeze(queuesBefore(app.queue)),
  });
}

/** The repairs and reservation holders of any queue that precede a demand. */
function findPrivileged(demand: Demand): ReadonlyMap<ApplicationEntry, TurnKey> {
  const found = new Map<ApplicationEntry, TurnKey>();
  for (const app of isRepair(demand) ? [] : gangsUnderRepair(demand.app.partition)) {
    const repair = app.gangState?.tree
      ? [...listSubgangDemands(app)].find(isRepair)
      : findGangDemand(app);
    if (repair !== undefined && comparePriority(repair, demand) >= 0) found.set(app, "repair");
  }
  for (const { app } of [...reservationsAhead(demand)].reverse())
    if (!found.has(app)) found.set(app, "reservation");
  found.delete(demand.app);
  return found;
}

function keyInLeaf(first: ApplicationEntry, other: ApplicationEntry): TurnKey {
  if (first.rank === null || other.rank === null) return "name";
  const { rankOrder, settings } = first.queue;
  const hasSortKey = (first.submission.sortKey ?? other.submission.sortKey) !== undefined;
  const keys = [
    ["priority", "priority"],
    ["tier", first.rank.tier < 0 ? "repair" : "minimum"],
    [
      "submittedAt",
      hasSortKey ? "sort-key" : settings.applicationSortPolicy === "due" ? "due" : "age",
    ],
    ["shares", "share"],
    ["arrival", "age"],
  ] as const;
  return keyBetween(first.rank, other.rank, rankOrder, keys) ?? "name";
}

function queuesBefore(leaf: QueueEntry): Rival[] {
  const rivals: Rival[] = [];
  for (let queue = leaf; queue.parent !== null; queue = queue.parent) {
    const { waiting, settings } = queue.parent;
    const siblings: QueueEntry[] = [];
    for (const sibling of waiting) {
      if (sibling === queue || siblings.length === maxNamed) break;
      siblings.push(sibling);
    }
    const keys = [
      ["priority", "priority"],
      ["share", "share"],
      ["waitingSince", "age"],
    ] as const;
    for (const sibling of siblings) {
      const by =
        keyBetween(sibling, queue, queueOrder(settings), keys) ?? demandOrName(sibling, queue);
      rivals.push(Object.freeze({ name: sibling.path, by }));
    }
  }
  return rivals;
}

function demandOrName(first: QueueEntry, other: QueueEntry): TurnKey {
  return pendingOrder(first, other) === 0 ? "name" : "demand";
}

/** The sort key that decides between two items: swapping its values reverses their order. */
function keyBetween<Keys extends object>(
  first: Keys,
  other: Keys,
  order: Order<Keys>,
  keys: readonly (readonly [keyof Keys, TurnKey])[],
): TurnKey | undefined {
  if (order(first, other) >= 0) return undefined;
  return keys.find(
    ([key]) => order({ ...first, [key]: other[key] }, { ...other, [key]: first[key] }) > 0,
  )?.[1];
}
