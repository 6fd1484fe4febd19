import type { Millis } from "../../core/base/time.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Obstacle } from "../../core/model/obstacle.js";
import type { SchedulerState } from "../../core/model/state.js";
import { obstacles } from "../../query/obstacles.js";
import { renderObstacle } from "../../query/render-obstacle.js";
import { type Application, type ClusterBook, keyOf, type Pod } from "./cluster-book.js";
import { gather } from "./gather.js";
import { findNodeRefusal } from "./node-refusal.js";
import type { PodFacts } from "./read-pod.js";
import type { Shim } from "./shim.js";

/** A pod that wants a node and has none, and why. */
export interface WaitingPod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  /** From `findQueue`. */
  readonly queue: string;
  /** Of what it waits for: while it stays the same, only details of the sentence differ. */
  readonly kind: Obstacle["kind"] | "unsupported" | "rejected" | "gathering" | "api-refusal";
  /** Plain words with the numbers; begins small, without a full stop. */
  readonly sentence: string;
  /** Whether another node could help, so that an autoscaler should hear of it. */
  readonly wantsNode: boolean;
}

/** All pods of ours that wait, but for those that somebody holds back on purpose. */
export function waitingPods({ book, state, host }: Shim, now: Millis): readonly WaitingPod[] {
  let known: Obstacles | undefined;
  // Most often nobody waits whom the core knows, and then it need not be asked.
  const inCore = (): Obstacles => {
    known ??= readObstacles(state, host);
    return known;
  };
  return [...book.applications.values()].flatMap((app) => {
    const waiting = [...app.members, ...app.placeholders.values()].filter(isWaiting);
    if (waiting.length === 0) return [];
    const common = findCommon(book, app, now) ?? findGangObstacle(app, inCore);
    return waiting.flatMap((pod) => {
      const { uid, namespace, name } = pod.facts;
      const cause = findOwn(book, pod) ?? common ?? inCore().get(nameOf(app.id, keyOf(pod)));
      const queue = findQueue(state, pod.facts);
      return cause === undefined ? [] : [{ uid, namespace, name, queue, ...inWords(cause) }];
    });
  });
}

/**
 * The queue of a pod's application; where the core has none, the one it asks for, if that is there.
 * Anybody can ask for any text, and that shall not become a label of the metrics.
 */
export function findQueue(
  { partitions: [partition] }: SchedulerState,
  { applicationID, queueName }: PodFacts,
): string {
  const leaf = partition?.applications.get(applicationID)?.submission.queue;
  return leaf ?? partition?.queues.get(queueName ?? "")?.path ?? "";
}

/** By application and key. */
type Obstacles = ReadonlyMap<string, Obstacle>;

function readObstacles(state: SchedulerState, host: HostCallbacks): Obstacles {
  return new Map(
    obstacles(state, host).map(({ applicationID, allocationKey, obstacle }) => [
      nameOf(applicationID, allocationKey),
      obstacle,
    ]),
  );
}

type Cause = Pick<WaitingPod, "kind" | "sentence" | "wantsNode">;

function isWaiting({ facts, held }: Pod): boolean {
  return facts.nodeName === null && !facts.isGated && !facts.isLeaving && held.as !== "allocation";
}

/** What is wrong with a pod itself. */
function findOwn(book: ClusterBook, { facts, refusal }: Pod): Cause | undefined {
  if (facts.unsupported !== null) return keptOut("unsupported", facts.unsupported);
  if (refusal !== null) return keptOut("rejected", refusal);
  const ofNode = findNodeRefusal(book, facts);
  return ofNode === undefined ? undefined : keptOut("refused", ofNode);
}

/** What keeps a whole application from the core. */
function findCommon(book: ClusterBook, app: Application, now: Millis): Cause | undefined {
  const { queuesFault } = book;
  if (queuesFault !== null) {
    return keptOut("rejected", `no queues are known, as their file is refused: ${queuesFault}`);
  }
  if (app.state === "open") return undefined;
  if (app.state === "refused") return keptOut("rejected", app.refusal);
  const gathering = gather(book, app, now);
  return "until" in gathering ? keptOut("gathering", gathering.reason) : undefined;
}

/** Members wait for the seats of their gang, so they wait for what these wait for. */
function findGangObstacle(
  { id, seats }: Application,
  inCore: () => Obstacles,
): Obstacle | undefined {
  for (const name of seats.keys()) {
    const obstacle = inCore().get(nameOf(id, name));
    if (obstacle !== undefined) return obstacle;
  }
  return undefined;
}

function keptOut(kind: WaitingPod["kind"], sentence: string): Cause {
  return { kind, sentence, wantsNode: false };
}

function inWords(cause: Cause | Obstacle): Cause {
  if ("sentence" in cause) return cause;
  return { kind: cause.kind, sentence: renderObstacle(cause), wantsNode: isAboutNodes(cause) };
}

function isAboutNodes(obstacle: Obstacle): boolean {
  switch (obstacle.kind) {
    case "no-capacity":
    case "no-node":
    case "gang-does-not-pack":
    case "search-exhausted":
    case "no-domain":
    case "unknown-level":
    case "refused":
    case "kept-for-others":
      return true;
    case "room-kept":
      // Unless others are going for it already.
      return obstacle.releases === 0;
    case "account-full":
    case "start-gate":
      // What the root queue may have is what the nodes offer.
      return obstacle.at.kind === "queue" && obstacle.at.path === "root";
    case "never":
      return isAboutNodes(obstacle.because);
    default:
      return false;
  }
}

function nameOf(applicationID: string, allocationKey: string): string {
  return `${applicationID} ${allocationKey}`;
}
