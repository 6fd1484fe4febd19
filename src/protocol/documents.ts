import { CORE_SCHEMA, dump, loadAll, mergeTag, YAMLException } from "js-yaml";
import { withContinuedLines } from "./continued-lines.js";
import { isPlainObject } from "./plain-object.js";
import { findSyntaxHint } from "./syntax-hint.js";

/** The documents of a YAML or JSON text, or its first error in one line. */
export type DocumentsRead =
  | { readonly ok: true; readonly documents: readonly unknown[] }
  | { readonly ok: false; readonly message: string };

/** Aliases can multiply the size of a text. This many more values and characters are allowed. */
const maxGrowth = 4_000_000;

/** The limit on nested lists and mappings. Kubernetes objects stay below 30. */
export const maxNesting = 200;

/** kubectl resolves merge keys (`<<: *anchor`), and takes the last value of a repeated key. */
const options = { schema: CORE_SCHEMA.withTags(mergeTag), json: true, maxDepth: maxNesting };

/** The error message for exceeding `maxNesting`. */
export const tooDeep = `is nested more than ${maxNesting} levels deep`;

/** Reads all documents of a text as plain data, without fields that are null. Never throws. */
export function readDocuments(text: string): DocumentsRead {
  try {
    const documents = readJson(text) ?? withContinuedLines(text, (yaml) => loadAll(yaml, options));
    const message = findExcess(documents, maxNesting + 1, { left: 2 * text.length + maxGrowth });
    if (message !== undefined) return { ok: false, message };
    return { ok: true, documents: documents.map(withoutNulls) };
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const { reason, mark } = error;
    if (mark === undefined) return { ok: false, message: reason };
    const hint = findSyntaxHint(text, mark.line);
    return { ok: false, message: `line ${mark.line + 1}: ${reason}${hint ? `; ${hint}` : ""}` };
  }
}

/** Writes plain data as YAML. */
export function renderDocument(document: object): string {
  return dump(document, { noRefs: true });
}

/** JSON is also YAML, but much faster to parse as JSON. Undefined if the text is not JSON. */
function readJson(text: string): readonly unknown[] | undefined {
  if (!text.trimStart().startsWith("{")) return undefined;
  try {
    return [JSON.parse(text)];
  } catch {
    return undefined;
  }
}

/** The limit that a value exceeds, if any. An alias that contains itself is too deep. */
function findExcess(value: unknown, levels: number, size: { left: number }): string | undefined {
  size.left -= typeof value === "string" ? value.length + 1 : 1;
  if (size.left < 0) return "its aliases expand to too many values";
  if (typeof value !== "object" || value === null) return undefined;
  if (levels === 0) return tooDeep;
  for (const inner of Object.values(value)) {
    const excess = findExcess(inner, levels - 1, size);
    if (excess !== undefined) return excess;
  }
  return undefined;
}

/** A deep copy without the fields that are null. */
export function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isPlainObject(value)) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutNulls(field)]));
}
