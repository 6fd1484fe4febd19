import type { ApplicationEvent } from "../../contract/event.js";
import type { PartitionEntry } from "../../index/entries.js";
import type { ApplicationState } from "../../model/profile/life-cycle.js";

/** Waiting and Killed share the events of their modern equivalents. */
export const stateDetails: Readonly<Record<ApplicationState, ApplicationEvent["detail"]>> = {
  New: "APP_NEW",
  Accepted: "APP_ACCEPTED",
  Starting: "APP_STARTING",
  Running: "APP_RUNNING",
  Waiting: "APP_COMPLETING",
  Completing: "APP_COMPLETING",
  Resuming: "APP_RESUMING",
  Failing: "APP_FAILING",
  Completed: "APP_COMPLETED",
  Killed: "APP_FAILED",
  Failed: "APP_FAILED",
  Rejected: "APP_REJECT",
};

/**
 * Emits the event for an application's new state.
 *
 * @param message  the cause, if the state does not imply it
 */
export function noteState(
  { note }: Pick<PartitionEntry, "note">,
  objectID: string,
  state: ApplicationState,
  message = "",
): void {
  const change = state === "New" ? "add" : "set";
  note?.({ kind: "application", change, detail: stateDetails[state], objectID, message });
}
