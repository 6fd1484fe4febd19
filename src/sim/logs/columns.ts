import type { ResourceType } from "../../core/model/resources/resources.js";
import { isDamaged, notUtf8 } from "../../protocol/decode-text.js";
import { foldName, type Row } from "./csv.js";
import { InputError, type LogFault } from "./input-error.js";

const basicFields = "submit run start end id members queue user group priority".split(" ");

/** Fields whose names stand for a resource instead, if the nodes have a resource of that name. */
const furtherFields = "limit wait nodes partition sortKey required preferred disruption".split(" ");

/** Every field of a job. Any other name in a mapping is a resource. */
export const jobFields: readonly string[] = [...basicFields, ...furtherFields];

/** Maps each job field or resource to a column (`NAME` or `NAME:UNIT`) or to a constant. */
export type Columns = ReadonlyMap<string, string>;

/** One pair of a mapping, such as `run=minutes:m` or `gpu=1`, resolved against a header. */
export interface Column {
  /** The job field or resource. */
  readonly field: string;
  /** The name in the header, or the constant that is the value of every row. */
  readonly name: string;
  /** The position in the header; -1 for a constant. */
  readonly index: number;
  /** The unit that the mapping gives, such as `m` or `Gi`; empty if there is none. */
  readonly unit: string;
  /**
   * The indexes of further columns with the same name, as after a join. Reading a cell throws if
   * they differ from it.
   */
  readonly twins?: readonly number[];
}

/** Parses a column mapping such as `submit=timestamp,run=minutes:m,gpu=1`. Never throws. */
export function parseColumns(text: string): Columns | LogFault {
  const columns = parseColumnPairs(text);
  const message = "message" in columns ? undefined : findMissingField(columns);
  return message === undefined ? columns : { message };
}

/** Parses a mapping that may be incomplete, as one that overrides the defaults for sacct is. */
export function parseColumnPairs(text: string): Columns | LogFault {
  const columns = new Map<string, string>();
  for (const pair of text.split(",")) {
    const [, field, column] = /^\s*([^=\s]+)\s*=\s*(.*\S)\s*$/s.exec(pair) ?? [];
    if (field === undefined || column === undefined) {
      return { message: `columns are written like submit=COLUMN,run=COLUMN, not '${pair}'` };
    }
    if (columns.has(field)) return { message: `${field} has two columns` };
    columns.set(field, column);
  }
  return columns;
}

/**
 * Describes what a mapping lacks; undefined if it is complete, which means that it has a submission
 * time, a run time (or a start and an end), and a resource.
 */
export function findMissingField(columns: Columns): string | undefined {
  const hasRun = columns.has("run") || (columns.has("start") && columns.has("end"));
  if (!columns.has("submit") || !hasRun) {
    return "the columns of submit, and of run or of start and end, are required";
  }
  if (resourcesIn(columns, furtherFields).length > 0) return undefined;
  return "a resource column or amount is required, such as vcore=cpus";
}

/** The keys of a mapping that are resources, given the resource types of the nodes. */
export function resourcesIn(columns: Columns, types: readonly ResourceType[]): ResourceType[] {
  return [...columns.keys()].filter(
    (key) => !basicFields.includes(key) && (types.includes(key) || !furtherFields.includes(key)),
  );
}

/** The names that a mapping expects in the header, in lower case. */
export function expectedNames(columns: Columns): string[] {
  const sources = [...columns.values()].filter((source) => !/^\d/.test(source));
  return [...new Set(sources.flatMap((source) => [source, splitSource(source)[0]]).map(foldName))];
}

/** Finds the column of a field, or throws. */
export function getColumn(header: Row, field: string, source: string): Column {
  for (const [name, unit] of [[source, ""] as const, splitSource(source)]) {
    const column = findColumn(header, name);
    if (column !== undefined) return { ...column, field, unit };
  }
  if (/^\d/.test(source)) return { field, name: source, index: -1, unit: "" };
  throw new InputError(`there is no column ${source}, only ${renderNames(header)}`, header.line);
}

/** Lists the names of a header, for an error about a column that it seems to lack. */
export function renderNames({ fields }: Row): string {
  const names = fields.join(", ").slice(0, 1000);
  return isDamaged(names) ? `${names}; the header ${notUtf8}` : names;
}

/** The first of these columns that a header has. Case matters only between similar names. */
export function findColumn({ fields }: Row, ...names: readonly string[]): Column | undefined {
  for (const name of names) {
    const fold = fields.includes(name) ? String : foldName;
    const [index, ...twins] = [...fields.keys()].filter(
      (at) => fold(fields[at] ?? "") === fold(name),
    );
    if (index !== undefined) return { field: name, name, index, unit: "", twins };
  }
  return undefined;
}

function splitSource(source: string): readonly [name: string, unit: string] {
  const [, name = source, unit = ""] = /^(.*):([A-Za-z]{1,3})$/s.exec(source) ?? [];
  return [name, unit];
}
