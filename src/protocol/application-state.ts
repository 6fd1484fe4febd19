import * as z from "zod";
import type { ApplicationState } from "../core/model/profile/life-cycle.js";

/** Decodes an application state of any profile. */
export const applicationState = z.enum({
  New: "New",
  Accepted: "Accepted",
  Starting: "Starting",
  Running: "Running",
  Waiting: "Waiting",
  Completing: "Completing",
  Resuming: "Resuming",
  Failing: "Failing",
  Completed: "Completed",
  Killed: "Killed",
  Failed: "Failed",
  Rejected: "Rejected",
} satisfies { [State in ApplicationState]: State });
