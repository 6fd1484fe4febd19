import { sumOf } from "../../../core/model/resources/amounts.js";
import {
  excessOf,
  isZero,
  noResources,
  type Resources,
} from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { type Application, findFirst, firstOf } from "../../cache/entries.js";
import type { GangPlan } from "../../cache/submission.js";
import { guessWorker, isMultipleOf } from "../../filters/expected-pods.js";
import type { Gang } from "../../objects/declarations/gang.js";
import { findRoot } from "../trees/tree-root.js";
import { admitAbsentMembers, countAssumed } from "./absent-members.js";
import { findLostHold, type KnownSize } from "./lost-holds.js";

/** The part of a plan that concerns members without a pod or a placeholder. */
export type Remainder = Pick<
  GangPlan,
  "worker" | "isRemainderStrict" | "hold" | "awaitsLaterMembers"
> & {
  readonly minResources?: Resources;
};

/** The `minResources` of an application's PodGroup; empty if it states none. */
export function minResourcesOf(book: ClusterBook, app: Application): Resources {
  return findRoot(book, firstOf(app))?.minResources ?? noResources;
}

/** What a gang's `minResources` leave for the members that have not succeeded. */
export function unfinishedResourcesOf(book: ClusterBook, app: Application): Resources {
  const done = [...book.succeeded.get(app.id)].map(({ facts }) => facts.resources);
  return excessOf(minResourcesOf(book, app), sumOf(done));
}

/**
 * Passes `minResources` on to the core if the known members request less, as those of a Spark
 * driver do. A new leader also holds again what the previous one held.
 */
export function planRemainder(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  known: KnownSize,
): Remainder {
  const stated = known.hasSuccesses ? noResources : admitMinResources(book, app);
  const hasRemainder = !isZero(excessOf(stated, known.total));
  const isRecovered = known.hasStarted && app.submission === null && !app.isGroupedLate;
  const needed = known.hasSuccesses && known.later ? unfinishedResourcesOf(book, app) : stated;
  const hold = isRecovered ? findLostHold(book, app, gang, needed, known) : undefined;
  if (!hasRemainder && hold === undefined) return {};
  const leader = findFirst(app, (pod) => pod.isLeader === true) ?? firstOf(app);
  const rest = hold?.resources ?? excessOf(stated, known.total);
  const worker = known.later?.slots[0]?.template ?? guessWorker(book, leader, rest);
  return {
    worker,
    // Such a rest is taken to be workers like the leader, for which an autoscaler can add nodes.
    ...(book.canScaleUp && isMultipleOf(rest, leader.resources) && { isRemainderStrict: true }),
    ...(hasRemainder && { minResources: stated }),
    ...(hold && { hold, awaitsLaterMembers: known.later !== undefined }),
  };
}

/**
 * The `minResources` to send to the core. If their `pods` would exceed the namespace's limit on
 * absent members, that count is dropped. The core then holds the rest in sum, which costs the same
 * at any size.
 */
function admitMinResources(book: ClusterBook, app: Application): Resources {
  const stated = minResourcesOf(book, app);
  const { pods: _, ...inSum } = stated;
  const count = countAssumed(app, stated);
  return admitAbsentMembers(book, app, firstOf(app).namespace, count) ? inSum : stated;
}
