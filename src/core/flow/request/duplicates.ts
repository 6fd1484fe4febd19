// An ask names its application only by id. So the asks of a submission that is rejected for its id
// would join or resize the job that has the id. But a shim may also repeat an `addApplication`, and
// the asks behind a repetition are valid.

import type { AddApplication, AllocationAsk, Request } from "../../contract/input.js";
import type { ApplicationEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import type { GangSpec, GangTaskGroup } from "../../model/application/gang.js";
import { findPartition } from "../../model/partition/partition.js";
import { isIdleState } from "../../model/profile/life-cycle.js";
import { isSame, noResources } from "../../model/resources/resources.js";
import { applicantOf } from "./admit.js";
import { decideLeaf } from "./decide-leaf.js";
import { keepGangSpec, refuseBatchFields } from "./gang-spec.js";

/** The applications whose id one call has submitted again. */
export class Duplicates {
  private readonly kinds = new Map<ApplicationEntry, "repetition" | "other job">();

  /**
   * Call this for each request of the call before it is applied. Returns true for an ask or
   * allocation that belongs to another job than the one that has the id, and so must be rejected.
   */
  rejects(view: View, request: Request): boolean {
    const { kinds } = this;
    if (request.kind !== "addApplication" && kinds.size === 0) return false;
    if (!("applicationID" in request)) return false;
    const app = findPartition(view, request.partitionName)?.applications.get(request.applicationID);
    if (app === undefined) return false;
    if (request.kind === "allocation") {
      // An allocation runs, so it must be counted, unless it would resize another job's member.
      const known = app.members.get(request.allocationKey)?.size.resources;
      return kinds.get(app) === "other job" && !!known && !isSame(known, request.resourcePerAlloc);
    }
    if (request.kind === "addApplication")
      kinds.set(app, isSameJob(app, request) ? "repetition" : "other job");
    else if (!kinds.has(app)) return false;
    // A release or an update is meant for the job that has the id, so later asks may be too.
    else if (request.kind !== "ask") kinds.set(app, "repetition");
    else if (!continuesJob(app, request)) kinds.set(app, "other job");
    return request.kind === "ask" && kinds.get(app) === "other job";
  }
}

/**
 * Whether a submission repeats the one of an existing application. It does not if members that
 * succeeded have lowered the gang's minimum, because a rerun under that minimum would start in
 * part.
 */
function isSameJob(app: ApplicationEntry, request: AddApplication): boolean {
  const { partition, submission, gangState } = app;
  const { gang, placeholderAsk = noResources } = request;
  const applicant = applicantOf(request);
  if (applicant.user !== submission.user || refuseBatchFields(partition, request)) return false;
  if (![applicant.queueName, decideLeaf(partition, applicant)].includes(submission.queue))
    return false;
  if (textOf(gang) !== textOf(submission.gang)) return false;
  if (!gang || !gangState) return isSame(placeholderAsk, submission.placeholderAsk);
  // A minimum may exceed the declared one, because members within `minResources` raise it.
  const isKept = ({ name, minMember }: GangTaskGroup): boolean =>
    gangState.minimumOf(name) >= minMember;
  return gangState.isDeclaredTree ? gangState.isAsDeclared : gang.taskGroups.every(isKept);
}

/**
 * A gang's declaration as comparable text, without `growsTogether`, which an update may have set.
 */
function textOf(gang: GangSpec | undefined): string | undefined {
  return JSON.stringify(gang && keepGangSpec({ ...gang, growsTogether: false }));
}

/** False for an ask that would resize a member, or begin a second set of placeholders. */
function continuesJob(app: ApplicationEntry, ask: AllocationAsk): boolean {
  const {
    members,
    life,
    announcedSize,
    placeholdersPlaced: placed,
    placeholdersAsked: asked,
  } = app;
  const known = members.get(ask.allocationKey);
  if (known !== undefined) return isSame(known.size.resources, ask.resourceAsk);
  if (!ask.placeholder || announcedSize.types.length === 0) return true;
  const isMissing = (type: number, i: number): boolean =>
    (placed[type] ?? 0) + (asked[type] ?? 0) < (announcedSize.amounts[i] ?? 0);
  return !isIdleState(life.state) && announcedSize.types.some(isMissing);
}
