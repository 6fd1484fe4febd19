import * as z from "zod";
import type { Input } from "../core/contract/input.js";
import { type Fields, strict } from "./input/records.js";
import { decodeRequests } from "./input/requests.js";
import { int53 } from "./input/scalars.js";
import { type Issue, issuesOf, unreadable } from "./issue.js";
import { isPlainObject } from "./plain-object.js";

/** An input for `advance`, or its validation errors. */
export type DecodedInput =
  | {
      /** The value is valid. */
      readonly ok: true;
      /** The frozen input, to pass to `advance`. */
      readonly input: Input;
    }
  | {
      /** The value is invalid. */
      readonly ok: false;
      /** What is wrong with it, and where. */
      readonly issues: readonly Issue[];
    };

/** The input's outer object. Requests are decoded separately. */
const frame = strict({
  requests: z.unknown().optional(),
  maxSteps: int53.pipe(z.number().min(0)).optional(),
  maxAttempts: int53.pipe(z.number().min(1)).optional(),
  events: z.boolean().optional(),
} satisfies Fields<Input>);

/**
 * Validates an untrusted value and returns it as a frozen input for `advance`. Quantities may be
 * numbers, bigints or decimal strings. Never throws. Values that the core rejects with a code or
 * replaces by a default are passed through.
 */
export function decodeInput(value: unknown): DecodedInput {
  try {
    return decodeFrame(value);
  } catch {
    // Only a getter or proxy in the caller's object can throw here.
    return { ok: false, issues: [unreadable("")] };
  }
}

function decodeFrame(value: unknown): DecodedInput {
  if (!isPlainObject(value)) {
    return { ok: false, issues: [{ code: "BAD_TYPE", path: "", message: "expected an object" }] };
  }
  const framed = frame.safeParse(value);
  if (!framed.success) return { ok: false, issues: issuesOf(framed.error, "") };

  const { requests, ...rest } = framed.data;
  if (requests === undefined) return { ok: true, input: Object.freeze(rest) };
  const decoded = decodeRequests(requests, "requests");
  return decoded.ok
    ? { ok: true, input: Object.freeze({ requests: decoded.requests, ...rest }) }
    : decoded;
}
