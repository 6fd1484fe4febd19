import { type Course, courseOf } from "../../core/index/course.js";
import type { ApplicationEntry, Bundle, MemberEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import { findPartition } from "../../core/model/partition/partition.js";
import type { Question } from "../explain.js";

/** The pending ask that a query names, with its set of equivalent asks. */
export function findAsk(
  view: View,
  { applicationID, allocationKey, partitionName }: Question,
): { readonly ask: MemberEntry; readonly bundle: Bundle } | undefined {
  const app = findPartition(view, partitionName)?.applications.get(applicationID);
  const ask = allocationKey === undefined ? firstAsk(app) : app?.members.get(allocationKey);
  const bundle = ask?.bundle ?? null;
  return ask === undefined || bundle === null ? undefined : { ask, bundle };
}

function firstAsk(app: ApplicationEntry | undefined): MemberEntry | undefined {
  if (app === undefined) return undefined;
  const bundles = [...app.bundles.values()].filter(({ asks }) => asks.size > 0);
  bundles.sort(app.queue.order);
  return (bundles.find((bundle) => isRootCause(courseOf(bundle))) ?? bundles[0])?.asks.first;
}

/** An eligibility that has a pending reason of the same name. */
type Wait = Course & Obstacle["kind"];

const indirectReasons: ReadonlySet<string> = new Set<Wait>(["placeholders-first", "confirmation"]);

/**
 * Whether an ask waits for something other than members of its own application.
 *
 * @param wait  an eligibility, or the kind of an obstacle
 */
export function isRootCause(wait: string): boolean {
  return !indirectReasons.has(wait);
}
