import { Misuse, type OptionValues } from "../options.js";
import { type RunSettings, readRunSettings } from "../run-settings.js";
import { type WorkloadArguments, workloadArguments } from "../workload-arguments.js";

/** How a comparison was asked for: runs to be made, or results of runs that were made elsewhere. */
export interface CompareArguments {
  readonly source: Runs | { readonly from: string };
  readonly json: boolean;
}

/** Runs of one workload: each settings with each seed. */
export interface Runs {
  readonly workload: WorkloadArguments;
  /** At least two. */
  readonly settings: readonly RunSettings[];
  /** Seeds go from 1 to this. */
  readonly seeds: number;
  /** How many runs go on at once; undefined: as many as the machine has processors. */
  readonly threads: number | undefined;
  /** Where a line for each job is written; undefined: nowhere. */
  readonly csv: string | undefined;
  /** Whether outputs may replace any existing file. */
  readonly force: boolean;
  /** Whether compared runs use the workload as it is, without perturbing it. */
  readonly exact: boolean;
}

/** Reads what follows `compare`. */
export function compareArguments(
  settings: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): CompareArguments {
  const json = flags.has("json");
  const from = texts.get("from");
  if (from !== undefined) {
    const other = [...texts.keys(), ...flags].find((name) => name !== "from" && name !== "json");
    if (other !== undefined) throw new Misuse(`--${other} cannot be used with --from`);
    if (settings.length > 0) throw new Misuse("--from takes no settings");
    return { source: { from }, json };
  }
  if (settings.length < 2) throw new Misuse("compare needs at least two settings");
  const twin = settings.find((text, place) => settings.indexOf(text) < place);
  if (twin !== undefined) throw new Misuse(`'${twin}' is given twice`);
  const runs = {
    workload: workloadArguments(texts.get("workload"), texts),
    settings: settings.map(readRunSettings),
    seeds: numberOf("seeds", texts) ?? 10,
    threads: numberOf("threads", texts),
    csv: texts.get("csv"),
    force: flags.has("force"),
    exact: flags.has("exact"),
  };
  return { source: runs, json };
}

function numberOf(option: string, texts: OptionValues): number | undefined {
  const text = texts.get(option);
  if (text === undefined) return undefined;
  if (/^[1-9][0-9]{0,3}$/.test(text)) return Number(text);
  throw new Misuse(`--${option} must be a whole number from 1 to 9999, not '${text}'`);
}
