import { askOrder } from "../../policy/ask-order.js";
import type { AskSet, MemberEntry, QueueEntry } from "../entries.js";
import type { AskClassOf } from "./active-list.js";

/** `AskClassOf` with the index's own type of ask set. */
export type AskClass = AskClassOf<AskSet>;

/**
 * A way to schedule an ask: on the capacity that is kept for it (`claim`), in the place of a
 * placeholder (`replacement`), or on free capacity (`placement`).
 */
export type Stage = "claim" | "replacement" | "placement";

/** Whether an eligibility names a stage. */
export function isStage(eligibility: string): eligibility is Stage {
  return eligibility === "claim" || eligibility === "replacement" || eligibility === "placement";
}

/**
 * Tells the ancestors of a queue whether it has asks to try in a stage, so that the cycle skips
 * subtrees that have none.
 */
export function markActive(queue: QueueEntry, stage: Stage): void {
  const { parent } = queue;
  if (parent === null) return;
  const { below } = parent[stage];
  const has = hasActiveAsks(queue, stage);
  if (has === below.has(queue)) return;
  if (has) below.add(queue);
  else below.delete(queue);
  markActive(parent, stage);
}

function hasActiveAsks(queue: QueueEntry, stage: Stage): boolean {
  const { askClasses, below } = queue[stage];
  return askClasses.size > 0 || below.size > 0 || (stage === "placement" && queue.gate.isOpen);
}

/**
 * Yields the asks of a class in order. Most callers need only the first, so the rest are sorted on
 * demand.
 */
export function* asksOf({ askSets }: AskClass): Generator<MemberEntry> {
  const first = askSets.first?.asks.first;
  if (first === undefined) return;
  yield first;
  const all = [...askSets].flatMap(({ asks }) => [...asks]);
  if (askSets.size > 1) all.sort((a, b) => askOrder(a.shape, b.shape));
  yield* all.slice(1);
}
