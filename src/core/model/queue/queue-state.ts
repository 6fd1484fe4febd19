/** The state of a queue or partition. Source. */
export type QueueState = "Active" | "Draining" | "Stopped";

/** An event that changes the state of a queue or partition. */
export type QueueEvent = "start" | "stop" | "remove";

/** The state transitions. Source: Q-71. */
const moves: Readonly<Record<QueueState, { readonly [Event in QueueEvent]?: QueueState }>> = {
  Active: { start: "Active", stop: "Stopped", remove: "Draining" },
  Draining: { start: "Active", remove: "Draining" },
  Stopped: { start: "Active", stop: "Stopped" },
};

/** The state after an event; undefined if there is no such transition. Source: Q-71. */
export function nextQueueState(state: QueueState, event: QueueEvent): QueueState | undefined {
  return moves[state][event];
}
