import * as z from "zod";

/** Renders a schema violation in one line. */
export function renderIssue(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case "invalid_type":
      return expected(typeNames.get(issue.expected) ?? "another value", issue.input);
    case "invalid_value":
      return expected(issue.values.join(" or "), issue.input);
    case "unrecognized_keys":
      return `unknown key; expected one of ${keysOf(issue.inst).join(", ")}`;
    case "too_small":
      return expected(`${amounts(issue.origin)} ${issue.minimum} or more`, issue.input);
    case "too_big":
      return expected(`${amounts(issue.origin)} ${issue.maximum} or less`, issue.input);
    default:
      return undefined;
  }
}

/** Quotes a value for a message, truncated if it is long. */
export function show(value: unknown): string {
  const text = JSON.stringify(value) ?? "nothing";
  return text.length <= 60 ? text : `${text.slice(0, 57)}...`;
}

const typeNames: ReadonlyMap<string, string> = new Map([
  ["object", "a mapping"],
  ["record", "a mapping"],
  ["array", "a list"],
  ["string", "text"],
  ["number", "a number"],
  ["int", "an integer"],
  ["boolean", "true or false"],
]);

function expected(what: string, input: unknown): string {
  return input === undefined
    ? `is missing, must be ${what}`
    : `must be ${what}, not ${show(input)}`;
}

function amounts(origin: string): string {
  if (origin === "string") return "a text with a length of";
  return origin === "array" ? "a list with a length of" : "an integer,";
}

function keysOf(schema: unknown): string[] {
  return schema instanceof z.ZodObject ? Object.keys(schema.shape) : [];
}

/** Quotes the first ten names. */
export function listNames(given: Iterable<string>): string {
  const names = [...given];
  const more = names.length > 10 ? ` and ${names.length - 10} more` : "";
  return names.slice(0, 10).map(show).join(", ") + more;
}
