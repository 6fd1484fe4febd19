import { streamJsonItems } from "../../../protocol/json-items.js";
import { isPlainObject } from "../../../protocol/plain-object.js";
import type { Table } from "../csv.js";
import { InputError } from "../input-error.js";

/** How each column of `sacct --parsable2` follows from a job of `sacct --json`. */
const columns: Readonly<Record<string, (job: unknown) => string>> = {
  JobID: (job) => textAt(job, "job_id"),
  Cluster: (job) => textAt(job, "cluster"),
  User: (job) => textAt(job, "user"),
  Account: (job) => textAt(job, "account"),
  Partition: (job) => textAt(job, "partition"),
  QOS: (job) => textAt(job, "qos"),
  Priority: (job) => textAt(job, "priority"),
  State: (job) => textAt(job, "state", "current"),
  Submit: (job) => timeAt(job, "submission"),
  Eligible: (job) => timeAt(job, "eligible"),
  Start: (job) => timeAt(job, "start"),
  End: (job) => timeAt(job, "end"),
  ElapsedRaw: (job) => textAt(job, "time", "elapsed"),
  TimelimitRaw: (job) => timeAt(job, "limit"),
  AllocTRES: (job) => tresAt(job, "allocated"),
  ReqTRES: (job) => tresAt(job, "requested"),
};

/** Slurm's markers for an unset and an infinite 32-bit value are this and the next number. */
const noValue = 2 ** 32 - 2;

/** Whether a text is the output of `sacct --json`. */
export function isSacctJson(text: string): boolean {
  const start = text.slice(0, 10_000);
  return /^\s*\{\s*"(?:meta|jobs|errors|warnings)"/.test(start) && /"jobs"\s*:\s*\[/.test(start);
}

/** Presents the output of `sacct --json` as a table. A row's line is its position in `jobs`. */
export function openSacctJson(text: string): Table {
  const readers = Object.values(columns);
  return {
    header: { line: 1, fields: Object.keys(columns) },
    separator: "",
    forEachRow: (visit) => {
      let line = 0;
      const read = streamJsonItems([text], "jobs", (job) => {
        line += 1;
        if (!isPlainObject(valueAt(job, ["time"]))) {
          throw new InputError(`job ${line} has no "time"; use the output of sacct --parsable2`);
        }
        visit({ line, fields: readers.map((reader) => reader(job)) });
      });
      if (!read.ok) throw new InputError(read.message);
    },
  };
}

function valueAt(root: unknown, path: readonly string[]): unknown {
  return path.reduce((value, key) => (isPlainObject(value) ? value[key] : undefined), root);
}

/**
 * Returns the value at a path as text; empty if it is unset or infinite. Newer versions of Slurm
 * write a number as `{ set, infinite, number }`, and a state as a list.
 */
function textAt(root: unknown, ...path: readonly string[]): string {
  const value = valueAt(root, path);
  if (Array.isArray(value)) return textAt(value[0]);
  if (typeof value === "string" || typeof value === "number") return String(value);
  const isSet = isPlainObject(value) && value["set"] !== false && value["infinite"] !== true;
  return isSet ? textAt(value, "number") : "";
}

function timeAt(job: unknown, key: string): string {
  const text = textAt(job, "time", key);
  return text === "0" || Number(text) >= noValue ? "" : text;
}

function tresAt(job: unknown, key: string): string {
  const list = valueAt(job, ["tres", key]);
  const items = (Array.isArray(list) ? list : []).map((item: unknown) => {
    const name = textAt(item, "name");
    return `${textAt(item, "type")}${name === "" ? "" : `/${name}`}=${textAt(item, "count")}`;
  });
  return items.join(",");
}
