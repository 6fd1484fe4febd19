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
  readonly at: Millis;
  readonly requests: readonly Request[];
  /** The budgets of that call, where they were given. */
  readonly maxSteps?: number;
  readonly maxAttempts?: number;
}

/** The effects of one call. They are validated only when a replay applies them. */
interface RecordedEffects {
  readonly at: Millis;
  readonly effects: readonly unknown[];
}

/** One line of a trace after its header. */
export type TraceLine = RecordedInput | RecordedEffects;

/** A validation error in a trace. */
export interface TraceIssue extends Issue {
  /** Counted from 1. */
  readonly line: number;
}

/** A decoded trace, or its validation errors. */
export type DecodedTrace =
  | { readonly ok: true; readonly header: TraceHeader; readonly lines: readonly TraceLine[] }
  | { readonly ok: false; readonly issues: readonly TraceIssue[] };

type Outcome<Value> = { readonly value: Value } | { readonly issues: readonly Issue[] };

/** The first line of a trace, line feed included; equal headers give equal bytes. */
export function encodeHeader(header: TraceHeader): string {
  return `${canonicalJson(header)}\n`;
}

/** A line of a trace, line feed included; equal lines give equal bytes. */
export function encodeLine(line: TraceLine): string {
  return `${canonicalJson(line)}\n`;
}

/** Reads a whole trace. Blank lines are skipped; time may not run backwards. Never throws. */
export function decodeTrace(text: string): DecodedTrace {
  const [first, ...rest] = numberedLines(text);
  if (first === undefined) return { ok: false, issues: [headerless] };
  const header = decodeHeader(first.json);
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
const inputLine = z.looseObject({ at: int53, requests: z.array(z.unknown()) });

function decodeHeader(json: string): Outcome<TraceHeader> {
  return decodeJson(json, (value) => {
    const parsed = traceHeader.safeParse(value);
    return parsed.success ? { value: parsed.data } : { issues: issuesOf(parsed.error, "") };
  });
}

function decodeLine(json: string, previousAt: Millis): Outcome<TraceLine> {
  const outcome = decodeJson<TraceLine>(json, (value) =>
    typeof value === "object" && value !== null && "effects" in value
      ? decodeEffects(value)
      : decodeRequestLine(value),
  );
  if ("issues" in outcome || outcome.value.at >= previousAt) return outcome;
  return { issues: [{ code: "BAD_VALUE", path: "at", message: `earlier than ${previousAt}` }] };
}

function decodeEffects(value: unknown): Outcome<RecordedEffects> {
  const parsed = effectsLine.safeParse(value);
  return parsed.success ? { value: parsed.data } : { issues: issuesOf(parsed.error, "") };
}

function decodeRequestLine(value: unknown): Outcome<RecordedInput> {
  const framed = inputLine.safeParse(value);
  if (!framed.success) return { issues: issuesOf(framed.error, "") };
  const { at, ...rest } = framed.data;
  const decoded = decodeInput(rest);
  return decoded.ok ? { value: lineOf(at, decoded.input) } : { issues: decoded.issues };
}

function lineOf(at: Millis, input: Input): RecordedInput {
  return Object.freeze({ at, requests: [], ...input });
}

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
