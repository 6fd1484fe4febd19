// A user or group limit that has space for a job does not set it apart, so the job may share a
// denied group with those of other users. It has to leave as soon as the limit binds. That is the
// opposite of waiting for headroom, so it uses wait lists with negated amounts.

import { amountIn } from "../../model/resources/amounts.js";
import type { HolderCandidate, UsageEntry } from "../entries.js";
import { headroomAt } from "../queues/headroom.js";
import { waitListIn } from "../waiting/wait-list.js";
import type { DemandRange } from "./denied-groups.js";

/** What a job needs of a resource that one of its limits names. */
export interface LimitedNeed {
  readonly usage: UsageEntry;
  readonly resource: number | "slot";
  readonly amount: number;
}

/**
 * Lists what the largest demands of a job need of its user and group limits. Undefined if one of
 * those limits has too little left.
 */
export function findNeedsWithinLimits(
  { app }: HolderCandidate,
  ranges: readonly DemandRange[],
): LimitedNeed[] | undefined {
  const needs: LimitedNeed[] = [];
  for (const usage of app.usages) {
    if (usage.maxApplications > 0) needs.push({ usage, resource: "slot", amount: 1 });
    for (const { most } of usage.max === null ? [] : ranges)
      for (const resource of most.types)
        if (usage.max?.[resource] !== undefined)
          needs.push({ usage, resource, amount: amountIn(most, resource) });
  }
  const fit = needs.every(({ usage, resource, amount }) => amount <= spaceIn(usage, resource));
  return fit ? needs : undefined;
}

/** Makes a job leave its denied group as soon as a limit has less left than the job needs. */
export function watchLimits(job: HolderCandidate, needs: readonly LimitedNeed[]): void {
  job.limitWatch ??= { waitEntries: [], enter: () => job.app.queue.deniedGroups?.leave(job) };
  for (const { usage, resource, amount } of needs) {
    usage.watches ??= new Map();
    waitListIn(usage.watches, resource).wait(job.limitWatch, -amount);
  }
}

/** Takes the jobs that a limit now blocks out of their groups. Call it after a change of usage. */
export function checkLimit(usage: UsageEntry): void {
  if (usage.watches === null) return;
  for (const [resource, jobs] of usage.watches) jobs.requeueUpTo(-spaceIn(usage, resource) - 1);
}

/** A lower bound of what a limit has left for any job: its headroom, less what is set aside. */
function spaceIn(usage: UsageEntry, resource: LimitedNeed["resource"]): number {
  const setAside = resource === "slot" ? usage.nominees?.size : usage.gangReserved[resource];
  return headroomAt(usage, resource) - (setAside ?? 0);
}
