import type { Millis } from "../../core/base/time.js";
import { parseDate } from "../../sim/logs/dates.js";
import { type OptionValues, UsageError } from "../options.js";
import { durationOption } from "../query/arguments.js";
import { type Moment, parseMoment } from "./moment.js";

/** The file of a workload and the options for reading it. */
export interface WorkloadArguments {
  /** A built-in name or a path; undefined: the built-in workload. */
  readonly file?: string | undefined;
  /** Nodes as `parseNodes` reads them, or the name of a file with nodes. */
  readonly nodes?: string | undefined;
  /** The column mapping of a table. */
  readonly columns?: string | undefined;
  /** The resource that results count. */
  readonly resource?: string | undefined;
  /** How long each pod of a manifest runs. */
  readonly runTime?: Millis | undefined;
  /** Results count the jobs submitted from `since` and before `until`. */
  readonly since?: Moment | undefined;
  readonly until?: Moment | undefined;
}

/** Parses the options that all commands which simulate share. */
export function workloadArguments(
  file: string | undefined,
  texts: OptionValues,
): WorkloadArguments {
  return {
    file,
    nodes: texts.get("nodes"),
    columns: texts.get("columns"),
    resource: texts.get("resource"),
    runTime: durationOption("run-time", texts.get("run-time")),
    since: boundOf("since", texts.get("since")),
    until: boundOf("until", texts.get("until")),
  };
}

/** Parses `--since` or `--until`. A date without a zone is read as in a log, so that both agree. */
function boundOf(option: string, text: string | undefined): Moment | undefined {
  if (text === undefined) return undefined;
  const at = /^\d{4}-/.test(text) ? parseDate(text, () => "dmy") : undefined;
  const moment: Moment | undefined = at === undefined ? parseMoment(text) : { kind: "instant", at };
  if (moment !== undefined) return moment;
  const good = "a date such as 2026-03-01 or 2026-03-01T08:30, or an offset such as 36h";
  throw new UsageError(`--${option} must be ${good}, not '${text}'`);
}
