import { optional } from "../core/base/optional.js";
import { readQuantity } from "../kubernetes/objects/parsing/read-quantity.js";
import type { Origin } from "../report/page/page-data.js";
import { type CompareArguments, compareArguments } from "./compare/arguments.js";
import { findInfoRequest, type InfoRequest } from "./info.js";
import type { RunSpec } from "./input/load-run.js";
import { settingsFrom } from "./input/run-settings.js";
import { schedulerNamesOption } from "./input/scheduler-names.js";
import { workloadArguments } from "./input/workload-arguments.js";
import { choiceOf, listenOf, type Options, type OptionValues, UsageError } from "./options.js";
import { originOf } from "./output/origin.js";
import { type LogSettings, logLevels } from "./output/service-log.js";
import { type ArgumentsRead, readCommand } from "./parse-options.js";
import type { PlaygroundArguments } from "./playground.js";
import { type PoolArguments, poolArguments } from "./pool/arguments.js";
import {
  durationOption,
  type EntitlementArguments,
  type ExplainArguments,
  entitlementArguments,
  explainArguments,
  type TestArguments,
  testArguments,
  timeOption,
  type WhatIfArguments,
  whatIfArguments,
} from "./query/arguments.js";
import type { ReplayArguments } from "./replay.js";
import type { ReportArguments } from "./report.js";
import { type SizeArguments, sizeArguments } from "./size/arguments.js";

/** A parsed command line. */
export type Command =
  | InfoRequest
  | ({ readonly kind: "simulate" } & SimulateArguments)
  | ({ readonly kind: "compare" } & CompareArguments)
  | ({ readonly kind: "size" } & SizeArguments)
  | ({ readonly kind: "report" } & ReportArguments)
  | ({ readonly kind: "playground" } & PlaygroundArguments)
  | ({ readonly kind: "replay" } & ReplayArguments)
  | ({ readonly kind: "validate" } & ValidateArguments)
  | ({ readonly kind: "kubernetes" } & KubernetesArguments)
  | ({ readonly kind: "pool" } & PoolArguments)
  | ({ readonly kind: "explain" } & ExplainArguments)
  | ({ readonly kind: "entitlement" } & EntitlementArguments)
  | ({ readonly kind: "what-if" } & WhatIfArguments)
  | ({ readonly kind: "test" } & TestArguments);

/** The arguments of `simulate`. */
export interface SimulateArguments extends RunSpec {
  readonly origin: Origin;
  readonly json: boolean;
  readonly trace: string | undefined;
  /** The path of the HTML report, if any. */
  readonly report: string | undefined;
  /** The path of the per-job CSV, if any. */
  readonly csv?: string;
  /** The path of the result file for `compare --from`, if any. */
  readonly out: string | undefined;
  /** Whether outputs may replace any existing file. */
  readonly force: boolean;
  /** Whether compared runs use the workload as it is, without perturbing it. */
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
  /** Also the name of the Lease. */
  readonly schedulerName: string;
  readonly additionalSchedulerNames?: readonly string[];
  /** The namespace of the queue ConfigMap and the Lease. Default: from the kubeconfig. */
  readonly namespace: string | undefined;
  readonly startGate: "quota" | "fit";
  readonly autoscaling: { readonly timeoutMs: number | undefined } | undefined;
  /** 0: off. */
  readonly podStartTimeoutMs: number | undefined;
  readonly nodeRefusals: boolean;
  readonly placeholderImage: string | undefined;
  readonly sharedApplicationIDs: boolean;
  readonly listen: { readonly address: string; readonly port: number };
  readonly record: { readonly directory: string; readonly maxBytes: number } | undefined;
  /** Undefined: no status page. */
  readonly status:
    | (KubernetesArguments["listen"] & { readonly hosts: readonly string[] })
    | undefined;
}

const maxSeed = 2 ** 32 - 1;

/** Reads the arguments that follow the program's name. */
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

function commandOf(name: string, { flags, texts, positionals: rest }: Options): Command {
  switch (name) {
    case "simulate":
      return { kind: "simulate", ...simulateArguments(rest, flags, texts) };
    case "compare":
      return { kind: "compare", ...compareArguments(rest, flags, texts) };
    case "size":
      return { kind: "size", ...sizeArguments(rest, flags, texts) };
    case "report":
      return reportCommand(rest, flags, texts);
    case "playground":
      return { kind: name, out: texts.get("out") ?? "playground.html", force: flags.has("force") };
    case "replay":
      return replayCommand(rest, flags, texts);
    case "validate":
      return validateCommand(rest, flags);
    case "kubernetes":
      return kubernetesCommand(texts, flags);
    case "entitlement":
      return { kind: "entitlement", ...entitlementArguments(rest, flags, texts) };
    case "what-if":
      return { kind: "what-if", ...whatIfArguments(flags, texts) };
    case "test":
      return { kind: "test", ...testArguments(rest, flags, texts) };
    case "explain":
      return { kind: "explain", ...explainArguments(rest, flags, texts) };
    default:
      throw new Error(`command ${name} has no argument reader`);
  }
}

function kubernetesCommand(texts: OptionValues, flags: ReadonlySet<string>): Command {
  const names = schedulerNamesOption(texts.get("scheduler-name"));
  const status = texts.get("status-listen") ?? "127.0.0.1:9181";
  const hosts =
    texts
      .get("status-hosts")
      ?.split(",")
      .map((name) => name.trim()) ?? [];
  return {
    kind: "kubernetes",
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

function replayCommand(
  [file = ""]: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): Command {
  const until = timeOption("until", texts.get("until"));
  return {
    kind: "replay",
    file,
    until,
    snapshot: texts.get("snapshot"),
    json: flags.has("json"),
    force: flags.has("force"),
  };
}

function validateCommand(files: readonly string[], flags: ReadonlySet<string>): Command {
  const json = flags.has("json");
  const print = flags.has("print");
  if (print && (json || files.length > 1))
    throw new UsageError("--print takes one file and cannot be used with --json");
  return { kind: "validate", files, json, strict: flags.has("strict"), ...(print && { print }) };
}

function reportCommand(
  positionals: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): Command {
  const [file = ""] = positionals;
  const { out = "report.html", ...settings } = Object.fromEntries(texts);
  const values = new Map(Object.entries({ ...settings, report: out }));
  const simulation = simulateArguments(positionals, flags, values);
  const origin = originOf("report", { positionals, flags, texts });
  return { kind: "report", origin, file, out, simulation, settings: Object.keys(settings) };
}

function simulateArguments(
  positionals: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): SimulateArguments {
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
  const seed = /^[0-9]{1,10}$/.test(text) ? Number(text) : Number.NaN;
  if (seed <= maxSeed) return seed;
  throw new UsageError(`--seed must be a whole number from 0 to ${maxSeed}, not '${text}'`);
}
