import type { Advance } from "../core/advance.js";
import type { Request } from "../core/contract/input.js";
import type { SchedulerState } from "../core/model/state.js";
import { findUnreadableRow, findUnreadableSetting } from "../protocol/snapshot/unreadable.js";
import type { Call, Notes } from "./store.js";

/**
 * A call in a form that survives JSON. Throws a `TypeError` if a request has put a value into the
 * state that `restore` would refuse, such as a numeric id from a JavaScript caller.
 */
export function storableCall(requests: readonly Request[], { state, response }: Advance): Call {
  for (const [index, request] of requests.entries()) {
    const problem = findUnreadableRow(state, request);
    if (problem === undefined) continue;
    throw new TypeError(`submit: request ${index} (${request.kind}) cannot be stored: ${problem}`);
  }
  const call = { at: state.now, requests, effects: response.effects };
  if (survivesJson(requests, maxDepth)) return call;
  // JSON would turn Infinity into null, which the core reads as 0. As text it is rejected again.
  return JSON.parse(JSON.stringify(call, (_, value) => (isLossy(value) ? String(value) : value)));
}

/** Throws a `TypeError` if `restore` would refuse the profile or the queues of a state. */
export function checkSettings(state: SchedulerState): void {
  const problem = findUnreadableSetting(state);
  if (problem !== undefined) throw new TypeError(`the start options cannot be stored: ${problem}`);
}

/** Throws a `TypeError` unless all keys are strings and all values are strings or null. */
export function checkNotes(notes: Notes): void {
  for (const [key, text] of notes) {
    if (typeof key === "string" && (text === null || typeof text === "string")) continue;
    throw new TypeError(
      `submit: \`notes\` must map strings to strings or null, got ${typeof key} to ${typeof text}`,
    );
  }
}

/** Deeper values may be circular, which `JSON.stringify` reports. */
const maxDepth = 8;

function survivesJson(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return !isLossy(value);
  return depth > 0 && Object.values(value).every((field) => survivesJson(field, depth - 1));
}

function isLossy(value: unknown): boolean {
  return typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value));
}
