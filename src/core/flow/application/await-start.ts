import type { Millis } from "../../base/time.js";
import { isBeforeGate, isWhole } from "../../index/course.js";
import type { ApplicationEntry } from "../../index/entries.js";
import { countIn } from "../../ledger/gang.js";
import { endReservation } from "../../ledger/reservations.js";
import { clearTimer, hasTimer, setTimer } from "../../ledger/timers.js";
import { touchApplication, type View } from "../../ledger/view.js";

/**
 * After a placeholder ask arrives, restarts the wait for the rest of an incomplete, gated gang.
 * Source: L-13.
 */
export function awaitAsks(view: View, app: ApplicationEntry): void {
  countIn(view, app);
  if (!isBeforeGate(app) || isWhole(app)) return awaitStart(view, app);
  endPatience(app);
  const { id: subject, sequence, placeholderTimeoutMs } = app.submission;
  const dueAt = view.now + placeholderTimeoutMs;
  setTimer(app.partition, { kind: "asks", subject, dueAt, sequence });
}

/** Starts the starvation timer of a complete gang that is held at the start gate. Source: L-15. */
export function awaitStart(view: View, app: ApplicationEntry): void {
  clearTimer(app.partition, "asks", app.submission.id);
  if (isBeforeGate(app)) awaitStarvation(view, app);
  else if (!app.gangState?.keepsMinimum) endPatience(app);
}

/** Starts the starvation threshold of a gang, unless it runs or has passed. Source: B-20. */
export function awaitStarvation(view: View, app: ApplicationEntry): void {
  const {
    partition,
    submission: { id: subject },
    life,
  } = app;
  if (life.impatientSince !== null || hasTimer(partition, "patience", subject)) return;
  const { gangPatienceMs } = view.profile.timing;
  if (gangPatienceMs === 0) endureNoLonger(view, app);
  else startPatience(view, app, gangPatienceMs);
}

function startPatience(view: View, { partition, submission }: ApplicationEntry, ms: Millis): void {
  const { id: subject, sequence } = submission;
  setTimer(partition, { kind: "patience", subject, dueAt: view.now + ms, sequence });
}

/** Cancels these timers once the gang has started or has no pending asks. */
export function endWait(app: ApplicationEntry): void {
  clearTimer(app.partition, "asks", app.submission.id);
  endPatience(app);
}

/** Marks a gang as starving, which entitles it to a reservation. Source: L-15. */
export function endureNoLonger(view: View, app: ApplicationEntry): void {
  setImpatient(app, view.now);
  touchApplication(app);
}

/** Ends a gang's expired or useless reservation and restarts its starvation timer. Source: L-15. */
export function giveUpGangClaim(view: View, app: ApplicationEntry): void {
  endPatience(app);
  // Let other work go first, even if the starvation threshold is 0.
  startPatience(view, app, Math.max(1, view.profile.timing.gangPatienceMs));
}

/** A gang waits no more, or waits anew: it is not starving and holds no reservation. */
export function endPatience(app: ApplicationEntry): void {
  clearTimer(app.partition, "patience", app.submission.id);
  if (app.reservation?.demand.isGang) endReservation(app);
  if (app.life.impatientSince === null) return;
  setImpatient(app, null);
  touchApplication(app);
}

function setImpatient({ life, partition }: ApplicationEntry, since: Millis | null): void {
  partition.reservations.starvingGangs +=
    Number(since !== null) - Number(life.impatientSince !== null);
  life.impatientSince = since;
}
