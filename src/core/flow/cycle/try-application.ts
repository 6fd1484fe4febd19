import { must } from "../../base/fail.js";
import type { AskClass } from "../../index/asks/ask-class.js";
import { memberOrder } from "../../index/asks/ask-set.js";
import { merged } from "../../index/collections/merged.js";
import type { ApplicationEntry, AskSet, MemberEntry, PartitionEntry } from "../../index/entries.js";
import { findShortage } from "../../ledger/shortages.js";
import type { View } from "../../ledger/view.js";
import { nodeFilterOf } from "../member/node-filter.js";
import type { Decision } from "./decision.js";
import { type Failure, isAtNodes, isFailure, waitAt } from "./failure.js";
import { findNodeToReserve } from "./find-node-to-reserve.js";
import { tryAsk } from "./try-ask.js";

/**
 * Tries all asks of an application in order, in a leaf with backoff. The application backs off once
 * enough asks found no node and further members follow. If none can be placed, they all wait until
 * one is unblocked or the application changes.
 */
export function tryApplication(
  view: View,
  partition: PartitionEntry,
  askClass: AskClass,
): Decision | undefined {
  const { app } = must(askClass.askSets.first, "an ask class that is listed has an ask");
  const failures = new Map<string, Failure>();
  const full = new Set<AskSet | null>();
  let failureCount = 0;
  for (const ask of merged(listsOf(app, askClass, full), memberOrder)) {
    const outcome = tryOnce(view, ask, failures);
    if (!isFailure(outcome)) return outcome;
    if (outcome.at === "quota") full.add(ask.askSet);
    if (!isAtNodes(outcome) || ask.shape.requiredNode !== null) continue;
    failureCount += 1;
    if (failureCount === app.queue.settings.backoff && isAnyAfter(ask))
      return { kind: "backOff", app };
  }
  askClass.leave();
  for (const failure of failures.values()) waitAt(partition, askClass, failure);
  partition.waiting.waitFor("unreserved-node", askClass);
  if ([...failures.values()].some(({ at }) => at === "reserved"))
    partition.waiting.waitFor("placement", askClass);
  if (app.heldPlaces !== null) partition.waiting.waitFor("capacity", askClass);
  return undefined;
}

/**
 * Lists the asks to try, by ask set. Asks with a reserved node were already tried, but still count
 * towards backoff.
 */
function listsOf(
  { askSets }: ApplicationEntry,
  askClass: AskClass,
  full: ReadonlySet<AskSet | null>,
): readonly Iterable<MemberEntry>[] {
  return [...askSets.values()]
    .filter((askSet) => askSet.askClass === askClass || isReservedFor(askSet))
    .map((askSet) => asksWhile(askSet, () => !full.has(askSet)));
}

function isReservedFor({ reservationStatus, requiredNode }: AskSet): boolean {
  return reservationStatus === "claim" && requiredNode === null;
}

/** Yields the asks of a set until one has hit a quota, which would block the others too. */
function* asksWhile({ asks }: AskSet, isOpen: () => boolean): Generator<MemberEntry> {
  for (const ask of asks) {
    if (!isOpen()) return;
    yield ask;
  }
}

/**
 * Tries to place an ask or to reserve a node for it, unless an equivalent ask has failed before.
 *
 * @param failures  collects the failed attempts, by kind of ask
 */
function tryOnce(view: View, ask: MemberEntry, failures: Map<string, Failure>): Decision | Failure {
  const filter = nodeFilterOf(view, ask);
  const alike = filter.key === undefined ? `ask ${ask.shape.arrival}` : `all ${filter.key}`;
  const kind = `${ask.askSet?.key} ${alike}`;
  const known = failures.get(kind);
  if (known !== undefined) return known;
  const outcome =
    ask.claim === null || ask.claim.kind === "nomination"
      ? tryAsk(view, ask, filter)
      : failureOfClaimant(ask);
  if (!isFailure(outcome)) return outcome;
  const kept = ask.mayReserve && isAtNodes(outcome) ? findNodeToReserve(ask, filter) : undefined;
  if (kept !== undefined && kept !== "refused") return { kind: "reserve", placement: kept };
  failures.set(kind, outcome);
  return outcome;
}

function failureOfClaimant({ app, size }: MemberEntry): Failure {
  return findShortage(app, size) ?? { at: "nodes", size };
}

/**
 * Whether any member follows an ask, including allocations and asks that wait for other reasons.
 */
function isAnyAfter(ask: MemberEntry): boolean {
  for (const other of ask.app.members.values()) if (memberOrder(ask, other) < 0) return true;
  return false;
}
