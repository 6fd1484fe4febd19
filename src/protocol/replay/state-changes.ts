import { compareTables, emptyTable, isTable, type Table } from "../../core/base/table.js";
import type { SchedulerState } from "../../core/model/state.js";
import { restoreAsStored } from "../restore.js";
import { snapshot } from "../snapshot.js";
import { isObject } from "./difference.js";

// Reservations, nominations and backoffs emit no effect, so effects alone cannot restore them.
// Instead of listing such decisions, a store records how each call changed the state. This file
// knows no field of the state, so a new kind of row is recorded without any change here.

/**
 * The change of one value, which is part of the store's format:
 *
 * - `5`, `"text"`, `true`, `null` or `[value]`: the new value
 * - `[]`: the field, item or row is deleted
 * - `{ now: 5 }`: changes of some fields of an object
 * - `["list", { 0: ... }]`, `["table", { n1: ... }]`: changes of some items or rows
 */
type Patch =
  string | number | boolean | null | [] | [unknown] | ["list" | "table", Patches] | Patches;

interface Patches {
  readonly [key: string]: Patch;
}

type Fields = Readonly<Record<string, unknown>>;

/** The difference between two states as JSON. States share unchanged rows, which cost nothing. */
export function encodeChanges(before: SchedulerState, after: SchedulerState): string {
  return diff(before, after) || "{}";
}

/**
 * The state after recorded changes. Undefined if they are malformed or give a state that `restore`
 * refuses, as those of a very different version might. The result still needs `upgradeState`.
 *
 * @param expected  returned itself if it is equal, which saves the validation
 */
export function applyChanges(
  start: SchedulerState,
  changes: readonly string[],
  expected: SchedulerState,
): SchedulerState | undefined {
  try {
    const patched = changes.reduce<unknown>((state, text) => apply(state, JSON.parse(text)), start);
    if (diff(expected, patched) === "") return expected;
    // This validates and freezes the rows, and fills in what an earlier version did not have.
    const restored = restoreAsStored(snapshot(patched as SchedulerState));
    return restored.ok ? restored.state : undefined;
  } catch {
    return undefined;
  }
}

/** A `Patch` as JSON; empty if the values are equal. */
function diff(before: unknown, after: unknown): string {
  if (before === after) return "";
  if (!isObject(after)) return JSON.stringify(after) ?? "[]";
  if (isTable(after)) return diffTables(isTable(before) ? before : undefined, after);
  const isComparable = isObject(before) && Array.isArray(before) === Array.isArray(after);
  if (!isComparable && !holdsTable(after)) return `[${JSON.stringify(after)}]`;
  const old: Fields = isComparable ? before : Object.create(null);
  let entries = "";
  for (const key in after) entries += entry(key, old[key], after[key]);
  for (const key in old) if (!(key in after)) entries += entry(key, old[key], undefined);
  if (entries === "") return "";
  return Array.isArray(after) ? `["list",{${entries.slice(1)}}]` : `{${entries.slice(1)}}`;
}

function diffTables(before: Table<unknown> | undefined, after: Table<unknown>): string {
  let entries = "";
  compareTables(before ?? emptyTable(), after, (key, old, row) => {
    entries += entry(key, old, row);
  });
  return entries === "" && before !== undefined ? "" : `["table",{${entries.slice(1)}}]`;
}

/** One member of a JSON object, after a comma. */
function entry(key: string, before: unknown, after: unknown): string {
  const patch = diff(before, after);
  return patch && `,${JSON.stringify(key)}:${patch}`;
}

/** A table is always a direct field of a row. */
function holdsTable(row: Fields): boolean {
  for (const key in row) if (isTable(row[key])) return true;
  return false;
}

function apply(before: unknown, patch: Patch): unknown {
  if (typeof patch !== "object" || patch === null) return patch;
  if (!Array.isArray(patch)) return applyToFields(before, patch);
  if (patch.length !== 2) return patch[0];
  if (patch[0] === "list") return Object.values(applyToFields(before, patch[1]));
  const edit = (isTable(before) ? before : emptyTable()).edit();
  for (const [key, change] of Object.entries(patch[1])) {
    const row = apply(edit.get(key), change);
    if (row === undefined) edit.delete(key);
    else edit.set(key, row);
  }
  return edit.done();
}

function applyToFields(before: unknown, patches: Patches): Fields {
  // Without a prototype, because users choose some keys, such as the names of resources.
  const fields: Record<string, unknown> = Object.assign(Object.create(null), before);
  for (const [key, patch] of Object.entries(patches)) {
    fields[key] = apply(fields[key], patch);
    if (fields[key] === undefined) delete fields[key];
  }
  return fields;
}
