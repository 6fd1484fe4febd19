import { unreachable } from "../../core/base/fail.js";
import type { Stop } from "../../core/flow/cycle/stop.js";
import { tallyRefusals } from "../../core/flow/member/tally-refusals.js";
import { isInfeasible } from "../../core/flow/planner/feasibility.js";
import type { Reserved } from "../../core/flow/reservation/backfill.js";
import { courseOf, demandOf, needsNodesAtOnce } from "../../core/index/course.js";
import type { ApplicationEntry, MemberEntry } from "../../core/index/entries.js";
import { isOpen } from "../../core/index/node-index.js";
import { ceilingOf, couldHold, fitsOn, freeOn } from "../../core/index/scarcity.js";
import { accountName } from "../../core/index/usage.js";
import { findOutOfReach, type Shortage } from "../../core/ledger/accounts.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { Amounts } from "../../core/model/resources/amounts.js";
import type { Resources } from "../../core/model/resources/resources.js";

/** What stopped an ask, with its numbers. Source: L-01, L-16. */
export function describeStop(view: View, ask: MemberEntry, stop: Stop): Obstacle {
  const always = findNever(view, ask, stop);
  if (always === undefined) return describe(view, ask, stop);
  return { kind: "never", because: Object.freeze(describe(view, ask, always)) };
}

function describe(view: View, ask: MemberEntry, stop: Stop): Obstacle {
  switch (stop.at) {
    case "account":
      return describeShortage(view, ask, stop);
    case "nodes":
      return describeKept(ask) ?? describeNodes(view, ask);
    case "reserved":
      return describeReserved(ask, stop);
    case "victims": {
      const members = membersWith(ask);
      const releases = members.reduce((sum, { claim }) => sum + (claim?.releases.length ?? 0), 0);
      const node = (ask.claim ?? members.find(({ claim }) => claim !== null)?.claim)?.node;
      return { kind: "room-kept", nodeID: node?.id ?? "", releases };
    }
    case "gang":
      return { kind: "earlier-gang", applicationID: stop.ahead.submission.id };
    case "unknown-node":
      return { kind: "unknown-node", nodeID: stop.nodeID };
    case "order":
      return describeOrder(ask);
    case "host":
      return describeRefusals(view, ask);
    default:
      return unreachable(stop);
  }
}

/** What would stop it even if nobody else held anything, nor was ahead of it. */
function findNever(view: View, { app, size, bundle }: MemberEntry, stop: Stop): Stop | undefined {
  if (stop.at === "host" || stop.at === "unknown-node") return undefined;
  if (stop.at === "account" && typeof stop.what !== "number") return undefined;
  const isFit = app.partition.choices.startGate === "fit";
  const atNodes: Stop = stop.at === "order" ? stop : { at: "nodes", size };
  if (bundle !== null && courseOf(bundle) === "gang") {
    const demand = demandOf(bundle);
    return findOutOfReach(demand) ?? (isInfeasible(view, demand) ? atNodes : undefined);
  }
  if (stop.at === "account" && typeof stop.what === "number" && !stop.account.isCluster) {
    return stop.need > ceilingOf(stop.account, stop.what) ? stop : undefined;
  }
  return isFit && emptyNodesFor(app, size) === 0 ? stop : undefined;
}

function describeOrder(ask: MemberEntry): Obstacle {
  return { kind: "gang-does-not-pack", members: membersWith(ask).length };
}

/** Members of a gang may be in each other's way only, where each alone would be accepted. */
function describeRefusals(view: View, ask: MemberEntry): Obstacle {
  const reasons = tallyRefusals(view, ask);
  return reasons.length === 0 ? describeOrder(ask) : { kind: "refused", reasons };
}

function describeShortage(view: View, { bundle }: MemberEntry, shortage: Shortage): Obstacle {
  const { account, what, need: wanted } = shortage;
  const { path, placesTaken, maxApplications, owed } = account;
  const at = accountName(account);

  if (what === "start") return { kind: "another-starts", path };
  if (what === "gang") {
    return { kind: "another-gang-builds", path, missing: view.names.resourcesOf(owed) };
  }
  if (what === "place") {
    return { kind: "applications-full", at, running: placesTaken, max: maxApplications };
  }
  const lack = {
    at,
    resource: view.names.nameOf(what),
    used: account.allocated[what] ?? 0,
    max: ceilingOf(account, what),
    wanted,
  };
  // The gate `quota` does not look at the cluster: there the ask itself was stopped.
  const demand = bundle && demandOf(bundle);
  const isGate = demand?.isGang && (!account.isCluster || needsNodesAtOnce(demand));
  if (!isGate) return { kind: "account-full", ...lack };
  return { kind: "start-gate", owed: owed[what] ?? 0, ...lack };
}

/** Nodes that would take it if they were not kept for others. Source: C-60. */
function describeKept({ app, size }: MemberEntry): Obstacle | undefined {
  const kept = [...app.partition.nodes.values()].filter(
    (node) => node.schedulable && !isOpen(node) && fitsOn(node, size),
  );
  const [claimant] = kept.flatMap(({ claims }) => [...claims].map(({ app }) => app));
  if (claimant === undefined) return undefined;
  const { id: applicationID } = claimant.submission;
  return { kind: "kept-for-others", nodes: kept.length, applicationID };
}

function describeNodes(view: View, ask: MemberEntry): Obstacle {
  const { app, size } = ask;
  return {
    kind: "no-node",
    wanted: size.resources,
    members: membersWith(ask).length,
    emptyNodes: emptyNodesFor(app, size),
    mostFree: mostFree(view, app, size.types),
  };
}

/** How many nodes would hold a size if nothing stood on them. */
function emptyNodesFor({ partition }: ApplicationEntry, size: MemberEntry["size"]): number {
  let count = 0;
  for (const node of partition.nodes.values()) {
    if (node.schedulable && couldHold(node, size)) count += 1;
  }
  return count;
}

/** The most that any one node has free of each of these types; not all of it on the same node. */
function mostFree(
  view: View,
  { partition }: ApplicationEntry,
  types: readonly number[],
): Resources {
  const most: Amounts = [];
  for (const node of partition.nodes.values()) {
    if (!node.schedulable) continue;
    for (const type of types) most[type] = Math.max(most[type] ?? 0, freeOn(node, type));
  }
  return view.names.resourcesOf(most);
}

/** The asks that are placed in one step with an ask. */
export function membersWith(ask: MemberEntry): readonly MemberEntry[] {
  return ask.bundle === null ? [ask] : demandOf(ask.bundle).asks;
}

function describeReserved({ size }: MemberEntry, { reservation, account }: Reserved): Obstacle {
  const { applicationID } = reservation.row;
  if (account !== null) return { kind: "kept-for-gang", at: accountName(account), applicationID };
  const nodes = [...reservation.nodes.keys()].filter((node) => fitsOn(node, size)).length;
  return { kind: "kept-for-others", nodes, applicationID };
}
