import { castDraft, edit } from "../../base/edit.js";
import type { Configure } from "../../contract/input.js";
import { commit } from "../../ledger/commit.js";
import { reopen } from "../../ledger/open-view.js";
import { reloadInPlace } from "../../ledger/reload-in-place.js";
import type { View } from "../../ledger/view.js";
import type { Partition } from "../../model/partition/partition.js";
import { findPartition } from "../../model/partition/partition.js";
import { hasSameSettings, partitionsUnder } from "../../model/reconfigure.js";
import { reconcileGangs } from "../application/reconcile-gangs.js";
import { capHolds } from "../member/expected-members.js";
import { emitAcceptedConfig, emitRejectedConfig } from "../messages/config-messages.js";
import { armCleanup } from "../queue/arm-cleanup.js";
import { followFlavors } from "./flavors.js";
import { emitReloadEvents } from "./reload-events.js";
import { removePartition } from "./remove-partition.js";

/**
 * Reloads the configuration atomically. Commits earlier changes, updates the rows, and then the
 * index.
 */
export function configure(view: View, request: Configure): void {
  if ("refused" in request) return emitRejectedConfig(view, request.refused);
  const checksum = request.checksum ?? null;
  if (checksum !== null && checksum === view.state.checksum) {
    return emitAcceptedConfig(view, checksum);
  }
  for (const partition of view.partitions) reconcileGangs(view, partition);
  const written = commit(view);
  const partitions = partitionsUnder(
    request.config,
    written.partitions,
    view.now,
    view.profile.choices,
  );
  if ("code" in partitions) return emitRejectedConfig(view, partitions);
  emitAcceptedConfig(view, checksum);
  removeOthers(view, partitions);
  const next = edit(written, (draft) => {
    draft.checksum = checksum;
    draft.partitions = castDraft([...partitions]);
  });
  if (!view.shortcuts.reloadInPlace || !reloadInPlace(view, next)) reopen(view, next);
  emitReloadEvents(view, written.partitions);
  for (const partition of view.partitions) {
    const [before, after] = [written, next].map((state) => findPartition(state, partition.name));
    partition.preemptionQueue.hasChanged = !(before && after && hasSameSettings(before, after));
    partition.isDirty = true;
    capHolds(view, partition);
    followFlavors(view, partition, before ?? {});
  }
  armCleanups(view);
}

function removeOthers(view: View, partitions: readonly Partition[]): void {
  const kept = new Set(partitions.map(({ name }) => name));
  for (const partition of view.partitions) {
    if (!kept.has(partition.name)) removePartition(view, partition);
  }
}

function armCleanups(view: View): void {
  for (const partition of view.partitions) {
    for (const queue of partition.queues.values()) armCleanup(partition, queue, view.now);
  }
}
