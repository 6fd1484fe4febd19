/**
 * The state of an application. Only the profile `classic` has Starting, Waiting and Killed, and
 * only the other two have Completing, Resuming, Failing and Failed.
 */
export type ApplicationState =
  | "New"
  | "Accepted"
  | "Starting"
  | "Running"
  | "Waiting"
  | "Completing"
  | "Resuming"
  | "Failing"
  | "Completed"
  | "Killed"
  | "Failed"
  | "Rejected";

/** An event in an application's lifecycle. */
export type LifeEvent = "run" | "wait" | "complete" | "resume" | "fail" | "kill";

/** The transitions from one state. A missing event is ignored. */
export type Transitions = Readonly<Partial<Record<LifeEvent, ApplicationState>>>;

/** The transitions of every state of a profile. */
export type LifeCycle = Readonly<Partial<Record<ApplicationState, Transitions>>>;

/** The state after an event; undefined if there is no such transition. */
export function nextState(
  moves: LifeCycle,
  from: ApplicationState,
  event: LifeEvent,
): ApplicationState | undefined {
  return moves[from]?.[event];
}

/** The states that repeating an event passes to reach a terminal one; empty if it does not. */
export function pathToEnd(
  moves: LifeCycle,
  from: ApplicationState,
  event: LifeEvent,
): readonly ApplicationState[] {
  const next = nextState(moves, from, event);
  if (next === undefined || next === from) return [];
  if (isTerminal(next)) return [next];
  const rest = pathToEnd(moves, next, event);
  return rest.length === 0 ? [] : [next, ...rest];
}

/** True while an application waits, idle, for its completion. */
export function isIdleState(state: ApplicationState): boolean {
  return state === "Waiting" || state === "Completing";
}

/** True when nothing but the expiry of the record can follow. */
export function isTerminal(state: ApplicationState): boolean {
  return state === "Completed" || state === "Killed" || state === "Failed" || state === "Rejected";
}

/** True for the states that a queue counts as running. */
export function isRunningState(state: ApplicationState): boolean {
  return state === "Starting" || state === "Running";
}
