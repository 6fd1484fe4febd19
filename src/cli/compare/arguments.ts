import type { Origin } from "../../report/page/page-data.js";
import { type RunSettings, readRunSettings, settingsFrom } from "../input/run-settings.js";
import { type WorkloadArguments, workloadArguments } from "../input/workload-arguments.js";
import { countOf, type Options, type OptionValues, UsageError } from "../options.js";
import { originOf } from "../output/origin.js";

/** The arguments of `compare`: runs to simulate, or a folder of saved results. */
export interface CompareArguments {
  readonly origin: Origin;
  readonly source: Runs | { readonly from: string };
  readonly json: boolean;
  readonly report: string | undefined;
  /** Whether outputs may replace any existing file. */
  readonly force: boolean;
}

/** The runs of one workload: every setting with every seed. */
export interface Runs {
  readonly workload: WorkloadArguments;
  /** The settings to compare: at least two, of which the first is the baseline. */
  readonly settings: readonly RunSettings[];
  /** The number of seeds, counted from 1. */
  readonly seeds: number;
  /** The number of parallel runs. Default: one per processor. */
  readonly threads: number | undefined;
  readonly csv: string | undefined;

  /** Whether compared runs use the workload as it is, without perturbing it. */
  readonly exact: boolean;
}

/** Parses the options and settings, or throws a `UsageError`. */
export function compareArguments(options: Options): CompareArguments {
  const { positionals: settings, flags, texts } = options;
  const output = {
    json: flags.has("json"),
    report: texts.get("report"),
    force: flags.has("force"),
  };
  const origin = originOf("compare", options);
  const from = texts.get("from");
  if (from !== undefined) {
    const other = [...texts.keys(), ...flags].find((name) => name !== "from" && !(name in output));
    if (other !== undefined) throw new UsageError(`--${other} cannot be used with --from`);
    if (settings.length > 0) throw new UsageError("--from takes no settings");
    return { source: { from }, origin, ...output };
  }
  if (settings.length < 2) throw new UsageError("compare needs at least two settings");
  const duplicate = settings.find((text, index) => settings.indexOf(text) < index);
  if (duplicate !== undefined) throw new UsageError(`'${duplicate}' is given twice`);
  const runs = {
    workload: workloadArguments(texts.get("workload"), texts),
    settings: settings.map((text) => withQueues(readRunSettings(text), texts.get("queues"))),
    seeds: numberOf("seeds", texts) ?? 10,
    threads: numberOf("threads", texts),
    csv: texts.get("csv"),

    exact: flags.has("exact"),
  };
  return { source: runs, origin, ...output };
}

function withQueues(own: RunSettings, queues: string | undefined): RunSettings {
  if (queues === undefined || own.queues !== undefined) return own;
  return settingsFrom(new Map(Object.entries({ set: own.text, queues })));
}

/** Parses an option that is a count from 1 to 9999. */
export function numberOf(option: string, texts: OptionValues): number | undefined {
  const text = texts.get(option);
  return text === undefined ? undefined : countOf(text, `--${option}`);
}
