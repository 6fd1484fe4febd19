import type * as z from "zod";
import { atMost } from "../protocol/at-most.js";
import { type Issue, issuesOf, unreadable } from "../protocol/issue.js";
import type { RequestEnvelope } from "./request-messages.js";

/** An incoming message, and the call that it belongs to. */
export interface Received {
  /** The call of YuniKorn's interface that carried it: `application`, `allocation` or `node`. */
  readonly call: RequestEnvelope["call"];
  /** The message, as `JSON.parse` gives it. Numbers of 64 bits may be bigints. */
  readonly message: unknown;
}

/** A decoded message, or its validation errors. */
export type Read<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly issues: readonly Issue[] };

/** Reads a message by the schema of its call. Never throws. */
export function readMessage<Value>(
  schemas: { readonly [Call in Received["call"]]: z.ZodType<Value, unknown> },
  { call, message }: Received,
): Read<Value> {
  try {
    const parsed = schemas[call].safeParse(message);
    if (parsed.success) return { ok: true, value: parsed.data };
    return { ok: false, issues: issuesOf(parsed.error, "").slice(0, atMost.issues) };
  } catch {
    // A getter or proxy in the caller's message threw.
    return { ok: false, issues: [unreadable("")] };
  }
}
