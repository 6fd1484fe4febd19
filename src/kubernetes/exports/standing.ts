import type { Millis } from "../../core/base/time.js";
import type { Application, Pod } from "../mapping/cluster-book.js";
import type { Shim } from "../mapping/shim.js";
import { findQueue, type WaitingPod, waitingPods } from "../mapping/waiting-pods.js";

/** How an application stands in a cluster: whether it runs, and why not. */
export interface Standing {
  readonly applicationID: string;
  /** Empty: it has none. */
  readonly queue: string;
  /**
   * `starts`: it gets nodes at this very instant. `refused`: it can never start as it is, and has
   * to be changed.
   */
  readonly outcome: "runs" | "starts" | "waits" | "refused";
  readonly pods: readonly PodStanding[];
}

/** Where a pod stands, or why it does not. */
export interface PodStanding {
  readonly name: string;
  readonly nodeName: string | null;
  /** Null: it has a node. */
  readonly waitsFor: Pick<WaitingPod, "kind" | "sentence"> | null;
}

/** How the applications of a cluster stand that have not ended. */
export function listStandings(shim: Shim, now: Millis): readonly Standing[] {
  const waiting = new Map(waitingPods(shim, now).map((pod) => [pod.uid, pod]));
  return [...shim.book.applications.values()]
    .filter(({ members }) => members.size > 0)
    .map((app) => standingOf(shim, app, waiting));
}

function standingOf(
  { state }: Shim,
  { id: applicationID, members }: Application,
  waiting: ReadonlyMap<string, WaitingPod>,
): Standing {
  const pods = [...members].map((pod) => podStanding(pod, waiting));
  const [first] = members;
  const queue = first === undefined ? "" : findQueue(state, first.facts);
  return { applicationID, queue, outcome: outcomeOf([...members], pods), pods };
}

function podStanding({ facts, held }: Pod, waiting: ReadonlyMap<string, WaitingPod>): PodStanding {
  const nodeName = held.as === "allocation" ? held.nodeName : facts.nodeName;
  const cause = waiting.get(facts.uid);
  const waitsFor = cause === undefined ? null : { kind: cause.kind, sentence: cause.sentence };
  return {
    name: facts.name,
    nodeName,
    waitsFor: nodeName === null ? (waitsFor ?? heldBack) : null,
  };
}

/** Somebody has gated it, or it is being deleted. */
const heldBack = {
  kind: "gathering",
  sentence: "it has scheduling gates or is being deleted",
} as const;

function outcomeOf(members: readonly Pod[], pods: readonly PodStanding[]): Standing["outcome"] {
  const causes = pods.flatMap(({ waitsFor }) => waitsFor?.kind ?? []);
  if (causes.some((kind) => kind === "rejected" || kind === "unsupported")) return "refused";
  if (causes.length > 0) return "waits";
  return members.every(({ facts }) => facts.nodeName !== null) ? "runs" : "starts";
}
