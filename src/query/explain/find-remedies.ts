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

/**
 * The smallest changes that remove an obstacle: more capacity or quota, or less other work.
 * Source: L-02.
 */
export function findRemedies(
  view: ExplainView,
  ask: MemberEntry,
  obstacle: Obstacle,
): readonly Remedy[] {
  switch (obstacle.kind) {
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
    case "kept-for-gang":
    case "kept-for-others":
      return [
        ...proposeAndVerify(view, ask, enlarge),
        ...verifyStopping(view, ask, [obstacle.applicationID]),
      ];
    case "another-starts":
      return [...waitForStartingApps(ask.app), ...proposeAndVerify(view, ask, proposeOneStop)];
    default:
      return [
        ...proposeAndVerify(view, ask, enlarge),
        ...proposeAndVerify(view, ask, proposeOneStop),
      ];
  }
}

/** A remedy that removes this obstacle, though another may follow. */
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

/** Backoff began because no node had capacity, so time alone may not help. Source: C-38. */
function afterBackoff(view: ExplainView, ask: MemberEntry, until: Millis): Remedy[] {
  const changes = enlarge(view, ask);
  return changes === undefined
    ? []
    : verifyRemedy(view, ask, [...changes, { kind: "wait", until }], enlarge);
}

/** Holders ahead may take the nodes when they open, so a reserved start takes precedence. */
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

/** Stopping the applications that hold a reservation or block the start gate. */
function verifyStopping(view: ExplainView, ask: MemberEntry, ids: readonly string[]): Remedy[] {
  const others = ids.filter((id) => id !== ask.app.submission.id);
  return others.length === 0
    ? []
    : verifyRemedy(view, ask, others.map(stopApplication), () => undefined);
}

/** A Starting application becomes Running at its timeout at the latest. Source: G-16. */
function waitForStartingApps({ queue, partition }: ApplicationEntry): Remedy[] {
  const starting = [...queue.applications].filter(({ life }) => life.state === "Starting");
  const due = starting.map(
    ({ submission }) => partition.timers.get(timerKey("state", submission.id))?.dueAt,
  );
  const until = Math.max(...due.map((dueAt) => dueAt ?? Number.POSITIVE_INFINITY));
  return waitUntil(until);
}

function waitUntil(until: Millis | null): Remedy[] {
  return until !== null && Number.isFinite(until)
    ? [unverifiedRemedy({ kind: "wait", until })]
    : [];
}

/** One remedy with the changes that are defined, if any. */
function remedyOfAll(...changes: readonly (Change | undefined)[]): Remedy[] {
  const needed = changes.filter((change) => change !== undefined);
  return needed.length === 0 ? [] : [unverifiedRemedy(...needed)];
}

/** Withdraws the pending placeholders among some members. */
function withdrawPlaceholders(members: readonly MemberEntry[]): Change | undefined {
  const pending = members.filter(({ status, shape }) => status === "pending" && shape.placeholder);
  if (pending.length === 0) return undefined;
  const allocationKeys = pending.map(({ shape }) => shape.key).sort();
  return { kind: "withdraw-asks", allocationKeys: Object.freeze(allocationKeys) };
}

/** Confirms the pending releases of some allocations. */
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
