import { must } from "../../base/fail.js";
import { memberOrder } from "../../index/bundle.js";
import type { ApplicationEntry, Bundle, MemberEntry, PartitionEntry } from "../../index/entries.js";
import type { Line } from "../../index/line.js";
import { merged } from "../../index/merged.js";
import { findShortage } from "../../ledger/accounts.js";
import type { View } from "../../ledger/view.js";
import { termsOf } from "../member/terms.js";
import type { Decision } from "./decision.js";
import { findToKeep } from "./find-to-keep.js";
import { isAtNodes, isStop, type Stop, waitAt } from "./stop.js";
import { tryAsk } from "./try-ask.js";

/**
 * Tries all asks of an application in order, in a leaf with backoff. The application backs off once
 * enough asks found no node and further members follow. If none can be placed, they all wait until
 * one is unblocked or the application changes. Source: C-36 to C-38, Q-90.
 */
export function tryApplication(
  view: View,
  partition: PartitionEntry,
  line: Line,
): Decision | undefined {
  const { app } = must(line.bundles.first, "a line that is listed has an ask");
  const stops = new Map<string, Stop>();
  const full = new Set<Bundle | null>();
  let failures = 0;
  for (const ask of merged(listsOf(app, line, full), memberOrder)) {
    const outcome = tryOnce(view, ask, stops);
    if (!isStop(outcome)) return outcome;
    if (outcome.at === "account") full.add(ask.bundle);
    if (!isAtNodes(outcome) || ask.shape.requiredNode !== null) continue;
    failures += 1;
    if (failures === app.queue.settings.backoff && isAnyAfter(ask)) return { kind: "pause", app };
  }
  line.leave();
  for (const stop of stops.values()) waitAt(partition, line, stop);
  partition.waiting.forUnreservedNode.wait(line, 0);
  return undefined;
}

/** The asks by ask set. Reserved asks were already tried, but still count towards backoff. */
function listsOf(
  { bundles }: ApplicationEntry,
  line: Line,
  full: ReadonlySet<Bundle | null>,
): readonly Iterable<MemberEntry>[] {
  return [...bundles.values()]
    .filter((bundle) => bundle.line === line || isKeptFor(bundle))
    .map((bundle) => asksWhile(bundle, () => !full.has(bundle)));
}

function isKeptFor({ standing, requiredNode }: Bundle): boolean {
  return standing === "claim" && requiredNode === null;
}

/** Equivalent asks are subject to the same quotas. */
function* asksWhile({ asks }: Bundle, isOpen: () => boolean): Generator<MemberEntry> {
  for (const ask of asks) {
    if (!isOpen()) return;
    yield ask;
  }
}

/** @param stops collects the failed attempts */
function tryOnce(view: View, ask: MemberEntry, stops: Map<string, Stop>): Decision | Stop {
  const terms = termsOf(view, ask);
  const alike = terms.key === undefined ? `ask ${ask.shape.arrival}` : `all ${terms.key}`;
  const kind = `${ask.bundle?.key} ${alike}`;
  const known = stops.get(kind);
  if (known !== undefined) return known;
  const outcome =
    ask.claim === null || ask.claim.nominated ? tryAsk(view, ask, terms) : stopOfClaimant(ask);
  if (!isStop(outcome)) return outcome;
  const kept = ask.isRipe && isAtNodes(outcome) ? findToKeep(ask, terms) : undefined;
  if (kept !== undefined && kept !== "refused") return { kind: "reserve", placement: kept };
  stops.set(kind, outcome);
  return outcome;
}

function stopOfClaimant({ app, size }: MemberEntry): Stop {
  return findShortage(app, size) ?? { at: "nodes", size };
}

/** Includes allocated members and asks that wait for other reasons. */
function isAnyAfter(ask: MemberEntry): boolean {
  for (const other of ask.app.members.values()) if (memberOrder(ask, other) < 0) return true;
  return false;
}
