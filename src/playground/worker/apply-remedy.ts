// When the playground explains why a job waits, it lists remedies. A remedy is a list of changes
// that would let the job start, such as "add 2 nodes" or "raise the maximum of root.lab to 16
// GPUs". This file turns a remedy into an edit of the playground's input, so that one click can
// simulate it.
//
// 1. `applyChange` parses the text into a scratch document, which `editDocument` changes.
// 2. `patchYaml` carries the difference back into the user's text, whose layout and comments stay.
// 3. `isEffective` checks the edited input.
//
// A function that edits the document returns false if the input cannot express the change.

import { Document, isMap, isSeq, parse, type YAMLMap } from "yaml";
import { parseQueues } from "../../cli/input/load-queues.js";
import type { Millis } from "../../core/base/time.js";
import type { AccountName } from "../../core/model/queue/account-name.js";
import type { Change } from "../../query/explain/explanation.js";
import { splitLimit } from "../../query/explain/split-limit.js";
import { renderAmount, renderDuration, withoutFlavor } from "../../query/render-amount.js";
import { simulate } from "../../sim/run/simulate.js";
import { readScenario } from "../../sim/scenario/read-scenario.js";
import { hasQueues } from "../command.js";
import type { Input } from "../messages.js";
import { patchYaml } from "./patch-yaml.js";
import type { RecordedRun } from "./record-run.js";

type Source = Pick<RecordedRun, "input" | "stays" | "workload">;
type AddNodes = Extract<Change, { kind: "add-nodes" }>;

/**
 * Writes the changes of a remedy into the input of a run.
 *
 * @param now  the simulated time at which the remedy is offered
 * @returns undefined if the input cannot express a change, or the edit would do something else
 */
export function applyRemedy(
  run: Source,
  changes: readonly Change[],
  now: Millis,
): Input | undefined {
  let input: Input | undefined = run.input;
  try {
    for (const change of changes) input &&= applyChange({ ...run, input }, change, now);
    return input && isEffective(input, changes, now) ? input : undefined;
  } catch {
    // The text has several documents, or a removed entry has an anchor that an alias refers to.
    return undefined;
  }
}

/**
 * Whether an edited input is valid, and the jobs that the remedy stops do end at `now`. Only a
 * simulation can tell the latter: with a shorter run time, a job may already finish in an earlier
 * attempt, or from a checkpoint.
 */
function isEffective({ text, log }: Input, changes: readonly Change[], now: Millis): boolean {
  // With a log, the text holds only queues, or nothing but comments.
  if (log !== undefined) return !hasQueues(text) || parseQueues(text, "").ok;
  const read = readScenario(text);
  if (!read.ok) return false;
  const isStopped = ({ id }: { id: string }): boolean =>
    changes.some((each) => each.kind === "end-application" && each.applicationID === id);
  if (!read.workload.jobs.some(isStopped)) return true;
  return simulate(read).jobs.every((job) => !isStopped(job) || job.endedAt === now);
}

function applyChange(run: Source, change: Change, now: Millis): Input | undefined {
  const { text, log } = run.input;
  if (change.kind === "wait") return run.input;
  // The nodes of a log are not in the text. They are added through the option `--set`, which holds
  // settings joined by "+", such as `sort=fifo+add-nodes=2xgpu=8`.
  if (log !== undefined && change.kind === "add-nodes") {
    const { set = "" } = log.options;
    // This edit writes no node labels, and a setting may be given only once.
    if (change.attributes !== undefined || set.includes("add-nodes")) return undefined;
    // The setting would copy omitted resources from an existing node, so they are written as 0.
    const types = new Set(run.workload.nodes.flatMap(({ capacity }) => Object.keys(capacity)));
    const zeros = [...types].filter((type) => !(type in change.shape)).map((type) => [type, 0]);
    const capacity = [...capacityOf(change), ...zeros].map((pair) => pair.join("="));
    const added = `add-nodes=${change.count}x${capacity}`;
    const options = {
      ...log.options,
      set: ["", "as-is"].includes(set) ? added : `${set}+${added}`,
    };
    return { text, log: { ...log, options } };
  }
  // Anchors and merge keys can spread an edit, or hide what it replaces. This copy has neither.
  const document = new Document(parse(text, { merge: true }), { aliasDuplicateObjects: false });
  const patched = editDocument(document, change, run, now) && patchYaml(text, document.toJS());
  return patched ? { ...run.input, text: patched } : undefined;
}

function editDocument(document: Document, change: Change, { stays }: Source, now: Millis): boolean {
  switch (change.kind) {
    case "add-nodes":
      return addNodes(document, change);
    case "raise-max": {
      const { at, resource, to } = change;
      const path = at.kind === "queue" ? ["resources", "max"] : ["maxresources"];
      return setIn(quotaEntryOf(document, at), [...path, resource], quantityOf(resource, to));
    }
    case "raise-max-applications":
      return setIn(quotaEntryOf(document, change.at), ["maxapplications"], change.to);
    case "set-property":
      return change.paths.every((path) =>
        setIn(findQueue(document, path), ["properties", change.name], change.value),
      );
    case "end-application":
      return stopJob(document, change.applicationID, stays, now);
    default:
      return false;
  }
}

