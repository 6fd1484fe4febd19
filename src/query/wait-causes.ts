// This file sorts waiting jobs into a few causes, so that a report can say what the time in the
// queue was lost to. Each cause points to another remedy:
// - `quota`, `userLimit`: the maximum of a queue, or the limit of a user or group, is used up;
// - `quotaAndCluster`, `userLimitAndCluster`: the same, but the cluster is full too, so a higher
//   quota alone would gain nothing;
// - `clusterFull`: the nodes that the job may use have too little free capacity in total;
// - `fragmentation`: they have enough in total, but not where the job can use it;
// - `reserved`: the job would fit, but the capacity is kept for other work.

import type { HostCallbacks } from "../core/contract/host.js";
import { type Failure, isFailure } from "../core/flow/cycle/failure.js";
import { tryDemand } from "../core/flow/cycle/try-demand.js";
import { eligibleNodes } from "../core/flow/planner/feasibility.js";
import { type Demand, demandOfAsk } from "../core/index/asks/demand.js";
import { demandOf, eligibilityOf, needsNodesAtOnce } from "../core/index/asks/eligibility.js";
import type { AskSet } from "../core/index/entries.js";
import { freeOn } from "../core/index/nodes/capacity.js";
import { findDemandShortage, findFull } from "../core/ledger/shortages.js";
import type { View } from "../core/ledger/view.js";
import type { ApplicationID } from "../core/model/application/application.js";
import { findPartition } from "../core/model/partition/partition.js";
import { amountIn } from "../core/model/resources/amounts.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";
import { describeClaimedNodes } from "./obstacles/describe-failure.js";
import { isGated } from "./obstacles/find-obstacle.js";
import { likeliestVariant } from "./obstacles/flavors.js";
import { describeHeld } from "./obstacles/held-places.js";
import { describeWindows } from "./obstacles/windows.js";

/**
 * The causes of waiting that are counted, in order of precedence for a job whose asks have several.
 */
export const measuredCauses = [
  "quota",
  "quotaAndCluster",
  "userLimitAndCluster",
  "userLimit",
  "clusterFull",
  "fragmentation",
  "reserved",
  "other",
] as const;

/** A cause as it is counted. */
export type MeasuredCause = (typeof measuredCauses)[number];

/** The causes of tables and charts, where `quotaAndCluster` includes `userLimitAndCluster`. */
export const waitCauses = measuredCauses.filter((cause) => cause !== "userLimitAndCluster");

/** A group of pending reasons with the same remedy. */
export type WaitCause = (typeof waitCauses)[number];

/**
 * Reports why the applications of the default partition wait, once for each of their ask sets.
 * It runs the checks behind the pending reasons once per equivalence class and describes nothing,
 * so it is cheap enough for every step of a simulation. It skips ineligible asks.
 */
export function findWaitCauses(
  state: SchedulerState,
  host: HostCallbacks,
  report: (applicationID: ApplicationID, cause: MeasuredCause) => void,
): void {
  lookInto(state, host, (view) => {
    for (const leaf of findPartition(view, undefined)?.queues.values() ?? []) {
      if (leaf.pendingCount === 0) continue;
      for (const { askSets } of leaf.askClasses.values()) {
        let shared: MeasuredCause | undefined;
        for (const askSet of askSets) {
          const { submission, nominatedCount, heldPlaces } = askSet.app;
          // An application with a nomination or a held place has capacity that the rest of its
          // class cannot use. It may wait for another cause, so it does not share its answer.
          const isTypical = nominatedCount === 0 && heldPlaces === null;
          const cause = (isTypical ? shared : undefined) ?? causeOf(view, askSet);
          if (isTypical) shared = cause;
          report(submission.id, cause);
        }
      }
    }
  });
}

/**
 * Finds why an ask set waits, by repeating the scheduler's attempt to place it. As in pending
 * reasons, a reservation is the cause only for work that would otherwise fit.
 */
function causeOf(view: View, askSet: AskSet): MeasuredCause {
  const { first } = askSet.asks;
  const eligibility = eligibilityOf(askSet);
  // An ask that replaces a placeholder already has its capacity. So has one with a claim that only
  // waits for pods to stop on its node.
  if (first === undefined || eligibility === "replacement") return "other";
  if (first.claim !== null && first.claim.releases.length > 0) return "other";
  const demand = likeliestVariant(
    view,
    eligibility === "gang" ? demandOf(askSet) : demandOfAsk(first),
  );
  // The check of quotas is skipped for an application with a nomination or a held place, which may
  // use capacity that is already set aside for it.
  const isPlain = askSet.app.nominatedCount === 0 && askSet.app.heldPlaces === null;
  const shortage = isPlain ? findDemandShortage(demand) : undefined;
  if (shortage !== undefined) return causeOfFailure(view, demand, shortage);
  // The ask has reserved a node and waits for space there, so it lacks nodes.
  if (eligibility === "claim") return causeAtNodes(view, demand);
  // A gang that may start member by member needs a node only for its first ask.
  const outcome = tryDemand(view, needsNodesAtOnce(demand) ? demand : demandOfAsk(first), []);
  if (isFailure(outcome)) return causeOfFailure(view, demand, outcome);
  // It would fit. So it waits for a reservation, if there is one, or behind an earlier gang, if the
  // gangs of its queue start in order.
  return isGated(askSet) || askSet.app.partition.reservations.all.length > 0 ? "reserved" : "other";
}

function causeOfFailure(view: View, demand: Demand, failure: Failure): MeasuredCause {
  switch (failure.at) {
    case "quota": {
      const { scope, resource } = failure;
      if (resource === "start" || resource === "gang") return "other";
      if (scope.isCluster && typeof resource === "number") return "clusterFull";
      const cluster = demand.app.scopes.filter(({ isCluster }) => isCluster);
      const isFull = findFull(cluster, demand.total) !== undefined || lacksNodes(view, demand);
      if (scope.kind === "queue") return isFull ? "quotaAndCluster" : "quota";
      return isFull ? "userLimitAndCluster" : "userLimit";
    }
    case "nodes":
    case "order":
    case "host":
      return (describeClaimedNodes(view, demand.first) ?? describeHeld(view, demand))
        ? "reserved"
        : causeAtNodes(view, demand);
    default:
      return "other";
  }
}

/**
 * Finds the cause for a demand that no node takes although the cluster has enough free capacity.
 * That capacity may be fragmented, or on nodes that the job must not use.
 */
function causeAtNodes(view: View, demand: Demand): MeasuredCause {
  if (describeWindows(view, demand) !== undefined) return "other";
  return lacksNodes(view, demand) ? "clusterFull" : "fragmentation";
}

/** Whether the nodes that pass the host's filter have too little free capacity in total. */
function lacksNodes(view: View, demand: Demand): boolean {
  // Without node filters, every node passes, and the cluster's total is checked elsewhere.
  if (view.host.conditionsOf === undefined) return false;
  const nodes = [...eligibleNodes(view, demand)];
  const isShort = (type: number): boolean =>
    nodes.reduce((sum, node) => sum + freeOn(node, type), 0) < amountIn(demand.total, type);
  return demand.total.types.some(isShort);
}
