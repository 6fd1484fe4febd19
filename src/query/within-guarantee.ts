// This file finds the jobs that wait although they fit the unused part of a guarantee. For example,
// a queue is guaranteed 16 GPUs and uses 8, and its job of 8 waits. Such a job should start within
// the preemption delay, so the metrics and the simulator measure how long it waits.
//
// A leaf's nearest guarantee is its own, or else that of the lowest ancestor that has one.

import { type Demand, demandOfAsk } from "../core/index/asks/demand.js";
import { findGangDemand } from "../core/index/asks/eligibility.js";
import { variantsOf } from "../core/index/asks/variants.js";
import type { ApplicationEntry, QueueEntry } from "../core/index/entries.js";
import { contains, findUp } from "../core/index/queues/find-up.js";
import { covers, findGuarantor, isBelowGuarantee } from "../core/ledger/entitlement/guarantees.js";
import type { Submission } from "../core/model/application/application.js";
import { findPartition } from "../core/model/partition/partition.js";
import type { TypeNames } from "../core/model/resources/amounts.js";
import type { Resources } from "../core/model/resources/resources.js";
import type { SchedulerState } from "../core/model/state.js";
import { lookInto } from "./look-into.js";

/**
 * The waiting applications of all partitions that fit the guarantee of their leaf or an ancestor.
 */
export function listWaitingWithinGuarantee(state: SchedulerState): Submission[] {
  return lookInto(state, {}, ({ partitions }) =>
    partitions
      .filter(({ root }) => root.pendingCount > 0)
      .flatMap(({ queues }) => [...queues.values()].filter(mayWaitWithinGuarantee))
      .flatMap(({ applications }) => [...applications].filter((app) => waitsWithinGuarantee(app)))
      .map(({ submission }) => submission),
  );
}

/** What a job that the host has yet to submit needs in order to start. */
export interface UnsubmittedDemand {
  readonly total: Resources;
  readonly acceptsFlavor: (name: string) => boolean;
}

/**
 * Selects the leaves of the default partition with a waiting job that fits what their nearest
 * guarantee has left. It is cheap enough for every step of a simulation.
 *
 * @param unsubmittedIn  the further demands of a leaf, which are read only until one fits
 */
export function findLeavesWithinGuarantee(
  state: SchedulerState,
  paths: Iterable<string>,
  unsubmittedIn: (path: string) => Iterable<UnsubmittedDemand> | undefined,
): ReadonlySet<string> {
  return lookInto(state, {}, (view) => {
    const queues = findPartition(view, undefined)?.queues;
    const found = new Set<string>();
    for (const path of paths) {
      const leaf = queues?.get(path);
      if (leaf === undefined) continue;
      if (hasPendingFit(leaf) || hasUnsubmittedFit(leaf, unsubmittedIn(path), view.names))
        found.add(path);
    }
    return found;
  });
}

/**
 * Whether a pending job of a leaf fits the nearest guarantee. One job stands for its ask class, so
 * a long backlog is cheap.
 */
function hasPendingFit(leaf: QueueEntry): boolean {
  if (leaf.pendingCount === 0) return false;
  const nearest = findUp(leaf, ({ guaranteed }) => guaranteed !== null);
  // A job in backoff is in no ask class, so all jobs of a leaf with that setting are checked.
  const apps =
    leaf.settings.backoff > 0
      ? [...leaf.applications]
      : [...leaf.askClasses.values()].map(({ askSets }) => askSets.first?.app);
  return apps.some((app) => app !== undefined && waitsWithinGuarantee(app, nearest));
}

function hasUnsubmittedFit(
  leaf: QueueEntry,
  demands: Iterable<UnsubmittedDemand> | undefined,
  names: TypeNames,
): boolean {
  if (demands === undefined) return false;
  const { flavors } = leaf;
  const nearest = findUp(leaf, ({ guaranteed }) => guaranteed !== null);
  if (nearest === undefined || !isBelowGuarantee(nearest)) return false;
  return Iterator.from(demands).some(({ total, acceptsFlavor }) => {
    const size = names.sizeOf(total);
    const accepted = flavors.names.filter(acceptsFlavor);
    // A guarantee can name a flavor, so the size is tried once for each accepted one.
    const sums = flavors.isEmpty ? [size] : accepted.map((name) => flavors.charge(size, [name]));
    return sums.some((sum) => covers(nearest, sum));
  });
}

function mayWaitWithinGuarantee(queue: QueueEntry): boolean {
  return (
    queue.children.length === 0 &&
    queue.pending.some((amount) => amount > 0) &&
    findUp(queue, ({ guaranteed }) => guaranteed !== null) !== undefined
  );
}

/**
 * Whether a job waits although it fits an unused guarantee. An incomplete gang waits for its own
 * members, not for capacity.
 *
 * @param upTo  the highest queue whose guarantee counts; default: any ancestor
 */
function waitsWithinGuarantee(app: ApplicationEntry, upTo = app.partition.root): boolean {
  if (app.pendingCount === 0) return false;
  const gang = findGangDemand(app);
  if (gang !== undefined) return fitsGuarantee(gang, upTo);
  // This gang must also start as a whole, but has no demand yet, as when some of its asks are
  // missing.
  if (app.gangState?.needsAllOrNothing) return false;
  // Any other job starts one pod at a time.
  return [...app.askSets.values()].some(
    ({ asks: { first } }) => first !== undefined && fitsGuarantee(demandOfAsk(first), upTo),
  );
}

function fitsGuarantee(demand: Demand, upTo: QueueEntry): boolean {
  return variantsOf(demand).some((variant) => {
    const { types } = variant.total;
    // A job with nominated asks already counts as usage of its queue, and must not count twice. So
    // it is tested with a size of zero, which is what the empty `amounts` means.
    const total = demand.app.nominatedCount > 0 ? { types, amounts: [] } : variant.total;
    const guarantor = findGuarantor({ ...variant, total });
    return guarantor !== undefined && contains(upTo, guarantor);
  });
}
