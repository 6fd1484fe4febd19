import { readdirSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import type { RunResult } from "../../report/result.js";
import { isSystemError, reasonOf } from "../input/files.js";
import { readText } from "../input/read-text.js";
import { CommandError } from "../io.js";
import { resultSchema } from "./result-schema.js";

const format = "ganger-result";
const version = 1;

/** Encodes a result as one JSON object, with its format and version. */
export function encodeResult(result: RunResult): string {
  return `${JSON.stringify({ format, version, ...result })}\n`;
}

/**
 * Reads every `.json` file in a folder, in numeric name order. All must be distinct runs of one
 * workload. Throws a `CommandError` otherwise.
 */
export function readResults(folder: string): RunResult[] {
  const results: RunResult[] = [];
  const fileOf = new Map<string, string>();
  try {
    for (const name of listResults(folder)) {
      const file = join(folder, name);
      const read = readResult(file);
      if (typeof read === "string") throw new CommandError(`${file}: ${read}`);
      const { settings, seed } = read;
      const mismatch = results[0] && findMismatch(read, results[0]);
      if (mismatch) throw new CommandError(`${file}: ${mismatch}`);
      const run = `${settings} with seed ${seed}`;
      const duplicate = fileOf.get(run);
      if (duplicate !== undefined) {
        throw new CommandError(`${file}: ${run} is also in ${duplicate}`);
      }
      fileOf.set(run, name);
      results.push(read);
    }
  } catch (error) {
    if (!isSystemError(error)) throw error;
    throw new CommandError(`cannot read ${folder}: ${reasonOf(error)}`);
  }
  if (results.length > 0) return results;
  throw new CommandError(`${folder}: contains no .json files`);
}

function listResults(folder: string): string[] {
  const { compare } = new Intl.Collator("en", { numeric: true });
  return readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .sort((a, b) => compare(a, b));
}

const header = z.object({ format: z.literal(format), version: z.int() });

function readResult(file: string): RunResult | string {
  const read = readText(file);
  if (!read.ok) return read.message;
  const data = parse(read.text);
  const known = header.safeParse(data);
  if (!known.success) return "is not a result of ganger simulate --out";
  if (known.data.version !== version) {
    return `is a result of version ${known.data.version}, and this ganger reads ${version}`;
  }
  const result = resultSchema.safeParse(data);
  if (result.success) return result.data;
  return `is damaged at ${result.error.issues[0]?.path.join(".")}`;
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Why a result cannot be compared with the first one; undefined if it can. */
function findMismatch(result: RunResult, first: RunResult): string | undefined {
  if (result.workload !== first.workload) {
    return `has the workload '${result.workload}', but other results have '${first.workload}'`;
  }
  const alike = (["nodes", "resource", "unit", "capacity"] as const).every(
    (field) => result[field] === first[field],
  );
  return alike ? undefined : "has the same workload but a different cluster";
}
