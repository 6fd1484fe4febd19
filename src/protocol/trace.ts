// A *trace* is a recording of a scheduler, from which its run can be replayed. This file writes and
// reads its format, JSON Lines. The first line is a *header* with the scheduler's start options.
// Each later line holds either the requests or the effects of one call. For example:
//
// {"config":{...},"format":1,"profile":"batch"}
// {"at":0,"requests":[{"action":"CREATE","kind":"node","nodeID":"n1",...}]}
// {"at":0,"effects":[{"kind":"acceptedNode","nodeID":"n1",...}]}
//
// A trace may come from anywhere, so the header and each line are validated.

import * as z from "zod";
import type { Millis } from "../core/base/time.js";
import type { Input, Request } from "../core/contract/input.js";
import { canonicalJson } from "../query/canonical.js";
import { atMost } from "./at-most.js";
import { isBounded } from "./bounded.js";
import { decodeInput } from "./decode-input.js";
import { strict } from "./input/records.js";
import { int53 } from "./input/scalars.js";
import { type Issue, issuesOf } from "./issue.js";
import { type TraceHeader, traceHeader } from "./trace-header.js";

/** The requests of one call. */
interface RecordedInput {
  /** The time of the call, in ms. */
  readonly at: Millis;
  /** The requests, in the order in which they were applied. */
  readonly requests: readonly Request[];
  /**
   * The call's limit on scheduling steps, if it had one. A replay needs it to stop at the same
   * point.
   */
  readonly maxSteps?: number;
  /** The call's limit on scheduling attempts, if it had one. */
  readonly maxAttempts?: number;
}

/** The effects of one call. They are validated only when a replay applies them. */
interface RecordedEffects {
  /** The time of the call, in ms. */
  readonly at: Millis;
  /** The effects, as they were parsed from JSON. */
  readonly effects: readonly unknown[];
}

/** One line of a trace after its header: the requests of a call, or its effects. */
export type TraceLine = RecordedInput | RecordedEffects;

/** A validation error in a trace. */
export interface TraceIssue extends Issue {
  /** The line of the error, counted from 1. */
  readonly line: number;
}

/** A decoded trace, or its validation errors. */
export type DecodedTrace =
  | {
      /** The header and all lines are valid. */
      readonly ok: true;
      /** The start options, from the first line. */
      readonly header: TraceHeader;
      /** The later lines, in order. */
      readonly lines: readonly TraceLine[];
    }
  | {
      /** The header or a line is invalid. */
      readonly ok: false;
      /** The errors, each with its line number. */
      readonly issues: readonly TraceIssue[];
    };

type Outcome<Value> = { readonly value: Value } | { readonly issues: readonly Issue[] };

/** Writes the first line of a trace, line feed included. Equal headers give equal bytes. */
export function encodeHeader(header: TraceHeader): string {
  return `${canonicalJson(header)}\n`;
}

/** Writes a line of requests or effects, line feed included. Equal lines give equal bytes. */
export function encodeLine(line: TraceLine): string {
  return `${canonicalJson(line)}\n`;
}

/**
 * Reads a whole trace, and never throws. Blank lines are skipped, and time may not run backwards.
 * An invalid header ends the reading. After an invalid later line it continues, until it has found
 * 100 errors.
 */
export function decodeTrace(text: string): DecodedTrace {
  const [first, ...rest] = numberedLines(text);
  if (first === undefined) return { ok: false, issues: [headerless] };
  const header = decodeJson(first.json, (value) => validate(traceHeader, value));
  if ("issues" in header) return { ok: false, issues: withLineNumber(header.issues, first.line) };

  const issues: TraceIssue[] = [];
  const lines: TraceLine[] = [];
  for (const { line, json } of rest) {
    const previousAt = lines.at(-1)?.at ?? 0;
    const outcome = decodeLine(json, previousAt);
    if ("value" in outcome) lines.push(outcome.value);
    else issues.push(...withLineNumber(outcome.issues, line));
    if (issues.length >= atMost.issues) break;
  }
  return issues.length === 0 ? { ok: true, header: header.value, lines } : { ok: false, issues };
}

const headerless: TraceIssue = {
  code: "BAD_VALUE",
  path: "",
  message: "a trace begins with a header",
  line: 1,
};

function numberedLines(text: string): { line: number; json: string }[] {
  const lines = text.split("\n").map((json, index) => ({ line: index + 1, json }));
  return lines.filter(({ json }) => json.trim() !== "");
}

function withLineNumber(issues: readonly Issue[], line: number): TraceIssue[] {
  return issues.slice(0, atMost.issues).map((issue) => ({ ...issue, line }));
}

const effectsLine = strict({ at: int53, effects: z.array(z.unknown()).readonly() });
/**
 * The outline of a line of requests. It lets other fields pass, because `decodeInput` checks them.
 */
const inputLine = z.looseObject({ at: int53, requests: z.array(z.unknown()) });

/** @param previousAt  the time of the last valid line, before which this one must not lie */
function decodeLine(json: string, previousAt: Millis): Outcome<TraceLine> {
  const outcome = decodeJson<TraceLine>(json, (value) =>
    typeof value === "object" && value !== null && "effects" in value
      ? validate(effectsLine, value)
      : decodeRequestLine(value),
  );
  if ("issues" in outcome || outcome.value.at >= previousAt) return outcome;
  return { issues: [{ code: "BAD_VALUE", path: "at", message: `earlier than ${previousAt}` }] };
}

function validate<Value>(schema: z.ZodType<Value, unknown>, value: unknown): Outcome<Value> {
  const parsed = schema.safeParse(value);
  return parsed.success ? { value: parsed.data } : { issues: issuesOf(parsed.error, "") };
}

function decodeRequestLine(value: unknown): Outcome<RecordedInput> {
  const framed = inputLine.safeParse(value);
  if (!framed.success) return { issues: issuesOf(framed.error, "") };
  const { at, ...rest } = framed.data;
  const decoded = decodeInput(rest);
  return decoded.ok ? { value: lineOf(at, decoded.input) } : { issues: decoded.issues };
}

/** The empty list only serves the type `Input`, in which `requests` is optional. */
function lineOf(at: Millis, input: Input): RecordedInput {
  return Object.freeze({ at, requests: [], ...input });
}

/**
 * Parses one line, and passes its value to `read`. It first refuses a value that is too deep or too
 * large, because validation is recursive.
 */
function decodeJson<Value>(json: string, read: (value: unknown) => Outcome<Value>): Outcome<Value> {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    return unreadable("the line is not valid JSON");
  }
  return isBounded(value) ? read(value) : unreadable("nested too deeply, or too large");
}

function unreadable(message: string): { readonly issues: readonly Issue[] } {
  return { issues: [{ code: "UNREADABLE", path: "", message }] };
}
