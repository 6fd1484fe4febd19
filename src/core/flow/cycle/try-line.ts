import { must } from "../../base/fail.js";
import { delist, isHeld, sortBy } from "../../index/bundle.js";
import { courseOf, demandOf } from "../../index/course.js";
import { heedsNobody } from "../../index/door.js";
import type { Bundle, MemberEntry } from "../../index/entries.js";
import { fileMoved, noteApplication } from "../../index/file-application.js";
import type { GangState } from "../../index/gang-state.js";
import type { Line } from "../../index/line.js";
import type { View } from "../../ledger/view.js";
import { termsOf } from "../member/terms.js";
import { conditionsKeyOf } from "../planner/plan.js";
import { reservationsInWay } from "../reservation/backfill.js";
import { runTimeAgainst } from "../reservation/run-time.js";
import type { Decision } from "./decision.js";
import { findToKeep } from "./find-to-keep.js";
import { isAtNodes, isStop, type Stop, stopLine } from "./stop.js";
import { tryAsk } from "./try-ask.js";
import { tryDemand } from "./try-demand.js";

/** A bundle that can be placed now. */
export interface Placeable {
  readonly bundle: Bundle;
  readonly decision: Decision;
}

/**
 * Tries the first bundle of a line and, where a reservation blocks that, the first that is expected
 * to end in time. On failure the line waits, or the bundle that the host refused leaves it.
 * Source: C-41, B-31, L-03.
 */
export function tryLine(view: View, line: Line, first: Bundle): Placeable | undefined {
  const { partition } = first.app;
  let bundle = first;
  let outcome = tryBundle(view, bundle);
  const isReserved = outcome !== undefined && isStop(outcome) && outcome.at === "reserved";
  for (const reservation of isReserved && line.bundles.size > 1
    ? reservationsInWay(view, demandOf(first))
    : []) {
    const shorter = line.bundles.findAtMost(
      runTimeAgainst(view, reservation),
      reservation.startAt - view.now,
    );
    if (shorter === undefined || shorter === bundle) continue;
    bundle = shorter;
    outcome = tryBundle(view, bundle);
    if (outcome === undefined || !isStop(outcome)) break;
  }
  if (outcome === undefined) return undefined;
  if (!isStop(outcome)) return { bundle, decision: outcome };
  stopLine(partition, line, outcome);
  const { isRipe, shape } = must(bundle.asks.first, "a bundle in a line has an ask");
  if (isRipe || (shape.requiredNode !== null && isAtNodes(outcome)))
    partition.waiting.forUnreservedNode.wait(line, 0);
  return undefined;
}

/**
 * Undefined: the host refused it, and it has left its line, whose other bundles may fare better.
 */
function tryBundle(view: View, bundle: Bundle): Decision | Stop | undefined {
  const { app } = bundle;
  const outcome =
    app.gangState !== null && courseOf(bundle) === "gang"
      ? tryGang(view, app.gangState)
      : trySingle(view, must(bundle.asks.first, "a bundle in a line has an ask"));
  if (outcome !== undefined) return outcome;
  noteApplication(app);
  fileMoved(app.partition);
  return undefined;
}

function tryGang(view: View, gang: GangState): Decision | Stop | undefined {
  const { demand } = gang;
  const outcome = tryDemand(view, demand);
  if (!isStop(outcome) || !("heeds" in outcome)) return outcome;
  const conditions = conditionsKeyOf(view, demand) || `of ${demand.app.submission.id}`;
  if (conditions === gang.conditions) return outcome;
  gang.conditions = conditions;
  gang.isUnfiled = true;
  return undefined;
}

const refusedLikeOthers: Stop = { at: "host", heeds: heedsNobody };

function trySingle(view: View, ask: MemberEntry): Decision | Stop | undefined {
  const terms = termsOf(view, ask);
  const { key } = terms;
  const isSorted = key === ask.conditions;
  const isKnownRefused =
    key !== undefined &&
    !isSorted &&
    ask.app.partition.reservations.all.length === 0 &&
    isHeld(ask, key);
  const outcome = isKnownRefused ? refusedLikeOthers : tryAsk(view, ask, terms);
  if (!isStop(outcome)) return outcome;
  const mayKeep = ask.isRipe && ask.claim === null && isAtNodes(outcome);
  const kept = mayKeep ? findToKeep(ask, terms) : undefined;
  if (kept !== undefined && kept !== "refused") return { kind: "reserve", placement: kept };
  if (isSorted || !("heeds" in outcome || kept === "refused")) return outcome;
  // Placeholders are not sorted by their conditions: a gang counts them by size alone.
  if (key === undefined || ask.shape.placeholder) {
    delist(ask);
    ask.app.partition.waiting.refused.push(ask);
  } else sortBy(key, ask);
  return undefined;
}
