import type { Millis } from "../core/base/time.js";
import type { OptionValues } from "./options.js";
import { durationOption } from "./query/arguments.js";

/** The file of a workload and the options for reading it. */
export interface WorkloadArguments {
  /** A built-in name or a path; undefined: the built-in workload. */
  readonly file?: string | undefined;
  /** Nodes as `parseNodes` reads them, or the name of a file with nodes. */
  readonly nodes?: string | undefined;
  /** The column mapping of a table. */
  readonly columns?: string | undefined;
  /** The resource that the results of a table count. */
  readonly resource?: string | undefined;
  /** How long each pod of a manifest runs. */
  readonly runTime?: Millis | undefined;
}

/** Reads the options of a workload. */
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
  };
}
