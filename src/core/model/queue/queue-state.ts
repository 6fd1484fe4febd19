/**
 * The state of a queue or partition. A Draining one takes no new applications, but lets those that
 * it has continue. A Stopped one is left out of scheduling.
 */
export type QueueState = "Active" | "Draining" | "Stopped";

/** An event that changes the state of a queue or partition. */
export type QueueEvent = "start" | "stop" | "remove";

const moves: Readonly<Record<QueueState, { readonly [Event in QueueEvent]?: QueueState }>> = {
  Active: { start: "Active", stop: "Stopped", remove: "Draining" },
  Draining: { start: "Active", remove: "Draining" },
  Stopped: { start: "Active", stop: "Stopped" },
};

/** The state after an event; undefined if there is no such transition. */
export function nextQueueState(state: QueueState, event: QueueEvent): QueueState | undefined {
  return moves[state][event];
}
