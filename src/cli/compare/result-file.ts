import { readdirSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import type { RunResult } from "../../report/result.js";
import { isFileFault, readText, reasonOf } from "../files.js";
import { resultSchema } from "./result-schema.js";

const format = "ganger-result";
const version = 1;

/** A result as text: one object of JSON that says what it is. */
export function encodeResult(result: RunResult): string {
  return `${JSON.stringify({ format, version, ...result })}\n`;
}

/** The results of a folder, or what is wrong with a file there, in one line. */
export type ResultsRead =
  | { readonly ok: true; readonly results: readonly RunResult[] }
  | { readonly ok: false; readonly message: string };

/**
 * Reads every `.json` of a folder: all have to be results of one workload, and none may be there
 * twice. They come by name, `2.json` before `10.json`.
 */
export function readResults(folder: string): ResultsRead {
  const results: RunResult[] = [];
  const fileOf = new Map<string, string>();
  try {
    for (const name of listResults(folder)) {
      const file = join(folder, name);
      const read = readResult(file);
      if (typeof read === "string") return { ok: false, message: `${file}: ${read}` };
      const { settings, seed } = read;
      const stranger = results[0] && strangeness(read, results[0]);
      if (stranger) return { ok: false, message: `${file}: ${stranger}` };
      const run = `${settings} with seed ${seed}`;
      const twin = fileOf.get(run);
      if (twin !== undefined) {
        return { ok: false, message: `${file}: ${run} is also in ${twin}` };
      }
      fileOf.set(run, name);
      results.push(read);
    }
  } catch (fault) {
    if (!isFileFault(fault)) throw fault;
    return { ok: false, message: `cannot read ${folder}: ${reasonOf(fault)}` };
  }
  if (results.length > 0) return { ok: true, results };
  return { ok: false, message: `${folder}: contains no .json files` };
}

function listResults(folder: string): string[] {
  const { compare } = new Intl.Collator("en", { numeric: true });
  return readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .sort((a, b) => compare(a, b));
}

const header = z.object({ format: z.literal(format), version: z.int() });

/** A result, or why there is none in the file. */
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

/** Why a result cannot be compared with the first one; undefined: it can. */
function strangeness(result: RunResult, first: RunResult): string | undefined {
  if (result.workload !== first.workload) {
    return `has the workload '${result.workload}', but other results have '${first.workload}'`;
  }
  const alike = (["nodes", "resource", "unit", "capacity"] as const).every(
    (field) => result[field] === first[field],
  );
  return alike ? undefined : "has the same workload but a different cluster";
}
