// Parses the settings of a simulated run. They are a small language for "what if" questions, in
// which each run of `ganger compare` and the value of `--set` are written:
//
// - `as-is` changes nothing.
// - `add-nodes=2+load=1.2` becomes `{ addNodes: 2, load: 1.2 }`. Any settings can be joined by "+".
// - `classic+teams.yaml` is short for `profile=classic+queues=teams.yaml`.
//
// This file reads no files and changes no workload; apply-settings.ts and load-run.ts do that.

import type { Millis } from "../../core/base/time.js";
import type { TopologyRequest } from "../../core/model/application/gang.js";
import type { Choices, ProfileName } from "../../core/model/profile/profile.js";
import { parseDuration } from "../../protocol/duration.js";
import { splitSettings } from "../../report/comparison/settings-text.js";
import { type JobOrder, jobOrders } from "../../sim/edits/order-jobs.js";
import { namesNodes } from "../../sim/logs/nodes.js";
import { choiceOf, countOf, type OptionValues, UsageError } from "../options.js";

/** Overrides for one run. An absent field leaves the workload as it is. */
export interface RunSettings {
  /** The settings as the user wrote them; the run's name in tables and files. */
  readonly text: string;
  /** The path of a queue configuration that replaces the workload's own. */
  readonly queues?: string;
  readonly profile?: ProfileName;
  readonly startGate?: Choices["startGate"];
  /** The order of the jobs within a queue. */
  readonly sort?: JobOrder;
  /** Which node is tried first: the emptiest (`fair`) or the fullest (`binpacking`). */
  readonly nodeSort?: "fair" | "binpacking";
  /**
   * Nodes to add: a number of copies of the largest node, a count and a type such as `2xgpu=4`, or
   * copies of a named node such as `2xgpu-01`.
   */
  readonly addNodes?: number | string;
  /** How many of the largest nodes to remove. */
  readonly removeNodes?: number;
  /** A replacement cluster, as `--nodes` takes it. */
  readonly nodes?: string;
  /** A factor on the jobs' arrival rate, from 0.01 to 100. */
  readonly load?: number;
  /** Replaces every gang's topology request. An empty one removes it. */
  readonly topology?: TopologyRequest;
  /**
   * `shared` turns the queues' maximums into guarantees, `scaled` resizes quotas and limits with
   * the cluster, and `observed` makes each queue's recorded peak its maximum. `fixed` changes
   * nothing.
   */
  readonly quotas?: (typeof quotaModes)[number];
  /** The run time between a job's checkpoints, from which it resumes. 0: no checkpoints. */
  readonly checkpointIntervalMs?: Millis;
}

/** The settings that change nothing. */
export const asItIs: RunSettings = Object.freeze({ text: "as-is" });

/** Parses the value of one setting into its field. `name` is for error messages. */
type Setting = (value: string, name: string) => Omit<RunSettings, "text">;

const quotaModes = ["fixed", "shared", "scaled", "observed"] as const;
const profiles: readonly ProfileName[] = ["classic", "modern", "batch"];

const settings: ReadonlyMap<string, Setting> = new Map<string, Setting>([
  ["queues", (queues) => ({ queues })],
  ["profile", (word, name) => ({ profile: choiceOf(name, profiles, word) })],
  ["start-gate", (word, name) => ({ startGate: choiceOf(name, ["off", "quota", "fit"], word) })],
  ["sort", (word, name) => ({ sort: choiceOf(name, jobOrders, word) })],
  ["node-sort", (word, name) => ({ nodeSort: choiceOf(name, ["fair", "binpacking"], word) })],
  // A value that begins like `2x` describes nodes. It is parsed later, with the cluster at hand.
  ["add-nodes", (text, name) => ({ addNodes: namesNodes(text) ? text : countOf(text, name) })],
  ["remove-nodes", (text, name) => ({ removeNodes: countOf(text, name) })],
  ["nodes", (nodes) => ({ nodes })],
  ["topology", (text) => ({ topology: topologyOf(text) })],
  ["load", (text) => ({ load: factorOf(text) })],
  ["quotas", (word, name) => ({ quotas: choiceOf(name, quotaModes, word) })],
  ["checkpoint", (text) => ({ checkpointIntervalMs: intervalOf(text) })],
]);

