// This file suggests what a user could do about a pending ask. Depending on the obstacle, a remedy
// comes about in one of two ways:
//
// - Some obstacles name their own cure: a stopped queue must be started. Such a remedy is not
//   verified, because another obstacle may follow.
// - A lack of capacity or quota needs a search. `enlarge` proposes the smallest increase of quotas
//   and nodes, and `proposeOneStop` proposes a running application to stop. `verifyRemedy` then
//   simulates the proposal.
//
// For example, an ask for 8 GPUs on a full cluster may get two remedies: add one node with 8 GPUs,
// or stop a job that fills a node.

import { optional } from "../../core/base/optional.js";
import { ascending, inOrder } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { ApplicationEntry, MemberEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import type { MemberName } from "../../core/model/application/claim.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { timerKey } from "../../core/model/timer/timer.js";
import { demandFor } from "../obstacles/describe-failure.js";
import { fitsBesideHolders } from "../obstacles/windows.js";
import { enlarge } from "./enlarge.js";
import type { Change, Remedy } from "./explanation.js";
import { findAhead, findApplicationToStop } from "./find-blockers.js";
import { otherConsumers } from "./find-consumers.js";
import {
  type ExplainView,
  isUncontended,
  type Propose,
  remedyOf,
  verifyRemedy,
} from "./verify-remedy.js";

/** Finds alternative remedies for an obstacle, each with the smallest changes that remove it. */
export function findRemedies(
  view: ExplainView,
  ask: MemberEntry,
  obstacle: Obstacle,
): readonly Remedy[] {
  switch (obstacle.kind) {
    // The ask does not fit even an idle cluster, or the planner gave up, so no stop is proposed.
    case "never":
    case "unknown-level":
    case "search-exhausted":
      return proposeAndVerify(view, ask, enlarge);
    case "stopped":
      return [unverifiedRemedy({ kind: "start-queue", path: obstacle.path })];
    case "application-ending":
      return [unverifiedRemedy({ kind: "submit-again" })];
    case "gang-incomplete":
      return [
        unverifiedRemedy({
          kind: "submit-asks",
          missing: obstacle.missing,
          ...optional("members", obstacle.members),
          ...optional("groups", obstacle.groups),
        }),
      ];
    case "placeholders-first":
      return remedyOfAll(withdrawPlaceholders([...ask.app.members.values()]));
    // The ask waits for the placeholders of its task group, which are stopping or still pending.
    case "confirmation": {
      const { taskGroupName } = obstacle;
      const members = [...ask.app.members.values()].filter(
        ({ shape }) => shape.taskGroupName === taskGroupName,
      );
      const leaving = members.filter(({ released, shape }) => released && shape.placeholder);
      return remedyOfAll(confirmReleases(leaving), withdrawPlaceholders(members));
    }
    case "room-kept": {
      const releases = demandFor(view, ask).asks.flatMap(({ claim }) => claim?.releases ?? []);
      return [...remedyOfAll(confirmReleases(releases)), ...proposeAndVerify(view, ask, enlarge)];
    }
    case "unknown-node": {
      const { nodeID } = obstacle;
      return [unverifiedRemedy({ kind: "provide-node", nodeID, shape: ask.size.resources })];
    }
    case "paused":
      return afterBackoff(view, ask, obstacle.until);
    case "window":
      return [...afterWindow(view, ask, obstacle), ...proposeAndVerify(view, ask, enlarge)];
    case "earlier-gang": {
      const ahead = findAhead(view, ask).map(({ submission }) => submission.id);
      return verifyStopping(view, ask, ahead);
    }
    // With `isOwn`, `kept-for-others` names the ask's own application, so no stop is proposed.
    case "kept-for-gang":
    case "kept-for-others":
      return [
        ...proposeAndVerify(view, ask, enlarge),
        ...verifyStopping(view, ask, [obstacle.applicationID]),
      ];
    case "another-starts":
      return [...waitForStartingApps(ask.app), ...proposeAndVerify(view, ask, proposeOneStop)];
    // The remaining obstacles are a lack of quota or of suitable nodes.
    default:
      return [
        ...proposeAndVerify(view, ask, enlarge),
        ...proposeAndVerify(view, ask, proposeOneStop),
      ];
  }
}

function unverifiedRemedy(...changes: readonly Change[]): Remedy {
  return remedyOf(changes, false);
}

function proposeAndVerify(view: ExplainView, ask: MemberEntry, propose: Propose): Remedy[] {
  const changes = propose(view, ask);
  if (changes === undefined || changes.length === 0) return [];
  return isUncontended(view, ask)
    ? [remedyOf(changes, true)]
    : verifyRemedy(view, ask, changes, propose);
}

/**
 * The remedy for an application that is not tried again before `until`: wait, and add whatever it
 * would still lack. The backoff began because no node had capacity, so time alone may not help.
 */
function afterBackoff(view: ExplainView, ask: MemberEntry, until: Millis): Remedy[] {
  const changes = enlarge(view, ask);
  return changes === undefined
    ? []
    : verifyRemedy(view, ask, [...changes, { kind: "wait", until }], enlarge);
}

/**
 * Proposes to wait for the end of a window. Jobs with reservations may take the nodes when they
 * open. So a job with its own reservation waits for its reserved start, and any other gets this
 * remedy only if it fits beside those jobs.
 */
function afterWindow(
  view: View,
  ask: MemberEntry,
  { opensAt, reservation }: Extract<Obstacle, { kind: "window" }>,
): Remedy[] {
  if (reservation !== undefined) return waitUntil(reservation.startAt);
  const fits = opensAt !== null && fitsBesideHolders(view, demandFor(view, ask), opensAt);
  return fits ? waitUntil(opensAt) : [];
}

function proposeOneStop(view: View, ask: MemberEntry): Change[] | undefined {
  const other = findApplicationToStop(view, ask, otherConsumers(ask.app));
  return other && [stopApplication(other.submission.id)];
}

function stopApplication(applicationID: string): Change {
  return { kind: "end-application", applicationID };
}

/**
 * Makes a remedy of stopping the given applications, which have a reservation or wait ahead of the
 * ask. The proposal is not extended.
 */
function verifyStopping(view: ExplainView, ask: MemberEntry, ids: readonly string[]): Remedy[] {
  const others = ids.filter((id) => id !== ask.app.submission.id);
  return others.length === 0
    ? []
    : verifyRemedy(view, ask, others.map(stopApplication), () => undefined);
}

/**
 * Proposes to wait until no application of the queue is Starting. Each becomes Running at the
 * latest when its state timer fires. If one has no such timer, there is no remedy.
 */
function waitForStartingApps({ queue, partition }: ApplicationEntry): Remedy[] {
  const starting = [...queue.applications].filter(({ life }) => life.state === "Starting");
  const due = starting.map(
    ({ submission }) => partition.timers.get(timerKey("state", submission.id))?.dueAt,
  );
  const until = Math.max(...due.map((dueAt) => dueAt ?? Number.POSITIVE_INFINITY));
  return waitUntil(until);
}

function waitUntil(until: Millis | null): Remedy[] {
  if (until === null || !Number.isFinite(until)) return [];
  return [unverifiedRemedy({ kind: "wait", until })];
}

function remedyOfAll(...changes: readonly (Change | undefined)[]): Remedy[] {
  const needed = changes.filter((change) => change !== undefined);
  return needed.length === 0 ? [] : [unverifiedRemedy(...needed)];
}

function withdrawPlaceholders(members: readonly MemberEntry[]): Change | undefined {
  const pending = members.filter(({ status, shape }) => status === "pending" && shape.placeholder);
  if (pending.length === 0) return undefined;
  const allocationKeys = pending.map(({ shape }) => shape.key).sort();
  return { kind: "withdraw-asks", allocationKeys: Object.freeze(allocationKeys) };
}

function confirmReleases(leaving: readonly MemberEntry[]): Change | undefined {
  if (leaving.length === 0) return undefined;
  const releases = leaving.map(({ app, shape }) =>
    Object.freeze({ applicationID: app.submission.id, allocationKey: shape.key }),
  );
  return { kind: "confirm-releases", releases: Object.freeze(releases.sort(byName)) };
}

const byName = inOrder<MemberName>(
  ascending(({ applicationID }) => applicationID),
  ascending(({ allocationKey }) => allocationKey),
);
