// Turns the command line of `ganger` into a typed `Command`, without reading any file. program.ts
// declares which options exist, and this file checks their values and fills in the defaults. Larger
// subcommands do that in the arguments.ts of their own folder.

import { optional } from "../core/base/optional.js";
import { readQuantity } from "../kubernetes/objects/parsing/read-quantity.js";
import type { Origin } from "../report/page/page-data.js";
import { compareArguments } from "./compare/arguments.js";
import { findInfoRequest, type InfoRequest } from "./info.js";
import type { RunSpec } from "./input/load-run.js";
import { settingsFrom } from "./input/run-settings.js";
import { schedulerNamesOption } from "./input/scheduler-names.js";
import { workloadArguments } from "./input/workload-arguments.js";
import { choiceOf, listenOf, type Options, UsageError } from "./options.js";
import { originOf } from "./output/origin.js";
import { type LogSettings, logLevels } from "./output/service-log.js";
import { type ArgumentsRead, readCommand } from "./parse-options.js";
import type { PlaygroundArguments } from "./playground.js";
import { type PoolArguments, poolArguments } from "./pool/arguments.js";
import {
  durationOption,
  entitlementArguments,
  explainArguments,
  testArguments,
  timeOption,
  whatIfArguments,
} from "./query/arguments.js";
import type { ReplayArguments } from "./replay.js";
import type { ReportArguments } from "./report.js";
import { sizeArguments } from "./size/arguments.js";

/** For each subcommand other than `pool`, the function that converts its options. */
const readers = {
  simulate: simulateArguments,
  compare: compareArguments,
  size: sizeArguments,
  report: reportArguments,
  playground: playgroundArguments,
  replay: replayArguments,
  validate: validateArguments,
  kubernetes: kubernetesArguments,
  entitlement: entitlementArguments,
  "what-if": whatIfArguments,
  test: testArguments,
  explain: explainArguments,
};

type Readers = typeof readers;

/** What `main` runs: one subcommand with its arguments, or a request for help or the version. */
export type Command =
  | InfoRequest
  | ({ readonly kind: "pool" } & PoolArguments)
  | { [Kind in keyof Readers]: { readonly kind: Kind } & ReturnType<Readers[Kind]> }[keyof Readers];

/** The arguments of `simulate`, and of `report` if its file is a workload. */
export interface SimulateArguments extends RunSpec {
  readonly origin: Origin;
  readonly json: boolean;
  readonly trace: string | undefined;
  readonly report: string | undefined;
  readonly csv?: string;
  /** The result file for `compare --from`. */
  readonly out: string | undefined;
  /** Whether outputs may replace any existing file. */
  readonly force: boolean;
  /**
   * With `out`: whether to run the workload as it is. Otherwise, each seed but 1 shifts the jobs'
   * times slightly, so that a comparison can estimate its uncertainty.
   */
  readonly exact: boolean;
}

/** The arguments of `validate`. */
export interface ValidateArguments {
  /** At least one path. */
  readonly files: readonly string[];
  readonly json: boolean;
  /** Whether warnings count as errors. */
  readonly strict: boolean;
  /** Whether to print the file as a queues.yaml, and its issues on standard error. */
  readonly print?: boolean;
}

/** The arguments of `kubernetes`. */
export interface KubernetesArguments extends LogSettings {
  /** Default: as for `kubectl`, or the pod's service account. */
  readonly kubeconfig: string | undefined;
  /** The `schedulerName` of the pods to schedule, and the name of the Lease. */
  readonly schedulerName: string;
  readonly additionalSchedulerNames?: readonly string[];
  /** The namespace of the queue ConfigMap and the Lease. Default: from the kubeconfig. */
  readonly namespace: string | undefined;
  readonly startGate: "quota" | "fit";
  /**
   * Set if the scheduler asks an autoscaler for the nodes of whole gangs. `timeoutMs` limits how
   * long such a request lasts; undefined means 15 minutes.
   */
  readonly autoscaling: { readonly timeoutMs: number | undefined } | undefined;
  /**
   * How long a gang member may be stuck starting before it can be evicted. 0 turns that off, and
   * undefined means 30 minutes.
   */
  readonly podStartTimeoutMs: number | undefined;
  /** Whether to avoid nodes on which pods fail to start. */
  readonly nodeRefusals: boolean;
  /**
   * The image of the pods that hold capacity for missing gang members. Default: the pause image.
   */
  readonly placeholderImage: string | undefined;
  /** Whether equal application IDs in different namespaces are one application. */
  readonly sharedApplicationIDs: boolean;
  /** Where /healthz, /readyz and /metrics are served. */
  readonly listen: { readonly address: string; readonly port: number };
  /**
   * Where the scheduler's calls are recorded, and the size above which the oldest records are
   * deleted. Undefined: no recording.
   */
  readonly record: { readonly directory: string; readonly maxBytes: number } | undefined;
  /** Where the status page is served, and its host names besides localhost. Undefined: no page. */
  readonly status:
    | (KubernetesArguments["listen"] & { readonly hosts: readonly string[] })
    | undefined;
}

const maxSeed = 2 ** 32 - 1;

/** Reads the arguments that follow the program's name. A usage error is returned, not thrown. */
export function readArguments(args: readonly string[]): ArgumentsRead<Command> {
  const info = findInfoRequest(args);
  if (info !== undefined) return { ok: true, command: info };
  return readCommand(
    args,
    (command, options): Command =>
      command.parent?.name() === "pool"
        ? { kind: "pool", ...poolArguments(command.name(), options, process.env) }
        : commandOf(command.name(), options),
  );
}

