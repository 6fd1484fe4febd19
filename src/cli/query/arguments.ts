// Converts the options of `ganger explain`, `entitlement`, `what-if` and `test` into typed
// arguments. These commands are the "queries": they answer a question about a cluster without
// changing it. A bad value throws a `UsageError`, and no file is read yet.
//
// All but `test` share the options that say where the scheduler's state comes from:
// - by default, files that kubectl has exported: nodes.yaml, pods.yaml and queues.yaml;
// - with `--kubeconfig`, a live cluster;
// - with `--state`, a file that a scheduler has saved, or a workload that is simulated first.

import type { Millis } from "../../core/base/time.js";
import { parseDuration } from "../../protocol/duration.js";
import { type Moment, parseMoment } from "../input/moment.js";
import { type SchedulerNames, schedulerNamesOption } from "../input/scheduler-names.js";
import { type Options, type OptionValues, UsageError } from "../options.js";

/** The paths of a cluster's exported files. A missing scheduler name is detected from the pods. */
export interface ClusterFiles extends SchedulerNames {
  readonly nodes: string;
  /** Null for a cluster without pods. */
  readonly pods: string | null;
  readonly queues: string;
  /** Whether equal application IDs in different namespaces are one application. */
  readonly sharedApplicationIDs?: boolean;
}

/** How to read a live cluster. */
export interface ClusterAccess extends SchedulerNames {
  readonly kubeconfig: string;
  /** The namespace of the queue ConfigMap. Default: from the kubeconfig. */
  readonly namespace: string | undefined;
  /** A file that replaces the queues in the cluster. */
  readonly queues: string | undefined;
  readonly sharedApplicationIDs?: boolean;
}

/** Where a query gets its scheduler state. */
export type Source =
  | { readonly kind: "files"; readonly files: ClusterFiles }
  | { readonly kind: "cluster"; readonly access: ClusterAccess }
  /** A store, trace, workload or snapshot. */
  | {
      readonly kind: "state";
      readonly file: string;
      /** The time of the state within the file's history. Undefined: its end. */
      readonly at: Moment | undefined;
      /** For a job log: the cluster on which to simulate it, as `simulate --nodes` takes it. */
      readonly nodes: string | undefined;
    };

/** The arguments of `explain`. */
export interface ExplainArguments {
  readonly source: Source;
  /** The application or pod to explain. Default: all that are pending. */
  readonly name: string | undefined;
  /** A manifest to submit as a dry run. */
  readonly job: string | undefined;
  /** The assumed run time of each pod, for start estimates. */
  readonly runTime: Millis | undefined;
  readonly json: boolean;
}

/** The arguments of `test`, which checks that manifests start, wait or are rejected as expected. */
export interface TestArguments {
  readonly file: string;
  readonly junit: string | undefined;
  /** Whether outputs may replace any existing file. */
  readonly force: boolean;
  readonly json: boolean;
}

/** Parses the arguments of `test`. */
export function testArguments({ positionals: [file = ""], flags, texts }: Options): TestArguments {
  return { file, junit: texts.get("junit"), force: flags.has("force"), json: flags.has("json") };
}

/** Parses the arguments of `explain`. */
export function explainArguments({ positionals: [name], flags, texts }: Options): ExplainArguments {
  const job = texts.get("job");
  if (name !== undefined && job !== undefined) {
    throw new UsageError(`explain takes either '${name}' or --job`);
  }
  const runTime = durationOption("run-time", texts.get("run-time"));
  return { source: sourceOf(texts, flags), name, job, runTime, json: flags.has("json") };
}

/** The arguments of `entitlement`, which shows a queue's quota and usage. */
export interface EntitlementArguments {
  readonly source: Source;
  /** The queue's path, such as "root.lab". */
  readonly queue: string;
  /** The user whose limits to list. */
  readonly user: string | undefined;
  readonly json: boolean;
}

/** Parses the arguments of `entitlement`. */
export function entitlementArguments({ positionals, flags, texts }: Options): EntitlementArguments {
  const [queue = ""] = positionals;
  return {
    source: sourceOf(texts, flags),
    queue,
    user: texts.get("user"),
    json: flags.has("json"),
  };
}

/** The arguments of `what-if`, which simulates changes. One that is undefined is not made. */
export interface WhatIfArguments {
  readonly source: Source;
  readonly job: string | undefined;
  /** A file that replaces the queues. */
  readonly newQueues: string | undefined;
  /** Adds `count` copies of the node named `like`. */
  readonly addNodes: { readonly like: string; readonly count: number } | undefined;
  readonly removeNode: string | undefined;
  readonly window: WindowOption | undefined;
  /** An application to end. */
  readonly end: string | undefined;
  /** How long to simulate after the change. */
  readonly span: Millis;
  readonly json: boolean;
}

