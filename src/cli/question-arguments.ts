import type { Millis } from "../core/base/time.js";
import { parseDuration } from "../protocol/duration.js";
import { type Moment, parseMoment } from "./moment.js";
import { Misuse, type OptionValues } from "./options.js";

/** The files that say what a cluster looks like. */
export interface ClusterFiles {
  readonly nodes: string;
  /** Null: there are none. */
  readonly pods: string | null;
  readonly queues: string;
  /** Whose pods are meant; undefined: the one that they name. */
  readonly schedulerName: string | undefined;
}

/** How a live cluster is reached, and what is meant there. */
export interface ClusterAccess {
  readonly kubeconfig: string;
  /** Where the queues are; undefined: the namespace of the kubeconfig. */
  readonly namespace: string | undefined;
  readonly schedulerName: string | undefined;
}

/** What a question is about. */
export type Source =
  | { readonly kind: "files"; readonly files: ClusterFiles }
  | { readonly kind: "cluster"; readonly access: ClusterAccess }
  /** A store, a trace, a scenario or a snapshot; undefined: its end. */
  | { readonly kind: "state"; readonly file: string; readonly at: Moment | undefined };

/** What is to be explained. */
export interface ExplainArguments {
  readonly source: Source;
  /** An application or a pod; undefined: all that wait. */
  readonly name: string | undefined;
  /** A manifest whose objects are not there yet. */
  readonly job: string | undefined;
  /** How long each pod runs, to say when others start; undefined: that is left open. */
  readonly runTime: Millis | undefined;
  readonly json: boolean;
}

/** Which expectations are to be tested. */
export interface TestArguments {
  readonly file: string;
  /** Where the results go for a CI system. */
  readonly junit: string | undefined;
  /** Whether outputs may replace any existing file. */
  readonly force: boolean;
  readonly json: boolean;
}

/** Reads what follows `test`. */
export function testArguments(
  [file = ""]: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): TestArguments {
  return { file, junit: texts.get("junit"), force: flags.has("force"), json: flags.has("json") };
}

/** Reads what follows `explain`. */
export function explainArguments(
  [name]: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): ExplainArguments {
  const job = texts.get("job");
  if (name !== undefined && job !== undefined) {
    throw new Misuse(`explain takes either '${name}' or --job`);
  }
  const runTime = spanOf("run-time", texts.get("run-time"));
  return { source: sourceOf(texts), name, job, runTime, json: flags.has("json") };
}

/** Of a queue. */
export interface EntitlementArguments {
  readonly source: Source;
  readonly queue: string;
  /** Whose limits matter; undefined: nobody's. */
  readonly user: string | undefined;
  readonly json: boolean;
}

/** Reads what follows `entitlement`. */
export function entitlementArguments(
  [queue = ""]: readonly string[],
  flags: ReadonlySet<string>,
  texts: OptionValues,
): EntitlementArguments {
  return { source: sourceOf(texts), queue, user: texts.get("user"), json: flags.has("json") };
}

/** What somebody thinks of doing, and whom that would hit. */
export interface WhatIfArguments {
  readonly source: Source;
  readonly job: string | undefined;
  /** A file that replaces the queues. */
  readonly newQueues: string | undefined;
  readonly addNodes: { readonly like: string; readonly count: number } | undefined;
  readonly removeNode: string | undefined;
  /** An application that ends. */
  readonly end: string | undefined;
  /** How long things go on. */
  readonly span: Millis;
  readonly json: boolean;
}

/** What can be thought of: at least one of them. */
const whatIfOptions = ["job", "new-queues", "add-nodes", "remove-node", "end"] as const;

/** Reads what follows `what-if`. */
export function whatIfArguments(flags: ReadonlySet<string>, texts: OptionValues): WhatIfArguments {
  if (!whatIfOptions.some((option) => texts.has(option))) {
    throw new Misuse(`what-if needs one of --${whatIfOptions.join(", --")}`);
  }
  return {
    source: sourceOf(texts),
    job: texts.get("job"),
    newQueues: texts.get("new-queues"),
    addNodes: nodesOf(texts.get("add-nodes")),
    removeNode: texts.get("remove-node"),
    end: texts.get("end"),
    span: spanOf("for", texts.get("for")) ?? 60_000,
    json: flags.has("json"),
  };
}

function nodesOf(text: string | undefined): WhatIfArguments["addNodes"] {
  if (text === undefined) return undefined;
  const [, like, digits] = /^(.+)=([1-9][0-9]{0,3})$/.exec(text) ?? [];
  if (like !== undefined) return { like, count: Number(digits) };
  throw new Misuse(`--add-nodes must be NODE=COUNT, such as n1=3, not '${text}'`);
}

/** The options that say what a question is about. */
const sourceOptions = [
  ...["nodes", "pods", "queues", "scheduler-name"],
  ...["kubeconfig", "namespace"],
  ...["state", "at"],
] as const;

function sourceOf(texts: OptionValues): Source {
  const schedulerName = texts.get("scheduler-name");
  const [file, kubeconfig] = [texts.get("state"), texts.get("kubeconfig")];
  if (file !== undefined) {
    refuseOthers(texts, "--state", ["at"]);
    return { kind: "state", file, at: momentOf("at", texts.get("at")) };
  }
  if (kubeconfig !== undefined) {
    refuseOthers(texts, "--kubeconfig", ["kubeconfig", "namespace", "scheduler-name"]);
    const namespace = texts.get("namespace");
    return { kind: "cluster", access: { kubeconfig, namespace, schedulerName } };
  }
  refuseOthers(texts, "exported files", ["nodes", "pods", "queues", "scheduler-name"]);
  const files = {
    nodes: texts.get("nodes") ?? "nodes.yaml",
    pods: texts.get("pods") ?? "pods.yaml",
    queues: texts.get("queues") ?? "queues.yaml",
    schedulerName,
  };
  return { kind: "files", files };
}

function refuseOthers(texts: OptionValues, source: string, allowed: readonly string[]): void {
  const other = sourceOptions.find(
    (option) => option !== "state" && texts.has(option) && !allowed.includes(option),
  );
  if (other !== undefined) throw new Misuse(`--${other} cannot be used with ${source}`);
}

/** Reads an option that is a span of time. */
export function spanOf(option: string, text: string | undefined): Millis | undefined {
  if (text === undefined) return undefined;
  const span = parseDuration(text);
  if (span !== undefined) return span;
  throw new Misuse(`--${option} must be a duration such as 90s or 1h30m, not '${text}'`);
}

/** Reads an option that names a moment. */
export function momentOf(option: string, text: string | undefined): Moment | undefined {
  if (text === undefined) return undefined;
  const moment = parseMoment(text);
  if (moment !== undefined) return moment;
  const good = "a duration such as 1h30m or a timestamp such as 2026-01-31T08:30:00Z";
  throw new Misuse(`--${option} must be ${good}, not '${text}'`);
}
