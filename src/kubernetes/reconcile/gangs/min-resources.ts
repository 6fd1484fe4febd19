import type { Millis } from "../../../core/base/time.js";
import { defaultGracePeriodMs } from "../../../core/model/application/gang.js";
import { sumOf } from "../../../core/model/resources/amounts.js";
import {
  excessOf,
  isZero,
  noResources,
  type Resources,
} from "../../../core/model/resources/resources.js";
import { type ClusterBook, jobKeyOf } from "../../cache/cluster-book.js";
import { type Application, findFirst, firstOf } from "../../cache/entries.js";
import { isRunning } from "../../cache/pod-state.js";
import type { GangPlan, PlaceholderSlot } from "../../cache/submission.js";
import { guessWorker } from "../../filters/expected-pods.js";
import type { Gang } from "../../objects/declarations/gang.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { findRoot } from "../trees/tree-root.js";
import { defaultPlaceholderTimeoutMs } from "./wait.js";

/** What is known of the size of a gang apart from its `minResources`. */
export interface KnownSize {
  /** Of the pods and placeholders of its minimum. */
  readonly total: Resources;
  readonly hasStarted: boolean;
  /** A run that has finished in part no longer needs its whole size. */
  readonly hasSuccesses: boolean;
  /** For a started gang: the members that would have placeholders without pods. */
  readonly deferred?: readonly PlaceholderSlot[];
  /** For a started gang: how many members its minimum lacks. */
  readonly missing?: number;
}

/** The part of a plan that concerns members without a pod or a placeholder. */
export type Remainder = Pick<GangPlan, "worker" | "hold"> & { readonly minResources?: Resources };

/** The `minResources` of an application's PodGroup; empty if it states none. */
export function minResourcesOf(book: ClusterBook, app: Application): Resources {
  return findRoot(book, firstOf(app))?.minResources ?? noResources;
}

/**
 * Passes `minResources` on to the core if the known members request less, as those of a Spark
 * driver do. A new leader also holds again what the previous one held, which no object shows.
 */
export function planRemainder(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  known: KnownSize,
): Remainder {
  const stated = known.hasSuccesses ? noResources : minResourcesOf(book, app);
  const hasRemainder = !isZero(excessOf(stated, known.total));
  const isRecovered = known.hasStarted && app.submission === null;
  const hold = isRecovered ? findLostHold(book, app, gang, stated, known) : undefined;
  if (!hasRemainder && hold === undefined) return {};
  const leader = findFirst(app, (pod) => pod.isLeader === true) ?? firstOf(app);
  const worker =
    known.deferred?.[0]?.template ??
    (hold?.like || guessWorker(book, leader, hold?.resources ?? excessOf(stated, known.total)));
  return {
    worker,
    ...(hasRemainder && { minResources: stated }),
    ...(hold && { hold: { resources: hold.resources, durationMs: hold.durationMs } }),
  };
}

interface LostHold {
  readonly resources: Resources;
  readonly durationMs: Millis;
  readonly like?: PodFacts;
}

function findLostHold(
  book: ClusterBook,
  app: Application,
  { timeoutMs, gracePeriodMs = defaultGracePeriodMs }: Gang,
  stated: Resources,
  { total, deferred = [], missing = 0 }: KnownSize,
): LostHold | undefined {
  const running = [...app.members].filter((pod) => isRunning(book, pod)).map(({ facts }) => facts);
  const startedAt = running.reduce(
    (at, pod) => Math.min(at, pod.boundAt ?? pod.createdAt),
    book.now,
  );
  const durationMs = startedAt + (timeoutMs || defaultPlaceholderTimeoutMs) - book.now;
  // Members that exist but are not bound yet take their capacity out of the hold.
  const whole = deferred.length > 0 ? sumOf([total, ...deferred.map(({ size }) => size)]) : stated;
  const resources = excessOf(whole, sumOf(running.map((pod) => pod.resources)));
  if (durationMs > 0 && !isZero(resources)) return { resources, durationMs };
  const retried = findRetriedPods(book, app).slice(0, missing);
  const [like] = retried;
  return (
    like && {
      resources: sumOf(retried.map((pod) => pod.resources)),
      durationMs: gracePeriodMs,
      like,
    }
  );
}

/** A sibling for each pod that a Job lacks, as it does during its back-off after a failure. */
function findRetriedPods(book: ClusterBook, { members }: Application): readonly PodFacts[] {
  const lacking = new Map<string, { readonly like: PodFacts; readonly count: number }>();
  for (const { facts } of members) {
    const key = jobKeyOf(facts);
    const job = book.jobs.get(key);
    if (job?.size === undefined || job.stoppedBy !== undefined || facts.isLeaving) continue;
    lacking.set(key, { like: facts, count: (lacking.get(key)?.count ?? job.size) - 1 });
  }
  return [...lacking.values()].flatMap(({ like, count }) =>
    Array.from({ length: count }, () => like),
  );
}
