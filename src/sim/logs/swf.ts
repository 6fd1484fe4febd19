import type { NodePlan } from "../workload.js";
import type { WorkloadRead } from "../workload-read.js";
import type { JobLog, LogFault } from "./job-log.js";
import { readHeader } from "./swf-header.js";
import { SwfJobs } from "./swf-jobs.js";
import { fieldsPerLine, readNumbers } from "./swf-line.js";
import { mostJobs, workloadOf } from "./workload-of-log.js";

/** What a log in Standard Workload Format does not say of itself, or says wrongly. */
export interface SwfOptions {
  /** Absent: as many as the header says, with its processors as cores. */
  readonly nodes?: readonly NodePlan[] | undefined;
}

/** Whether a text is a log in Standard Workload Format, by its first line. */
export function isSwf(text: string): boolean {
  const [first = ""] = text.slice(0, 10_000).trimStart().split("\n", 1);
  if (first.startsWith(";")) return true;
  return (
    first.trim().split(/\s+/).slice(0, fieldsPerLine).filter(isNumber).length === fieldsPerLine
  );
}

function isNumber(text: string): boolean {
  return text !== "" && Number.isFinite(Number(text));
}

/** Reads a log in Standard Workload Format. Never throws. */
export function readSwf(text: string, options: SwfOptions = {}): WorkloadRead {
  const header = readHeader(text);
  const nodes = options.nodes ?? header.nodes;
  if (typeof nodes === "string") return { ok: false, message: nodes };
  const hasMemory = nodes.some(({ capacity }) => Object.hasOwn(capacity, "memory"));
  const log = readJobs(text, header.title, new SwfJobs(hasMemory));
  return "message" in log
    ? { ok: false, ...log }
    : workloadOf({ ...log, originAt: header.originAt }, nodes);
}

function readJobs(text: string, title: string, jobs: SwfJobs): JobLog | LogFault {
  const values = new Float64Array(fieldsPerLine);
  let line = 0;
  for (let from = 0, to = 0; from < text.length; from = to + 1) {
    to = text.indexOf("\n", from);
    if (to === -1) to = text.length;
    line += 1;
    const count = readNumbers(text, from, to, values);
    if (count === 0) continue;
    if (count !== fieldsPerLine) {
      const found =
        count < fieldsPerLine ? `${count} numbers` : `more than ${fieldsPerLine} fields`;
      return { message: `line ${line}: has ${found}, a job has ${fieldsPerLine}` };
    }
    jobs.add(line, values);
    if (jobs.list.length > mostJobs) return { message: `has more than ${mostJobs} jobs` };
  }
  return { title, jobs: jobs.list, leftOut: jobs.leftOut };
}
