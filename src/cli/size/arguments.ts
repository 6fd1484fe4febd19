import type { Millis } from "../../core/base/time.js";
import { parseDuration } from "../../protocol/duration.js";
import type { Origin } from "../../report/page/page-data.js";
import type { Waiting } from "../../report/waiting.js";
import { numberOf } from "../compare/arguments.js";
import { type RunSettings, settingsFrom } from "../input/run-settings.js";
import { type WorkloadArguments, workloadArguments } from "../input/workload-arguments.js";
import { choiceOf, type Options, UsageError } from "../options.js";
import { originOf } from "../output/origin.js";

/** An upper bound on a statistic of the delays, which without interruptions are the waits. */
export interface Target {
  readonly statistic: keyof Waiting;
  readonly limitMs: Millis;
  /** Whether it applies to every queue, and not to all jobs together. */
  readonly perQueue: boolean;
}

/** The arguments of `size`. */
export interface SizeArguments {
  readonly origin: Origin;
  readonly workload: WorkloadArguments;
  readonly settings: RunSettings;
  readonly target: Target;
  /** The nodes to add: a type such as `gpu=8`, or a node's name. Undefined: `size` chooses. */
  readonly node: string | undefined;
  /** The number of runs that confirm the answer. */
  readonly seeds: number;
  /** The number of parallel runs. Default: one per processor. */
  readonly threads: number | undefined;
  /** Whether those runs use the workload as it is, without perturbing it. */
  readonly exact: boolean;
  readonly json: boolean;
  readonly report: string | undefined;
  readonly force: boolean;
}

/** Parses the options, of which `--target` is required. */
export function sizeArguments({ positionals, flags, texts }: Options): SizeArguments {
  const text = texts.get("target") ?? "";
  const [, name = "", duration = ""] = /^([^=]*)=(.*)$/.exec(text) ?? [];
  const limitMs = parseDuration(duration) ?? -1;
  if (limitMs < 0) throw new UsageError("size needs a --target such as p95=1h or mean=10m");
  const statistic = choiceOf("the statistic of --target", ["mean", "p50", "p95", "max"], name);
  const settings = settingsFrom(texts);
  if ((settings.addNodes ?? settings.removeNodes) !== undefined)
    throw new UsageError("size adds and removes nodes itself; use --node to choose their type");
  const node = texts.get("node");
  if (node !== undefined && !/^(?!\d+x)[^+]+$/.test(node))
    throw new UsageError(
      `--node must be one type without a count, such as gpu=8, or a node's name, not '${node}'`,
    );
  return {
    origin: originOf("size", { positionals, flags, texts }),
    workload: workloadArguments(positionals[0], texts),
    settings,
    target: { statistic, limitMs, perQueue: flags.has("per-queue") },
    node,
    seeds: numberOf("seeds", texts) ?? 5,
    threads: numberOf("threads", texts),
    exact: flags.has("exact"),
    json: flags.has("json"),
    report: texts.get("report"),
    force: flags.has("force"),
  };
}
