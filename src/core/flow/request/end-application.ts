import type { ApplicationEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { type ApplicationState, pathToEnd } from "../../model/profile/life-cycle.js";
import { finishApplication, takeOut } from "../application/finish-application.js";
import { leaveState } from "../application/leave-state.js";
import { noteState } from "../application/note-state.js";
import { recordRun } from "../application/run-history.js";
import { membersIn } from "../member/members-in.js";
import { tellState } from "../messages/application-messages.js";
import { tellReleased } from "../messages/release-messages.js";

/** The end of an application that somebody has taken away, and how it is told. */
export interface Ending {
  /** The states that it goes through, the last one terminal; empty: it goes without a word. */
  readonly states: readonly ApplicationState[];
  /** What is told with each state. */
  readonly cause: string;
  /** What is told with the releases. */
  readonly message: string;
}

/**
 * Takes an application away at once with all it has; the shim need not confirm. An end that was
 * announced before is not told again. Source: G-70 to G-73.
 */
export function endApplication(view: View, app: ApplicationEntry, ending: Ending): void {
  const { states, cause, message } = ending;
  const placed = membersIn(app.members.values(), "allocated");
  recordRun(view, app, placed);
  const end = states.at(-1);
  if (end === undefined) {
    takeOut(view, app);
  } else {
    leaveState(app);
    const { announced } = app.life;
    const entered = announced === null ? states : [announced];
    for (const state of entered) noteState(app.partition, app.submission.id, state, cause);
    app.life.state = announced ?? end;
    finishApplication(view, app, cause);
  }
  tellReleased(view, placed, "STOPPED_BY_RM", message);
  if (app.life.announced !== null) return;
  for (const state of states) tellState(view, app, state, cause);
}

/** The states from the present one of an application to its failure. */
export function statesToFailure(view: View, app: ApplicationEntry): readonly ApplicationState[] {
  return pathToEnd(view.table.moves, app.life.state, view.table.failEvent);
}
