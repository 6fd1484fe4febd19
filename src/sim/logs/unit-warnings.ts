import { amountOf } from "../../core/model/resources/resources.js";
import type { NodePlan } from "../workload.js";
import type { Column } from "./columns.js";
import type { LoggedJob } from "./job-log.js";

const day = 86_400_000;
/** A request for fewer bytes than this was probably meant in another unit. */
const plausibleBytes = 4 * 2 ** 20;

const unitsInNames = [
  [/(?:^|[^a-z])(?:ms|millis|milliseconds)(?:$|[^a-z])/i, "ms"],
  [/minutes|[^a-z]mins?\)?$/i, "m"],
  [/hours|[^a-z](?:h|hrs?)\)?$/i, "h"],
  [/days/i, "d"],
] as const;

/** Whether a number is plausible as a spreadsheet's serial date: 1995 to 2064. */
export function isSerialDate(days: number): boolean {
  return days > 35_000 && days < 60_000;
}

/**
 * Warns about columns whose values or names suggest another unit than the default.
 *
 * @param columns  the columns that hold plain numbers and have no unit
 */
export function warnOfUnits(
  columns: readonly Column[],
  jobs: readonly LoggedJob[],
  nodes: readonly NodePlan[],
): string[] {
  return columns.flatMap(({ field, name }) => {
    const warning = (readAs: string, doubt: string, unit: string): string =>
      `column "${name}" is read as ${readAs}, but ${doubt}; ` +
      `add a unit, such as ${field}=${name}:${unit}`;
    if (field === "memory") {
      const amounts = jobs.map(({ size }) => amountOf(size, field)).filter((bytes) => bytes > 0);
      const isTiny = amounts.filter((bytes) => bytes < plausibleBytes).length > amounts.length / 2;
      const hasBytes = nodes.some(({ capacity }) => amountOf(capacity, field) >= plausibleBytes);
      const unit = /kb|kib/i.test(name) ? "Ki" : /gb|gib/i.test(name) ? "Gi" : "Mi";
      if (!hasBytes) return [];
      if (isTiny) return warning("bytes", "most jobs then request under 4 MiB", unit);
      return /[kmg]i?b\)?$/i.test(name) ? warning("bytes", "its name says otherwise", unit) : [];
    }
    if (!["submit", "start", "end", "run", "limit", "wait"].includes(field)) return [];
    const named = unitsInNames.find(([pattern]) => pattern.test(name))?.[1];
    if (named !== undefined) return warning("seconds", "its name says otherwise", named);
    const isUsual = (test: (job: LoggedJob) => boolean): boolean =>
      jobs.filter(test).length > jobs.length / 2;
    if (field === "run" && isUsual(({ runsForMs }) => runsForMs > 30 * day)) {
      return warning("seconds", "most jobs then run for over 30 days", "ms");
    }
    if (
      field === "limit" &&
      isUsual((job) => job.runsForMs > (job.runTimeLimitMs ?? Infinity) * 2)
    ) {
      return warning("seconds", "most jobs then run far beyond their limit", "m");
    }
    if (field === "submit" && jobs.every(({ submitAt }) => isSerialDate(submitAt / 1000))) {
      return warning("seconds", "it looks like spreadsheet dates", "d");
    }
    return [];
  });
}