/** `from` and `to` are timestamps, or offsets from now. */
interface WindowOption {
  /** The names of the nodes, where "*" means all. */
  readonly nodes: readonly string[];
  readonly from: Moment;
  /** Undefined: the nodes stay closed. */
  readonly to: Moment | undefined;
  /** Whether pods that still run when the window begins are evicted. */
  readonly evict: boolean;
}

const whatIfOptions = ["job", "new-queues", "add-nodes", "remove-node", "end", "window"] as const;

/** Parses the arguments of `what-if`. */
export function whatIfArguments({ flags, texts }: Options): WhatIfArguments {
  if (!whatIfOptions.some((option) => texts.has(option))) {
    throw new UsageError(`what-if needs one of --${whatIfOptions.join(", --")}`);
  }
  return {
    source: sourceOf(texts, flags),
    job: texts.get("job"),
    newQueues: texts.get("new-queues"),
    addNodes: nodesOf(texts.get("add-nodes")),
    removeNode: texts.get("remove-node"),
    window: windowOf(texts.get("window")),
    end: texts.get("end"),
    span: durationOption("for", texts.get("for")) ?? 60_000,
    json: flags.has("json"),
  };
}

/** Parses `--add-nodes`, such as `n1=3` for three copies of the node n1. */
function nodesOf(text: string | undefined): WhatIfArguments["addNodes"] {
  if (text === undefined) return undefined;
  const [, like, digits] = /^(.+)=([1-9][0-9]{0,3})$/.exec(text) ?? [];
  if (like !== undefined) return { like, count: Number(digits) };
  throw new UsageError(`--add-nodes must be NODE=COUNT, such as n1=3, not '${text}'`);
}

/** Parses `--window NODES=FROM[..TO][,evict]`, such as `n1,n2=4h..6h` or `*=4h..,evict`. */
function windowOf(text: string | undefined): WindowOption | undefined {
  if (text === undefined) return undefined;
  const [, nodes, start, end, evict] = /^(.+)=(.+?)(?:\.\.(.*?))?(,evict)?$/.exec(text) ?? [];
  // The empty end of "4h.." counts as absent.
  const [from, to] = [start, end].map((time) => timeOption("window", time || undefined));
  if (nodes && from) return { nodes: nodes.split(","), from, to, evict: evict !== undefined };
  throw new UsageError(`--window must be NODES=FROM..TO, such as n1,n2=4h..6h, not '${text}'`);
}

const sourceOptions = [
  ...["nodes", "pods", "queues", "scheduler-name"],
  ...["kubeconfig", "namespace"],
  ...["state", "at"],
] as const;

function sourceOf(texts: OptionValues, flags: ReadonlySet<string>): Source {
  const sharing = flags.has("shared-application-ids") && { sharedApplicationIDs: true };
  const names = schedulerNamesOption(texts.get("scheduler-name"));
  const file = texts.get("state");
  const kubeconfig = texts.get("kubeconfig");
  if (file !== undefined) {
    rejectOtherOptions(texts, "--state", ["at", "nodes"]);
    return {
      kind: "state",
      file,
      at: timeOption("at", texts.get("at")),
      nodes: texts.get("nodes"),
    };
  }
  if (kubeconfig !== undefined) {
    rejectOtherOptions(texts, "--kubeconfig", [
      "kubeconfig",
      "namespace",
      "queues",
      "scheduler-name",
    ]);
    const namespace = texts.get("namespace");
    const queues = texts.get("queues");
    return { kind: "cluster", access: { kubeconfig, namespace, queues, ...names, ...sharing } };
  }
  rejectOtherOptions(texts, "exported files", ["nodes", "pods", "queues", "scheduler-name"]);
  const files = {
    nodes: texts.get("nodes") ?? "nodes.yaml",
    pods: texts.get("pods") ?? "pods.yaml",
    queues: texts.get("queues") ?? "queues.yaml",
    ...names,
    ...sharing,
  };
  return { kind: "files", files };
}

/**
 * Rejects the options of other sources. `--state` is exempt, because it always selects the source.
 */
function rejectOtherOptions(texts: OptionValues, source: string, allowed: readonly string[]): void {
  const other = sourceOptions.find(
    (option) => option !== "state" && texts.has(option) && !allowed.includes(option),
  );
  if (other !== undefined) throw new UsageError(`--${other} cannot be used with ${source}`);
}

/** Parses a duration such as 1h30m. `option` has no leading dashes. */
export function durationOption(option: string, text: string | undefined): Millis | undefined {
  if (text === undefined) return undefined;
  const span = parseDuration(text);
  if (span !== undefined) return span;
  throw new UsageError(`--${option} must be a duration such as 90s or 1h30m, not '${text}'`);
}

/** Parses an offset such as 1h30m, or a timestamp. */
export function timeOption(option: string, text: string | undefined): Moment | undefined {
  if (text === undefined) return undefined;
  const moment = parseMoment(text);
  if (moment !== undefined) return moment;
  const good = "a duration such as 1h30m or a timestamp such as 2026-01-31T08:30:00Z";
  throw new UsageError(`--${option} must be ${good}, not '${text}'`);
}
