import type { AddApplication } from "../../contract/input.js";
import type { PartitionEntry } from "../../index/entries.js";
import { keepRecord } from "../../ledger/records.js";
import { nextSequence, type View } from "../../ledger/view.js";

/**
 * Keeps the record of a rejected application, where the profile does. The newest of an id
 * replaces an older one.
 */
export function keepRejected(
  view: View,
  partition: PartitionEntry,
  request: AddApplication,
  message: string,
): void {
  const { applicationID: id, queueName: queue = "", ugi } = request;
  if (!view.profile.choices.keepsRejected || id === "") return;
  const record = Object.freeze({
    key: id,
    id,
    queue,
    user: ugi.user,
    state: "Rejected",
    submittedAt: view.now,
    finishedAt: view.now,
    message,
  });
  keepRecord(view, partition, "rejected", record, nextSequence(view));
}
