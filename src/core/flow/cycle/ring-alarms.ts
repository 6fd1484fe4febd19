import type { Millis } from "../../base/time.js";
import { setPause } from "../../index/alarms.js";
import { delist, enlist } from "../../index/bundle.js";
import type { ApplicationEntry, MemberEntry, PartitionEntry } from "../../index/entries.js";
import { noteApplication } from "../../index/file-application.js";
import { giveUpClaim } from "../../ledger/claims.js";
import { touchApplication, type View } from "../../ledger/view.js";

/** Requeues asks whose reservation deadline or backoff has passed. */
export function ringAlarms(view: View, { waiting: { alarms, paused } }: PartitionEntry): void {
  for (let { first: app } = paused; isOver(app, view.now); { first: app } = paused) endPause(app);
  for (let due = alarms.due(view.now); due.length > 0; due = alarms.due(view.now)) {
    for (const ask of due) ring(view, ask);
  }
}

function isOver(app: ApplicationEntry | undefined, now: Millis): app is ApplicationEntry {
  return app !== undefined && (app.life.pausedUntil ?? now) <= now;
}

/** Source: C-24. */
function endPause(app: ApplicationEntry): void {
  setPause(app, null);
  touchApplication(app);
}

/** Expires an ask's reservation, or makes the ask eligible for one. Source: C-54, C-64. */
function ring(view: View, ask: MemberEntry): void {
  if (ask.claim !== null) {
    giveUpClaim(view, ask.claim);
    return;
  }
  const { alarms, forUnreservedNode } = ask.app.partition.waiting;
  alarms.clear(ask);
  const isListed = ask.bundle !== null;
  delist(ask);
  ask.isRipe = true;
  if (isListed) enlist(ask);
  noteApplication(ask.app);
  // The host may accept this ask on a node that it denied to the waiting ones.
  forUnreservedNode.open(0);
}
