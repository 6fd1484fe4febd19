import type { Request } from "../../contract/input.js";
import type { IgnoredCode } from "../../contract/reasons.js";
import type { ApplicationEntry } from "../../index/entries.js";
import { ignore, type View } from "../../ledger/view.js";
import { findPartition } from "../../model/partition/partition.js";

/** The fields that identify a request's application. */
export type ForApplication = Extract<Request, { applicationID: string }>;

/** The application of a request; without it the request is listed as ignored. */
export function findApplication(view: View, request: ForApplication): ApplicationEntry | undefined {
  const partition = findPartition(view, request.partitionName);
  const app = partition?.applications.get(request.applicationID);
  const code: IgnoredCode = partition === undefined ? "UNKNOWN_PARTITION" : "UNKNOWN_APPLICATION";
  if (app === undefined) ignore(view, request, code);
  return app;
}