function commandOf(name: string, options: Options): Command {
  if (!Object.hasOwn(readers, name)) throw new Error(`command ${name} has no argument reader`);
  // TypeScript cannot tell that the arguments are those of this `kind`.
  return { kind: name, ...readers[name as keyof Readers](options) } as Command;
}

function playgroundArguments({ flags, texts }: Options): PlaygroundArguments {
  return { out: texts.get("out") ?? "playground.html", force: flags.has("force") };
}

function kubernetesArguments({ flags, texts }: Options): KubernetesArguments {
  const names = schedulerNamesOption(texts.get("scheduler-name"));
  const status = texts.get("status-listen") ?? "127.0.0.1:9181";
  const hosts =
    texts
      .get("status-hosts")
      ?.split(",")
      .map((name) => name.trim()) ?? [];
  return {
    kubeconfig: texts.get("kubeconfig"),
    ...names,
    schedulerName: names.schedulerName ?? "ganger",
    namespace: texts.get("namespace"),
    startGate: choiceOf("--start-gate", ["quota", "fit"], texts.get("start-gate") ?? "fit"),
    autoscaling: autoscalingOf(flags.has("autoscaling"), texts.get("scale-up-timeout")),
    podStartTimeoutMs: podStartTimeoutOf(texts.get("pod-start-timeout")),
    nodeRefusals:
      choiceOf("--node-refusals", ["on", "off"], texts.get("node-refusals") ?? "on") === "on",
    placeholderImage: texts.get("placeholder-image"),
    sharedApplicationIDs: flags.has("shared-application-ids"),
    listen: listenOf("--listen", texts.get("listen") ?? "127.0.0.1:9180"),
    status: status === "off" ? undefined : { ...listenOf("--status-listen", status), hosts },
    record: recordOf(texts.get("record"), texts.get("record-max-size")),
    logLevel: choiceOf("--log-level", logLevels, texts.get("log-level") ?? "info"),
    logFormat: choiceOf("--log-format", ["text", "json"], texts.get("log-format") ?? "text"),
  };
}

function autoscalingOf(
  isOn: boolean,
  timeout: string | undefined,
): KubernetesArguments["autoscaling"] {
  const timeoutMs = durationOption("scale-up-timeout", timeout);
  if (timeoutMs === undefined) return isOn ? { timeoutMs } : undefined;
  if (!isOn) throw new UsageError("--scale-up-timeout needs --autoscaling");
  if (timeoutMs >= 1000) return { timeoutMs };
  throw new UsageError(`--scale-up-timeout must be at least 1s, not '${timeout}'`);
}

function podStartTimeoutOf(text: string | undefined): number | undefined {
  const timeoutMs = text === "off" ? 0 : durationOption("pod-start-timeout", text);
  if (!timeoutMs || timeoutMs >= 1000) return timeoutMs;
  throw new UsageError(`--pod-start-timeout must be at least 1s or off, not '${text}'`);
}

function recordOf(
  directory: string | undefined,
  size: string | undefined,
): KubernetesArguments["record"] {
  if (directory === undefined && size !== undefined)
    throw new UsageError("--record-max-size needs --record");
  if (directory === undefined) return undefined;
  if (directory.trim() === "") throw new UsageError("--record needs a folder");
  const maxBytes = readQuantity(size ?? "1Gi", 0);
  if (maxBytes !== undefined && maxBytes >= 2 ** 20) return { directory, maxBytes };
  throw new UsageError(`--record-max-size must be a size of at least 1Mi, not '${size}'`);
}

function replayArguments({ positionals: [file = ""], flags, texts }: Options): ReplayArguments {
  const until = timeOption("until", texts.get("until"));
  return {
    file,
    until,
    snapshot: texts.get("snapshot"),
    json: flags.has("json"),
    force: flags.has("force"),
  };
}

function validateArguments({ positionals: files, flags }: Options): ValidateArguments {
  const json = flags.has("json");
  const print = flags.has("print");
  if (print && (json || files.length > 1))
    throw new UsageError("--print takes one file and cannot be used with --json");
  return { files, json, strict: flags.has("strict"), ...(print && { print }) };
}

/**
 * Prepares for both a recording of a real scheduler and a workload to simulate first, because only
 * reading the file will tell which it is.
 */
function reportArguments(options: Options): ReportArguments {
  const [file = ""] = options.positionals;
  const { out = "report.html", ...settings } = Object.fromEntries(options.texts);
  // For a workload, `report --out FILE` does what `simulate --report FILE` does.
  const values = new Map(Object.entries({ ...settings, report: out }));
  const simulation = simulateArguments({ ...options, texts: values });
  const origin = originOf("report", options);
  return { origin, file, out, simulation, settings: Object.keys(settings) };
}

function simulateArguments({ positionals, flags, texts }: Options): SimulateArguments {
  const [file] = positionals;
  return {
    origin: originOf("simulate", { positionals, flags, texts }),
    workload: workloadArguments(file, texts),
    settings: settingsFrom(texts),
    seed: seedOf(texts.get("seed")),
    json: flags.has("json"),
    force: flags.has("force"),
    trace: texts.get("trace"),
    report: texts.get("report"),
    ...optional("csv", texts.get("csv")),
    out: texts.get("out"),
    exact: flags.has("exact"),
  };
}

function seedOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  // Any other text becomes NaN, which fails the comparison below.
  const seed = /^[0-9]{1,10}$/.test(text) ? Number(text) : Number.NaN;
  if (seed <= maxSeed) return seed;
  throw new UsageError(`--seed must be a whole number from 0 to ${maxSeed}, not '${text}'`);
}
