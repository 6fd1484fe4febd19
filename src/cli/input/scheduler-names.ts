import { UsageError } from "../options.js";

/** The scheduler names of a command line or an expectations file. */
export interface SchedulerNames {
  /** The first name. */
  readonly schedulerName: string | undefined;
  readonly additionalSchedulerNames?: readonly string[];
}

/** Splits a comma-separated list of names. Undefined if a name is empty. */
export function parseSchedulerNames(text: string | undefined): SchedulerNames | undefined {
  const names = new Set(text?.split(",").map((name) => name.trim()));
  if (names.has("")) return undefined;
  const [schedulerName, ...others] = names;
  return { schedulerName, ...(others.length > 0 && { additionalSchedulerNames: others }) };
}

/** Parses the option `--scheduler-name`. */
export function schedulerNamesOption(text: string | undefined): SchedulerNames {
  const names = parseSchedulerNames(text);
  if (names !== undefined) return names;
  throw new UsageError(`--scheduler-name must be names such as ganger,volcano, not '${text}'`);
}
