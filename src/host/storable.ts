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
  const isLossless = survivesJson(requests, maxDepth);
  for (const [index, request] of requests.entries()) {
    if (isLossless && isWellTyped(request)) continue;
    const problem = findUnreadableRow(state, request);
    if (problem === undefined) continue;
    throw new TypeError(`submit: request ${index} (${request.kind}) cannot be stored: ${problem}`);
  }
  // A release that named another attempt is not stored, so that `asApplied` can replay all stored
  // releases by their key alone.
  const applied = [...requests];
  for (const { request, code } of response.ignored)
    if (code === "ALREADY_RELEASED") applied.splice(applied.lastIndexOf(request), 1);
  const call = { at: state.now, requests: applied, effects: response.effects };
  if (isLossless) return call;
  // JSON would turn Infinity into null, which the core reads as 0. As text it is rejected again.
  return JSON.parse(JSON.stringify(call, (_, value) => (isLossy(value) ? String(value) : value)));
}

/**
 * A stored call for a replay, in which releases go by key alone. Up to 0.8 they all did, and later
 * versions do not store those that named another attempt.
 */
export function asApplied(call: Call): Call {
  // The replay reports a damaged call.
  if (!Array.isArray(call.requests)) return call;
  const requests = call.requests.map((request: Request) => {
    if (request?.kind !== "releaseAllocation" && request?.kind !== "releaseAsk") return request;
    const { arrival: _, ...byKey } = request;
    return byKey;
  });
  return { ...call, requests };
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

/**
 * Checks the most frequent requests without the schemas, which cost a tenth of a pool's throughput.
 * It covers the fields that the core stores without checking them.
 */
function isWellTyped(request: Request): boolean {
  if (request.kind === "addApplication") {
    const { applicationID, ugi, gang } = request;
    return (
      gang === undefined && areAll("string", [applicationID, ugi?.user, ...(ugi?.groups ?? [])])
    );
  }
  if (request.kind !== "ask") return false;
  const { allocationKey, taskGroupName = "", tags, preemptionPolicy } = request;
  return (
    areAll("string", [allocationKey, taskGroupName, ...Object.values(tags ?? {})]) &&
    areAll("boolean", Object.values(preemptionPolicy ?? {}))
  );
}

function areAll(type: "string" | "boolean", values: readonly unknown[]): boolean {
  return values.every((value) => typeof value === type);
}

/** Deeper values may be circular, which `JSON.stringify` reports. */
const maxDepth = 8;

function survivesJson(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return !isLossy(value);
  if (depth === 0) return false;
  for (const field of Object.values(value)) {
    if (typeof field !== "string" && !survivesJson(field, depth - 1)) return false;
  }
  return true;
}

function isLossy(value: unknown): boolean {
  return typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value));
}
