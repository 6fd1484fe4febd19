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
import type { Minimum } from "./minimum.js";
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
  /** Called only for a started gang that a new leader recovers. */
  readonly findGaps: () => Gaps;
}

/** The members of a minimum that do not run. */
export interface Gaps {
  readonly pending: readonly PodFacts[];
  /** For each that does not exist, a pod that is probably like it. */
  readonly missing: readonly PodFacts[];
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
  { deferred = [], findGaps }: KnownSize,
): LostHold | undefined {
  const running = [...app.members].filter((pod) => isRunning(book, pod)).map(({ facts }) => facts);
  const startedAt = running.reduce(
    (at, pod) => Math.min(at, pod.boundAt ?? pod.createdAt),
    book.now,
  );
  const durationMs = startedAt + (timeoutMs || defaultPlaceholderTimeoutMs) - book.now;
  const { pending, missing } = findGaps();
  // Members that exist but are not bound yet take their capacity out of the hold.
  const withPending = (sizes: readonly Resources[]): Resources =>
    sumOf([...pending.map((pod) => pod.resources), ...sizes]);
  const resources =
    deferred.length > 0
      ? withPending(deferred.map(({ size }) => size))
      : excessOf(stated, sumOf(running.map((pod) => pod.resources)));
  if (durationMs > 0 && !isZero(resources)) return { resources, durationMs };
  const retried = findRetriedPods(book, app);
  const siblings = missing.filter(({ controller }) => controller !== undefined);
  const lost = [...retried, ...siblings].slice(0, missing.length);
  const isTerminating = [...app.members].some(({ facts }) => facts.isLeaving);
  const [like] = isTerminating ? [...lost, ...pending] : lost;
  // A Job of a JobSet that has no pods during its back-off is not among the retried.
  const isSlow = isTerminating || retried.length > 0 || operatorKeys.jobSet in (like?.labels ?? {});
  return (
    like && {
      resources: withPending(lost.map((pod) => pod.resources)),
      durationMs: isSlow ? gracePeriodMs : Math.min(gracePeriodMs, restartMs),
      like,
    }
  );
}

/** The gaps of a gang without subgroups. */
export function gapsOf({ pods, shortfalls }: Minimum): Gaps {
  const missing = shortfalls.flatMap(({ group, role, missing }) => {
    const siblings = pods.filter(
      (pod) => pod.taskGroupName === group.name && (role === undefined || pod.role === role.name),
    );
    return likeOneOf([...siblings, ...pods], missing);
  });
  return { pending: pods.filter(({ nodeName }) => nodeName === null), missing };
}

/** So many times the first worker among some pods, or else the first pod. */
export function likeOneOf(pods: readonly PodFacts[], count: number): readonly PodFacts[] {
  const like = pods.find(({ isLeader }) => !isLeader) ?? pods[0];
  return like === undefined ? [] : Array.from({ length: count }, () => like);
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
