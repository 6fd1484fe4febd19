import { RowTally } from "../row-account.js";
import type { NodePlan } from "../workload.js";
import type { WorkloadRead } from "../workload-read.js";
import { catchInputError, InputError } from "./input-error.js";
import { maxJobs, normalizeLines, tooManyJobs } from "./job-log.js";
import { readHeader } from "./swf-header.js";
import { findSkipReason, SwfJobs } from "./swf-jobs.js";
import { fieldsPerLine, readNumbers } from "./swf-line.js";
import { workloadOf } from "./workload-of-log.js";

/**
 * The command that an error suggests for dropping extra fields. Unlike `cut`, it keeps the header
 * and copes with aligned columns.
 */
const keepFields = "awk '!/^ *;/ && NF > 18 { NF = 18; $1 = $1 } 1' FILE";

/** Overrides for the header of a log in Standard Workload Format (SWF). */
export interface SwfOptions {
  /** The nodes of the cluster. Default: those of the header, with its processors as cores. */
  readonly nodes?: readonly NodePlan[] | undefined;
  /** The resource that results count, for `--resource`. @internal */
  readonly resource?: string | undefined;
}

/** Whether a text is an SWF log. The rows of a table can also start with a semicolon. */
export function isSwf(text: string): boolean {
  const start = normalizeLines(text.slice(0, 10_000)).trimStart();
  const first = /^[ \t]*[^;\s].*/m.exec(start)?.[0] ?? "";
  if (start.startsWith(";"))
    return !first.includes(";") && (first !== "" || /^;[^;]*$/m.test(start));
  return readNumbers(first, 0, first.length, new Float64Array(fieldsPerLine)) >= fieldsPerLine;
}

/** Reads a log in Standard Workload Format. Never throws. */
export function readSwf(text: string, options: SwfOptions = {}): WorkloadRead {
  const lines = normalizeLines(text);
  const { title, originAt, ...header } = readHeader(lines);
  const nodes = options.nodes ?? header.nodes;
  if (typeof nodes === "string") return { ok: false, message: nodes };
  const jobs = new SwfJobs(nodes.some(({ capacity }) => Object.hasOwn(capacity, "memory")));
  return catchInputError(() => {
    refuseTooManyJobs(lines);
    forEachRecord(lines, jobs.tally, (line, values) => jobs.add(line, values));
    const log = { title, originAt, jobs: jobs.list, tally: jobs.tally, warnings: [] };
    return workloadOf(log, nodes, options.resource);
  });
}

/** Counts the jobs of a large log before any is built, because too many would exhaust the heap. */
function refuseTooManyJobs(text: string): void {
  // Each field takes at least a digit and a blank.
  if (text.length < maxJobs * fieldsPerLine * 2) return;
  let count = 0;
  forEachRecord(text, new RowTally(), (_, values) => {
    if (findSkipReason(values) === undefined) count += 1;
    if (count > maxJobs) throw new InputError(tooManyJobs);
  });
}

/** Visits each line of 18 numbers. `values` is reused for the next line. */
function forEachRecord(
  text: string,
  tally: RowTally,
  visit: (line: number, values: Float64Array) => void,
): void {
  const values = new Float64Array(fieldsPerLine);
  let line = 0;
  for (let from = 0, to = 0; from < text.length; from = to + 1) {
    to = text.indexOf("\n", from);
    if (to === -1) to = text.length;
    line += 1;
    const count = readNumbers(text, from, to, values);
    if (count === 0) {
      if (/^\s*[^;\s]/.test(text.slice(from, to))) tally.skip("not-a-job", line);
      continue;
    }
    if (count !== fieldsPerLine) {
      const found =
        count < fieldsPerLine ? `${count} numbers` : `more than ${fieldsPerLine} fields`;
      const remedy = count < fieldsPerLine ? "" : `; drop the others with ${keepFields}`;
      throw new InputError(`has ${found}, a job has ${fieldsPerLine}${remedy}`, line);
    }
    visit(line, values);
  }
}
