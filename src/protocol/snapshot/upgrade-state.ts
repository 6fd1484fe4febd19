// Releases up to 0.14 did not store two facts that scheduling now needs: the safety factor of a job
// that holds a reservation, and which bounds of a dynamic leaf come from tags. This file derives
// them once, when a state is read, so that the scheduling rules know only today's rows.
//
// A snapshot does not name its release, and a later release may have carried old rows along. Each
// conversion therefore recognizes a row by a combination of fields that only an old release wrote.

import type { Application } from "../../core/model/application/application.js";
import { findTag } from "../../core/model/application/tags.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { safetyFactors } from "../../core/model/partition/run-times.js";
import { dynamicLeafUnder } from "../../core/model/queue/dynamic-queue.js";
import { boundNames } from "../../core/model/queue/queue.js";
import { recoveryPath } from "../../core/model/queue/tree.js";
import { isSameData } from "../../core/model/reconfigure.js";
import type { SchedulerState } from "../../core/model/state.js";

/** Converts the rows of earlier releases. Returns the same object if the state has none. */
export function upgradeState(state: SchedulerState): SchedulerState {
  const partitions = state.partitions.map((each) => addTaggedBounds(addSafetyFactors(each, state)));
  if (partitions.every((each, index) => each === state.partitions[index])) return state;
  return Object.freeze({ ...state, partitions: Object.freeze(partitions) });
}

/**
 * Gives each job that has `guessingSince` but no `safetyFactor` the factor that it had reached. Up
 * to 0.14, it took the next one after each half of `gangClaimTimeoutMs`, by default every 12 hours.
 */
function addSafetyFactors(partition: Partition, { now, profile }: SchedulerState): Partition {
  let { applications } = partition;
  for (const app of partition.applications.rows()) {
    const record = app.postponement;
    if (typeof record?.guessingSince !== "number" || record.safetyFactor) continue;
    const steps = (2 * (now - record.guessingSince)) / profile.timing.gangClaimTimeoutMs;
    const safetyFactor = safetyFactors[Math.min(Math.floor(steps), safetyFactors.length - 1)] ?? 1;
    const postponement = Object.freeze({ ...record, safetyFactor });
    applications = applications.set(app.id, Object.freeze({ ...app, postponement }));
  }
  if (applications === partition.applications) return partition;
  return Object.freeze({ ...partition, applications });
}

/**
 * Marks the bounds in which a dynamic leaf differs from its template as `tagged`, if one of its
 * applications has a tag for that bound. Otherwise they come from an older template, and the next
 * reload replaces them. Since 0.15, a leaf without `tagged` has exactly the bounds of its template.
 */
function addTaggedBounds(partition: Partition): Partition {
  let { queues } = partition;
  const byLeaf = Map.groupBy(partition.applications.rows(), ({ submission }) => submission.queue);
  for (const [path, applications] of byLeaf) {
    const leaf = queues.get(path);
    if (!leaf || leaf.settings.managed || leaf.settings.tagged || path === recoveryPath) continue;
    const template = dynamicLeafUnder(path, (each) => queues.get(each)?.settings);
    const tagged = boundNames.filter(
      (name) =>
        !isSameData(leaf.settings[name], template[name]) &&
        applications.some((app) => hasTagFor(app, name)),
    );
    if (tagged.length === 0) continue;
    const settings = Object.freeze({ ...leaf.settings, tagged: Object.freeze(tagged) });
    queues = queues.set(path, Object.freeze({ ...leaf, settings }));
  }
  return queues === partition.queues ? partition : Object.freeze({ ...partition, queues });
}

/** A tag for the maximum also clears the guarantee, and the reverse, so either tag sets both. */
function hasTagFor({ submission }: Application, bound: (typeof boundNames)[number]): boolean {
  const suffixes = bound === "maxApplications" ? ["maxapps"] : ["quota", "guaranteed"];
  return suffixes.some((suffix) => findTag(submission.tags, `namespace.resource${suffix}`));
}
