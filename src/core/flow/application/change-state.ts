import type { Millis } from "../../base/time.js";
import type { ApplicationEntry } from "../../index/entries.js";
import { countState, hasSlotByState } from "../../ledger/count-state.js";
import { findDueTime, setTimer } from "../../ledger/timers.js";
import { markApplicationDirty, type View } from "../../ledger/view.js";
import {
  type ApplicationState,
  isIdleState,
  isTerminal,
  type LifeEvent,
  nextState,
} from "../../model/profile/life-cycle.js";
import { emitState } from "../messages/application-messages.js";
import { finishApplication } from "./finish-application.js";
import { leaveState } from "./leave-state.js";
import { noteState } from "./note-state.js";

/** The failure cause of a gang that was not placed in time. Source: A-10. */
export const reservationTimeout = "ResourceReservationTimeout";

/**
 * Applies a lifecycle event. Does nothing unless the profile has a transition to a new state. Emits
 * the change unless it was already announced. Source: A-01.
 *
 * @param cause  the effect's message; default: the event's name
 */
export function changeState(
  view: View,
  app: ApplicationEntry,
  event: LifeEvent,
  cause?: string,
): void {
  const to = nextState(view.table.moves, app.life.state, event);
  if (to === undefined || to === app.life.state) return;
  leaveState(app);
  enterState(view, app, to);
  noteState(app.partition, app.submission.id, to, cause);
  const message = cause ?? `${event}Application`;
  if (app.life.announced === null) emitState(view, app, to, message);
  if (isTerminal(to)) finishApplication(view, app, message);
}

function enterState(view: View, app: ApplicationEntry, state: ApplicationState): void {
  const wasIdle =
    app.life.started && !hasSlotByState(app) && !app.partition.options.slotsFollowAllocations;
  app.life.state = state;
  countState(app, 1);
  // It takes its slot back without a start, and a holder of nodes may have counted on that slot.
  if (wasIdle && hasSlotByState(app) && app.scopes.some((scope) => scope.maxApplications > 0))
    app.partition.reservations.invalidateAll(app);
  markApplicationDirty(app);
  const dueAt = endOf(view, app, state);
  if (dueAt === undefined) return;
  const { id: subject, sequence } = app.submission;
  setTimer(app.partition, { kind: "state", subject, dueAt, sequence });
}

/** When a transient state ends. An idle application waits for a replacement that was announced. */
function endOf(view: View, app: ApplicationEntry, state: ApplicationState): Millis | undefined {
  const { starting, waiting } = view.profile.timing;
  if (state === "Starting") return view.now + starting;
  if (!isIdleState(state)) return undefined;
  const expectedUntil = findDueTime(app.partition, "replacement", app.submission.id) ?? 0;
  return Math.max(view.now + waiting, expectedUntil);
}
