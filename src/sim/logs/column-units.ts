import { amountOf } from "../../core/model/resources/resources.js";
import type { NodePlan } from "../workload.js";
import type { Column } from "./columns.js";
import { InputError } from "./input-error.js";
import type { LoggedJob } from "./job-log.js";

const day = 86_400_000;
/** A request for fewer bytes than this was probably meant in another unit. */
const plausibleBytes = 4 * 2 ** 20;
const timeFields = ["submit", "start", "end", "run", "limit", "wait"];

/** By kind of field, each unit and the words for it in a column's name. */
const unitsInNames: Readonly<Record<string, Readonly<Record<string, RegExp>>>> = {
  time: {
    ns: /nanos\w*|\b(?:ns|nsecs?)\b/,
    us: /micros\w*| (?:[uμ]s$|[uμ]secs?\b)/,
    ms: /millis\w*|\b(?:ms|msecs?)\b/,
    m: /minute\w*|\bmins\b| (?:m|min)\b/,
    s: /seconds| (?:s|secs?)\b/,
    h: /hours?|\bhrs?\b| h\b/,
    d: /days| (?:d|day)$/,
  },
  memory: {
    Ki: /\bki? ?b(?:ytes?)?\b|ki?b\b|kilobytes?| ki?$/,
    Mi: /\bmi? ?b(?:ytes?)?\b|mi?b\b|megabytes?| mi?$/,
    Gi: /\bgi? ?b(?:ytes?)?\b|gi?b\b|gigabytes?| gi?$/,
    Ti: /\bti? ?b(?:ytes?)?\b|ti?b\b|terabytes?| ti?$/,
    B: / (?:bytes?|b)$/,
  },
  vcore: { m: /milli|\bm(?=cores|cpu)| m$/ },
  gpu: { m: /milli/ },
};

/** Reads a name such as `Run Time [h]` or `runTimeHours` as `run_time` and the unit `h`. */
export function splitName(field: string, name: string): readonly [name: string, unit: string] {
  const spaced = name.normalize("NFKC").replaceAll(/(?<=[a-z])(?=[A-Z])/g, " ");
  const words = (spaced.toLowerCase().match(/[\p{L}\d]+/gu) ?? []).join(" ");
  const units = Object.entries(unitsInNames[timeFields.includes(field) ? "time" : field] ?? {});
  const [unit = "", pattern = ""] = units.find(([, each]) => each.test(words)) ?? [];
  const rest = words.replace(pattern, "").trim().replace(/ in$/, "");
  return [(rest || words).replaceAll(/ +/g, "_"), unit];
}

/** Whether a number is plausible as a spreadsheet's serial date: 1995 to 2064. */
export function isSerialDate(days: number): boolean {
  return days > 35_000 && days < 60_000;
}

/**
 * Throws if the name or the values of a column suggest another unit than the default.
 *
 * @param column  holds plain numbers and has no unit
 * @param submitUnit  the unit that the mapping gives to `submit`
 */
export function checkUnit(
  { field, name }: Column,
  submitUnit: string,
  jobs: readonly LoggedJob[],
  nodes: readonly NodePlan[],
): void {
  const refuse = (doubt: string, unit: string): never => {
    const plain = timeFields.includes(field) ? ":s for seconds" : ":B for the plain number";
    const remedy = `add it, as in ${field}=${name}:${unit}, or ${plain}`;
    throw new InputError(`column "${name}" has no unit, but ${doubt}; ${remedy}`);
  };
  const isUsual = (test: (job: LoggedJob) => boolean, among = jobs): boolean =>
    among.filter(test).length > among.length / 2;
  const bytesOf = ({ size }: LoggedJob): number => amountOf(size, "memory");
  // Nodes such as `memory=512` count in the table's own unit.
  const hasBytes = nodes.some(({ capacity }) => amountOf(capacity, field) >= plausibleBytes);
  if (field === "memory" && !hasBytes) return;
  const [, named] = splitName(field, name);
  if (named === "s" || named === "B") return;
  if (named !== "") refuse("its name states one", named);
  if (field === "memory" && isUsual((job) => bytesOf(job) < plausibleBytes, jobs.filter(bytesOf)))
    refuse("most jobs would request under 4 MiB", "Mi");
  if (field === "run" && isUsual(({ runsForMs }) => runsForMs > 30 * day))
    refuse("most jobs would run for over 30 days", "ms");
  if (field === "run" && submitUnit === "d" && isUsual(({ runsForMs }) => runsForMs < 1000))
    refuse("most jobs would run for under a second", "d");
  if (field === "limit" && isUsual((job) => job.runsForMs > (job.runTimeLimitMs ?? Infinity) * 2))
    refuse("most jobs would run far beyond their limit", "m");
  if (field === "submit" && jobs[0] && jobs.every(({ submitAt }) => isSerialDate(submitAt / 1000)))
    refuse("it looks like spreadsheet dates", "d");
  if (/^(?:start|end)$/.test(field) && !/^(?:|s|dmy|mdy)$/.test(submitUnit))
    refuse("submit has one", submitUnit);
}
