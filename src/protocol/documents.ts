import { loadAll, YAMLException } from "js-yaml";
import { isPlainObject } from "./plain-object.js";

/** The documents of a YAML or JSON text, or its first error in one line. */
export type DocumentsRead =
  | { readonly ok: true; readonly documents: readonly unknown[] }
  | { readonly ok: false; readonly message: string };

/** Aliases can multiply the size of a document. */
const maxAliases = 30;

/** The limit on nested lists and mappings. Kubernetes objects stay below 30. */
export const maxNesting = 200;

/** The error message for deeper nesting. */
export const tooDeep = `is nested more than ${maxNesting} levels deep`;

/** Reads all documents of a text as plain data, without fields that are null. Never throws. */
export function readDocuments(text: string): DocumentsRead {
  try {
    const documents = readJson(text) ?? loadAll(text, { maxAliases, maxDepth: maxNesting });
    if (isDeeperThan(documents, maxNesting + 1)) return { ok: false, message: tooDeep };
    return { ok: true, documents: documents.map(withoutNulls) };
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const { reason, mark } = error;
    return { ok: false, message: mark === undefined ? reason : `line ${mark.line + 1}: ${reason}` };
  }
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

/** Also true for an alias that contains itself. */
function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(inner, levels - 1));
}

/** A deep copy without the fields that are null. */
export function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isPlainObject(value)) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutNulls(field)]));
}