/** The settings that are also command-line options. */
const settingOptions = ["queues", "profile", "start-gate"] as const;

/** Parses the text of one run's settings. Throws a `UsageError`. */
export function readRunSettings(text: string): RunSettings {
  return text === asItIs.text ? asItIs : { text, ...parseAll(text, assignmentsIn(text)) };
}

/**
 * Combines `--set` with the options for single settings. For example, `--set load=2 --profile
 * classic` gives the settings `load=2+profile=classic`. Throws a `UsageError`.
 */
export function settingsFrom(texts: OptionValues): RunSettings {
  const set = texts.get("set");
  const fromOptions = settingOptions.flatMap((key): Assignment[] => {
    const value = texts.get(key);
    return value === undefined ? [] : [{ key, value, name: `--${key}` }];
  });
  if (fromOptions.length === 0) return readRunSettings(set ?? asItIs.text);
  const isPlain = set === undefined || set === asItIs.text;
  const words = fromOptions.map(({ key, value }) => `${key}=${value}`);
  const text = [...(isPlain ? [] : [set]), ...words].join("+");
  return { text, ...parseAll(text, [...(isPlain ? [] : assignmentsIn(set)), ...fromOptions]) };
}

/** Parses a text such as `required:rack` into `{ required: "rack" }`. */
function topologyOf(text: string): TopologyRequest {
  if (text === "none") return {};
  if (/^(required:[^,:]+(,preferred:[^,:]+)?|preferred:[^,:]+(,required:[^,:]+)?)$/.test(text)) {
    return Object.fromEntries(text.split(",").map((part) => part.split(":")));
  }
  throw new UsageError(`topology must be none, required:LEVEL or preferred:LEVEL, not '${text}'`);
}

function intervalOf(text: string): Millis {
  if (text === "none") return 0;
  const intervalMs = parseDuration(text) ?? 0;
  if (intervalMs > 0) return intervalMs;
  throw new UsageError(`checkpoint must be none or a positive duration such as 30m, not '${text}'`);
}

function factorOf(text: string): number {
  const factor = Number(text);
  if (factor >= 0.01 && factor <= 100) return factor;
  throw new UsageError(`load must be a factor from 0.01 to 100, such as 1.2, not '${text}'`);
}

/** One `key=value` whose value has not been parsed yet. */
interface Assignment {
  readonly key: string;
  readonly value: string;
  /** How the user named the setting, for error messages: `profile` or `--profile`. */
  readonly name: string;
}

/**
 * Splits settings at each "+". A value without a key is a profile if one has that name, and
 * otherwise the path of a queue file.
 */
function assignmentsIn(text: string): readonly Assignment[] {
  return splitSettings(text).map(({ key: written, value }) => {
    if (value === "") throw new UsageError(`a setting is empty in '${text}'`);
    const impliedKey = profiles.some((name) => name === value) ? "profile" : "queues";
    const key = written === "" ? impliedKey : written;
    return { key, value, name: key };
  });
}

function parseAll(text: string, assignments: readonly Assignment[]): Omit<RunSettings, "text"> {
  const seen = new Set<string>();
  const found = assignments.map(({ key, value, name }) => {
    const setting = settings.get(key);
    if (setting === undefined) {
      throw new UsageError(`unknown setting '${key}'; use ${[...settings.keys()].join(", ")}`);
    }
    if (seen.has(key)) throw new UsageError(`${key} is set twice in '${text}'`);
    seen.add(key);
    return setting(value, name);
  });
  return Object.assign({}, ...found);
}
