import type * as z from "zod";
import { escapeControls } from "../../protocol/escape-controls.js";
import { renderIssue } from "./messages.js";
import { type Path, readScenarioText, type ScenarioError } from "./text.js";

/** An error with its location, in one line. */
export interface Refusal {
  readonly ok: false;
  readonly message: string;
}

/** A decoded document, or its first error. */
export type YamlDecoded<Value> =
  | {
      readonly ok: true;
      readonly value: Value;
      /** Adds the line to an error that is found after decoding. */
      refuse(fault: ScenarioError): Refusal;
    }
  | Refusal;

/**
 * Decodes one YAML document, as text or already parsed. The error for an empty one names
 * `mainKeys`. Never throws.
 */
export function decodeYaml<Value>(
  source: string | object,
  schema: z.ZodType<Value>,
  mainKeys: string,
): YamlDecoded<Value> {
  const read =
    typeof source === "string"
      ? readScenarioText(source)
      : { ok: true as const, value: source, lineOf: () => undefined };
  if (!read.ok) return read;
  if (read.value === null) return { ok: false, message: `is empty, must have ${mainKeys}` };
  const refuse = (fault: ScenarioError): Refusal => refusal(fault, read.lineOf);
  const decoded = schema.safeParse(read.value, { error: renderIssue });
  return decoded.success
    ? { ok: true, value: decoded.data, refuse }
    : refuse(firstError(decoded.error));
}

/**
 * Picks the error to report. An unknown key goes first: a misspelling often explains a missing key.
 */
function firstError({ issues }: z.ZodError): ScenarioError {
  for (const issue of issues) {
    if (issue.code !== "unrecognized_keys") continue;
    return { path: [...issue.path, ...issue.keys.slice(0, 1)], message: issue.message };
  }
  return issues[0] ?? { path: [], message: "is not what was expected" };
}

function refusal(fault: ScenarioError, lineOf: (path: Path) => number | undefined): Refusal {
  const line = lineOf(fault.path);
  const parts = [line === undefined ? "" : `line ${line}`, fault.path.join("."), fault.message];
  const message = parts.filter((part) => part !== "").join(": ");
  return { ok: false, message: escapeControls(message) };
}
