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

/** How many candidates are tried per criterion, and how many are screened. */
const maxTries = 5;
const maxScreened = 200;

/**
 * A small application without which an ask would fit. Only likely candidates are tried.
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
      // What a reservation holder takes of the freed capacity shows when the remedy is verified.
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
    // Small applications rarely free enough, so those in the closest domain and the largest follow.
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

/** The gangs that block an ask at the start gate; empty if there are too many. Source: S-23. */
export function findAhead(view: View, ask: MemberEntry): ApplicationEntry[] {
  const ahead = new Set<ApplicationEntry>();
  while (ahead.size < maxTries) {
    const failure = runStartGateFor(view, ask.app, ahead);
    if (failure?.at !== "gang") return [...ahead];
    ahead.add(failure.ahead);
  }
  return [];
}

/** Whether stopping an application would cover a quota shortage. */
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

/** The largest free amount of a resource on any available node. */
function mostFree({ nodes }: PartitionEntry, type: number): number {
  let most = 0;
  for (const node of nodes.values()) if (isOpen(node)) most = Math.max(most, freeOn(node, type));
  return most;
}

/** Whether a node would have as much of a type as is needed without an application. */
function freesNode({ members }: ApplicationEntry, need: number, type: number): boolean {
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
