// This file finds the applications whose end would unblock a pending ask, for the remedy "stop that
// job".
//
// To try every running application would be too slow. So `candidatesToStop` picks a few by cheap
// tests, and each is then ended in a transaction that is rolled back, to see whether the ask fits.
// Small applications come first, because stopping them loses the least.
//
// For example, an ask needs 4 GPUs, and no node has more than 1 free. Only applications that use at
// least 3 GPUs are candidates, and only if their end would leave 4 free on one node.

import { ascending, inOrder, type Order } from "../../core/base/order.js";
import type { Failure } from "../../core/flow/cycle/failure.js";
import type {
  ApplicationEntry,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
} from "../../core/index/entries.js";
import { freeOn } from "../../core/index/nodes/capacity.js";
import { isOpen } from "../../core/index/nodes/node-index.js";
import { headroomAt } from "../../core/index/queues/headroom.js";
import { occupiesSlotAt } from "../../core/ledger/count-state.js";
import type { Shortage } from "../../core/ledger/shortages.js";
import { tentatively } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import { isEmpty } from "../../core/model/resources/amounts.js";
import { demandFor } from "../obstacles/describe-failure.js";
import { runStartGateFor } from "../obstacles/find-obstacle.js";
import { domainToGrow, isInDomain } from "../obstacles/topology.js";
import { attempt, isWithGang } from "./attempt.js";
import { usedBy } from "./find-consumers.js";
import { firstOf } from "./first-of.js";

/** The most candidates that are tried for each criterion. */
const maxTries = 5;
/** The most applications whose nodes are examined to find candidates for a single ask. */
const maxScreened = 200;

/**
 * Finds a small application without which an ask would fit. Returns undefined if the ask fits
 * already, or none of the likely candidates is enough.
 *
 * @param consumers  the other applications with allocations
 */
export function findApplicationToStop(
  view: View,
  ask: MemberEntry,
  consumers: readonly ApplicationEntry[],
): ApplicationEntry | undefined {
  const failure = attempt(view, ask);
  if (failure === undefined) return undefined;
  const type = ask.app.partition.nodeIndex.scarcestOf(ask.size);
  const smallestFirst = inOrder<ApplicationEntry>(
    ascending((other) => usedBy(other, type)),
    ascending(({ submission }) => submission.id),
  );
  const isEnough = (other: ApplicationEntry) =>
    tentatively(ask.app.partition, (transaction) => {
      transaction.endApplication(other);
      const next = attempt(view, ask);
      // The ask may then be blocked only by another job's reservation. That counts as enough here:
      // the caller's simulation shows whether that job takes the freed capacity.
      return next === undefined || next.at === "reserved";
    });
  return candidatesToStop(view, ask, failure, type, consumers, smallestFirst).find(isEnough);
}

function runsInDomain(
  domain: Readonly<Record<string, string>> = {},
): (app: ApplicationEntry) => boolean {
  return ({ members }) =>
    [...members.values()].some(({ node }) => node !== null && isInDomain(node, domain));
}

/**
 * Picks the few applications that are worth a trial, in the order in which to try them.
 *
 * @param type  the scarcest resource of the ask
 */
function candidatesToStop(
  view: View,
  ask: MemberEntry,
  failure: Failure,
  type: number,
  consumers: readonly ApplicationEntry[],
  smallestFirst: Order<ApplicationEntry>,
): readonly ApplicationEntry[] {
  if (failure.at === "quota") {
    return firstOf(consumers, smallestFirst, maxTries, (other) => freesEnoughQuota(other, failure));
  }
  if (isWithGang(ask)) {
    // Small applications rarely free enough for a gang. So three lists are tried in turn: the
    // smallest, the smallest in the domain that is closest to holding the gang, and the largest.
    // The last is reversed, so that it too begins with its smallest.
    const largest = firstOf(consumers, (a, b) => smallestFirst(b, a), maxTries).reverse();
    return [
      ...new Set([
        ...firstOf(consumers, smallestFirst, maxTries),
        ...firstOf(
          consumers,
          smallestFirst,
          maxTries,
          runsInDomain(domainToGrow(view, demandFor(view, ask))),
        ),
        ...largest,
      ]),
    ];
  }
  // A single ask needs one node. An application must use at least what the emptiest node lacks.
  const need = ask.size.amounts[ask.size.types.indexOf(type)] ?? 0;
  const missing = need - mostFree(ask.app.partition, type);
  const large = firstOf(
    consumers,
    smallestFirst,
    maxScreened,
    (other) => usedBy(other, type) >= missing,
  );
  return large.filter((other) => freesNode(other, need, type)).slice(0, maxTries);
}

/**
 * Finds the waiting gangs that block an ask at the start gate of its queue, where a gang must wait
 * behind an earlier one that needs the same resources. Each one found is treated as removed, to
 * reveal the next. Returns none if there are `maxTries` or more, which is no useful advice.
 */
export function findAhead(view: View, ask: MemberEntry): ApplicationEntry[] {
  const ahead = new Set<ApplicationEntry>();
  while (ahead.size < maxTries) {
    const failure = runStartGateFor(view, ask.app, ahead);
    if (failure?.at !== "gang") return [...ahead];
    ahead.add(failure.ahead);
  }
  return [];
}

function freesEnoughQuota(other: ApplicationEntry, { scope, resource, need }: Shortage): boolean {
  if (!other.scopes.includes(scope)) return false;
  if (resource === "slot") return occupiesSlotAt(other, scope);
  if (resource === "guarantee") return scope.neverPreempt?.has(other) === true;
  if (resource === "start") return other.life.state === "Starting";
  if (resource === "gang") return !isEmpty(other.gangReserved);

  return (
    usedBy(other, resource) + (other.gangReserved[resource] ?? 0) >=
    need - headroomAt(scope, resource)
  );
}

function mostFree({ nodes }: PartitionEntry, type: number): number {
  let most = 0;
  for (const node of nodes.values()) if (isOpen(node)) most = Math.max(most, freeOn(node, type));
  return most;
}

function freesNode({ members }: ApplicationEntry, need: number, type: number): boolean {
  // What each node would have free without the members that have been visited so far.
  const free = new Map<NodeEntry, number>();
  for (const { node, size } of members.values()) {
    if (node === null || !isOpen(node)) continue;
    const own = size.amounts[size.types.indexOf(type)] ?? 0;
    const available = (free.get(node) ?? freeOn(node, type)) + own;
    if (available >= need) return true;
    free.set(node, available);
  }
  return false;
}
