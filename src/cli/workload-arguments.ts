import type { Millis } from "../core/base/time.js";
import type { OptionValues } from "./options.js";
import { spanOf } from "./question-arguments.js";

/** Where a workload comes from, and what was said of it beside its file; undefined: nothing. */
export interface WorkloadArguments {
  /** A built-in name or a path; undefined: the built-in workload. */
  readonly file?: string | undefined;
  /** Nodes as `parseNodes` reads them, or the name of a file with nodes. */
  readonly nodes?: string | undefined;
  /** Which column of a table says what. */
  readonly columns?: string | undefined;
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
    runTime: spanOf("run-time", texts.get("run-time")),
  };
}
