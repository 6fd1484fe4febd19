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
 * Writes the changes of a remedy into the input of a run, and keeps its layout and comments.
 *
 * @returns undefined if the input cannot express one of them, or the edit would do something else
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
    // The text has several documents, or the removed entry has an anchor that others use.
    return undefined;
  }
}

/**
 * Whether an edited input is valid, and its stopped jobs end at `now`. Only a simulation can tell:
 * with a shorter run time, a job may already finish in an earlier attempt, or from a checkpoint.
 */
function isEffective({ text, log }: Input, changes: readonly Change[], now: Millis): boolean {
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
  if (log !== undefined && change.kind === "add-nodes") {
    const { set = "" } = log.options;
    if (change.attributes !== undefined || set.includes("add-nodes")) return undefined;
    // The setting would copy omitted resources from an existing node.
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

/** Shortens a job that has run, and removes one that has not. A copy has no entry of its own. */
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
    const groupEntry = entriesOf(entry, "groups").find((each) => each.get("name") === group.name);
    (groupEntry ?? entry).set("runTime", durationOf(now - worksFrom));
  }
  return running.length > 0;
}

/** As a scenario spells it, without rounding. */
function durationOf(ms: Millis): string {
  const parts = [ms - (ms % 1000), ms % 1000].filter((part) => part > 0);
  return parts.map(renderDuration).join("").replaceAll(" ", "");
}

/** The queue, or the limit of a user or group. A limit that others share is split first. */
function quotaEntryOf(document: Document, at: AccountName): YAMLMap | undefined {
  const queue = findQueue(document, at.path);
  if (at.kind === "queue") return queue;
  const limits = entriesOf(queue, "limits");
  const findLimit = (subject: string | null): YAMLMap | undefined =>
    limits.find((limit) => limit.toJSON()[`${at.kind}s`]?.includes?.(subject));
  const shared = findLimit(at.name) ?? findLimit("*");
  const list = queue?.get("limits");
  if (shared === undefined || !isSeq(list)) return undefined;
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

function findQueue(document: Document, path: string): YAMLMap | undefined {
  const findNamed = (entries: readonly YAMLMap[], name: string): YAMLMap | undefined =>
    entries.find((entry) => String(entry.get("name") ?? "default").toLowerCase() === name);
  const embedded = document.get("queues");
  let found = findNamed(entriesOf(isMap(embedded) ? embedded : document, "partitions"), "default");
  for (const [depth, name] of path.split(".").entries()) {
    // A file may omit the root queue.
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

/** As a queue file spells it: without a fraction. */
function quantityOf(type: string, amount: number): string | number {
  if (withoutFlavor(type) === "vcore") return amount % 1000 === 0 ? amount / 1000 : `${amount}m`;
  const text = renderAmount(type, amount);
  return /^\d+.i$/.test(text) ? text : amount;
}
