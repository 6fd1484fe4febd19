import type { ConfigIssue } from "./issue.js";
import { keys, type SchemaKey } from "./keys.js";

const schemaKeys: ReadonlySet<string> = new Set<SchemaKey>(Object.values(keys).flat());

/**
 * Drops follow-on errors. A value of the wrong type is treated as absent, and that absence should
 * not be reported again.
 *
 * @param typeErrors  the number of leading issues that are type errors
 */
export function withoutFollowOnErrors(
  issues: readonly ConfigIssue[],
  typeErrors: number,
): ConfigIssue[] {
  const form = issues.slice(0, typeErrors);
  const broken = new Set(form.flatMap(({ path }) => [path, ...aroundOf(path)]));
  return [...form, ...issues.slice(typeErrors).filter(({ path }) => !broken.has(path))];
}

/** The parent path of a schema key. An unknown key causes no follow-on errors. */
function aroundOf(path: string): string[] {
  const dot = path.lastIndexOf(".");
  if (dot < 0 || !schemaKeys.has(path.slice(dot + 1))) return [];
  return [path.slice(0, dot)];
}
