import type { AddApplication } from "../../contract/input.js";
import type { ApplicationEntry } from "../../index/entries.js";
import { tell, type View } from "../../ledger/view.js";
import type { ApplicationState } from "../../model/profile/life-cycle.js";
import { partitionNameOf, type Refusal, reasonFor } from "./refusal.js";

/** Emits `acceptedApplication`. */
export function emitAcceptedApplication(view: View, app: ApplicationEntry): void {
  const { partition, submission } = app;
  tell(view, {
    kind: "acceptedApplication",
    partitionName: partition.name,
    applicationID: submission.id,
    submission: submission.sequence,
  });
}

/** Emits `rejectedApplication` and returns its reason. */
export function emitRejectedApplication(
  view: View,
  request: AddApplication,
  refused: Refusal,
): string {
  const { applicationID } = request;
  const { code } = refused;
  const partitionName = partitionNameOf(request);
  const reason = reasonFor(`application ${applicationID}`, refused);
  tell(view, { kind: "rejectedApplication", partitionName, applicationID, code, reason });
  return reason;
}

/**
 * Emits `updatedApplication`. `state` is the application's current state, or a final state that is
 * announced before the shim has confirmed the last releases.
 */
export function emitState(
  view: View,
  app: ApplicationEntry,
  state: ApplicationState,
  message: string,
): void {
  tell(view, {
    kind: "updatedApplication",
    partitionName: app.partition.name,
    applicationID: app.submission.id,
    submission: app.submission.sequence,
    state,
    at: view.now,
    message,
  });
}
