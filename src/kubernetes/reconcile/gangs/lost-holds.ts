import type { Millis } from "../../../core/base/time.js";
import { defaultGracePeriodMs } from "../../../core/model/application/gang.js";
import { sumOf } from "../../../core/model/resources/amounts.js";
import { excessOf, isZero, type Resources } from "../../../core/model/resources/resources.js";
import { type ClusterBook, jobKeyOf } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import { isRunning } from "../../cache/pod-state.js";
import type { PlaceholderSlot } from "../../cache/submission.js";
import type { Gang } from "../../objects/declarations/gang.js";
import { operatorKeys } from "../../objects/declarations/operators.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import type { Shortfall } from "./minimum.js";
import { defaultPlaceholderTimeoutMs, restartMs } from "./wait.js";

/** What is known of the size of a gang apart from its `minResources`. */
export interface KnownSize {
  /** Of the pods and placeholders of its minimum. */
  readonly total: Resources;
  readonly hasStarted: boolean;
  /** A run that has finished in part no longer needs its whole size. */
  readonly hasSuccesses: boolean;
  /** For a started gang: the members that would have placeholders without pods. */
  readonly deferred?: readonly PlaceholderSlot[];
  /** For a started gang: the members that its minimum lacks. */
  readonly shortfalls?: readonly Shortfall[];
}

/** Capacity that the previous leader held for a started gang. */
export interface LostHold {
  readonly resources: Resources;
  readonly durationMs: Millis;
  readonly like?: PodFacts;
}

/**
 * Infers what a started gang had held, which no object shows: capacity for members that are created
 * later, or else for the replacements that its minimum lacks.
 *
 * @param stated  its `minResources`
 */
export function findLostHold(
  book: ClusterBook,
  app: Application,
  { timeoutMs, gracePeriodMs = defaultGracePeriodMs }: Gang,
  stated: Resources,
  { total, deferred = [], shortfalls = [] }: KnownSize,
): LostHold | undefined {
  const running = [...app.members].filter((pod) => isRunning(book, pod)).map(({ facts }) => facts);
  const startedAt = running.reduce(
    (at, pod) => Math.min(at, pod.boundAt ?? pod.createdAt),
    book.now,
  );
  const durationMs = startedAt + (timeoutMs || defaultPlaceholderTimeoutMs) - book.now;
  const used = sumOf(running.map((pod) => pod.resources));
  // Members that exist but are not bound yet take their capacity out of the hold.
  const withPending = (sizes: readonly Resources[]): Resources =>
    sumOf([excessOf(total, used), ...sizes]);
  const resources =
    deferred.length > 0 ? withPending(deferred.map(({ size }) => size)) : excessOf(stated, used);
  if (durationMs > 0 && !isZero(resources)) return { resources, durationMs };
  const missing = shortfalls.reduce((sum, each) => sum + each.missing, 0);
  const retried = findRetriedPods(book, app);
  const lost = [...retried, ...findSiblings(running, shortfalls)].slice(0, missing);
  const [like] = lost;
  // A Job of a JobSet that has no pods during its back-off is not among the retried.
  const hasBackOff = retried.length > 0 || operatorKeys.jobSet in (like?.labels ?? {});
  return (
    like && {
      resources: withPending(lost.map((pod) => pod.resources)),
      durationMs: hasBackOff ? gracePeriodMs : Math.min(gracePeriodMs, restartMs),
      like,
    }
  );
}

/** For each missing member, a pod of its task group and role that has a controller. */
function findSiblings(
  running: readonly PodFacts[],
  shortfalls: readonly Shortfall[],
): readonly PodFacts[] {
  return shortfalls.flatMap(({ group, role, missing }) => {
    const siblings = running.filter(
      (pod) =>
        pod.controller !== undefined &&
        pod.taskGroupName === group.name &&
        (role === undefined || pod.role === role.name),
    );
    const like = siblings.find(({ isLeader }) => !isLeader) ?? siblings[0];
    return like === undefined ? [] : Array.from({ length: missing }, () => like);
  });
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