function addNodes(document: Document, change: AddNodes): boolean {
  const { count, attributes } = change;
  const names = entriesOf(document, "nodes").map((entry) => entry.get("name"));
  let name = "added";
  for (let i = 2; names.includes(name); i++) name = `added${i}`;
  const capacity = Object.fromEntries(capacityOf(change));
  document.addIn(["nodes"], document.createNode({ name, count, capacity, attributes }));
  return true;
}

/**
 * Edits a scenario so that a job is gone at `now`. A job that has not worked yet is removed, and a
 * running one gets the run time that it has had so far. Returns false for a job that has worked but
 * does not run now, and for a copy of another job, which has no entry of its own.
 */
function stopJob(document: Document, id: string, stays: Source["stays"], now: Millis): boolean {
  const entries = entriesOf(document, "applications");
  const entry = entries.find((each) => each.get("name") === id);
  if (entry === undefined) return false;
  const ran = stays.filter(
    ({ job, worksFrom, to }) => job.id === id && worksFrom < Math.min(to, now),
  );
  if (ran.length === 0) return document.deleteIn(["applications", entries.indexOf(entry)]);
  const running = ran.filter(({ to }) => to > now);
  for (const { group, worksFrom } of running) {
    // A job may list groups of pods, each of which can have a run time of its own.
    const groupEntry = entriesOf(entry, "groups").find((each) => each.get("name") === group.name);
    (groupEntry ?? entry).set("runTime", durationOf(now - worksFrom));
  }
  return running.length > 0;
}

/** Writes a duration as a scenario does, without rounding: 90,500 ms is "1m30s500ms". */
function durationOf(ms: Millis): string {
  const parts = [ms - (ms % 1000), ms % 1000].filter((part) => part > 0);
  return parts.map(renderDuration).join("").replaceAll(" ", "");
}

/**
 * Finds the YAML entry in which a quota can be raised for `at` alone: the queue itself, or the
 * entry in the queue's `limits` for a user or group. An entry that also covers other users or
 * groups is split first. For example, to raise the limit of ann, `users: [ann, bob]` becomes two
 * entries.
 */
function quotaEntryOf(document: Document, at: AccountName): YAMLMap | undefined {
  const queue = findQueue(document, at.path);
  if (at.kind === "queue") return queue;
  const limits = entriesOf(queue, "limits");
  // The name "*" stands for all that have no entry of their own.
  const findLimit = (subject: string | null): YAMLMap | undefined =>
    limits.find((limit) => limit.toJSON()[`${at.kind}s`]?.includes?.(subject));
  const shared = findLimit(at.name) ?? findLimit("*");
  const list = queue?.get("limits");
  if (shared === undefined || !isSeq(list)) return undefined;
  // One part means that the entry already covers `at` alone.
  const parts = splitLimit({ users: [], groups: [], ...shared.toJSON() }, at);
  if (parts.length === 1) return shared;
  const entries = parts.map((part) => {
    const entry = shared.clone() as YAMLMap;
    for (const key of ["users", "groups"] as const) {
      if (part[key].length === 0) entry.delete(key);
      else entry.set(key, part[key]);
    }
    return entry;
  });
  list.items.splice(list.items.indexOf(shared), 1, ...entries);
  return entries[parts.findIndex(({ isOwn }) => isOwn)];
}

/**
 * Finds the entry of a queue by its path in lower case, such as "root.lab". It looks only in the
 * partition "default", which is the one that the playground shows.
 */
function findQueue(document: Document, path: string): YAMLMap | undefined {
  const findNamed = (entries: readonly YAMLMap[], name: string): YAMLMap | undefined =>
    entries.find((entry) => String(entry.get("name") ?? "default").toLowerCase() === name);
  // A scenario has its queue configuration under the key `queues`. A queue file is one itself.
  const embedded = document.get("queues");
  let found = findNamed(entriesOf(isMap(embedded) ? embedded : document, "partitions"), "default");
  for (const [depth, name] of path.split(".").entries()) {
    // A file may omit the root queue, and list its children directly in the partition. The
    // partition then stands in for "root", unless the root itself is wanted (`path === name`).
    const fallback = depth === 0 && path !== name ? found : undefined;
    found = findNamed(entriesOf(found, "queues"), name) ?? fallback;
  }
  return found;
}

function entriesOf(parent: Document | YAMLMap | undefined, key: string): YAMLMap[] {
  const list = parent?.get(key);
  return isSeq(list) ? list.items.filter(isMap) : [];
}

function setIn(map: YAMLMap | undefined, path: readonly string[], value: unknown): boolean {
  map?.setIn(path, value);
  return map !== undefined;
}

function capacityOf({ shape }: AddNodes): [string, string | number][] {
  return Object.entries(shape).map(([type, amount]) => [type, quantityOf(type, amount)]);
}

/**
 * Writes an amount as a queue file does, which allows no fractions. CPU (`vcore`) is counted in
 * thousandths, so 2000 becomes 2, and 1500 becomes "1500m". Other amounts get a binary suffix, as
 * in "16Gi", if they render as a whole number with one, and otherwise stay plain numbers.
 */
function quantityOf(type: string, amount: number): string | number {
  if (withoutFlavor(type) === "vcore") return amount % 1000 === 0 ? amount / 1000 : `${amount}m`;
  const text = renderAmount(type, amount);
  return /^\d+.i$/.test(text) ? text : amount;
}
