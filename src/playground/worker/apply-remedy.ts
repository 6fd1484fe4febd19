import { type Document, isMap, isSeq, parseDocument, type YAMLMap } from "yaml";
import type { Millis } from "../../core/base/time.js";
import type { AccountName } from "../../core/model/queue/account-name.js";
import type { Change } from "../../query/explain/explanation.js";
import { renderAmount, renderDuration, withoutFlavor } from "../../query/render-amount.js";
import type { Input } from "../messages.js";
import type { RecordedRun } from "./record-run.js";

type Source = Pick<RecordedRun, "input" | "jobs">;
type AddNodes = Extract<Change, { kind: "add-nodes" }>;

/**
 * Writes the changes of a remedy into the input of a run, and keeps its comments.
 *
 * @returns undefined if the input cannot express one of them
 */
export function applyRemedy(
  run: Source,
  changes: readonly Change[],
  now: Millis,
): Input | undefined {
  let input: Input | undefined = run.input;
  for (const change of changes) input &&= applyChange({ input, jobs: run.jobs }, change, now);
  return input;
}

function applyChange(run: Source, change: Change, now: Millis): Input | undefined {
  const { text, log } = run.input;
  if (change.kind === "wait") return run.input;
  if (log !== undefined && change.kind === "add-nodes") {
    const { set = "" } = log.options;
    if (change.attributes !== undefined || set.includes("add-nodes")) return undefined;
    const added = `add-nodes=${change.count}x${capacityOf(change).map((pair) => pair.join("="))}`;
    const options = {
      ...log.options,
      set: ["", "as-is"].includes(set) ? added : `${set}+${added}`,
    };
    return { text, log: { ...log, options } };
  }
  const document = parseDocument(text);
  try {
    if (!edit(document, change, run, now)) return undefined;
    return { ...run.input, text: document.toString({ lineWidth: 0 }) };
  } catch {
    // The value is behind an alias, or the removed entry has an anchor that others use.
    return undefined;
  }
}

function edit(document: Document, change: Change, { jobs }: Source, now: Millis): boolean {
  switch (change.kind) {
    case "add-nodes":
      return addNodes(document, change);
    case "raise-max": {
      const { at, resource, to } = change;
      const path = at.kind === "queue" ? ["resources", "max"] : ["maxresources"];
      return setIn(findScope(document, at), [...path, resource], quantityOf(resource, to));
    }
    case "raise-max-applications":
      return setIn(findScope(document, change.at), ["maxapplications"], change.to);
    case "set-property":
      return change.paths.every((path) =>
        setIn(findQueue(document, path), ["properties", change.name], change.value),
      );
    case "end-application": {
      const startedAt = jobs.find(({ id }) => id === change.applicationID)?.startedAt ?? now;
      return stopJob(document, change.applicationID, now - startedAt);
    }
    default:
      return false;
  }
}

function addNodes(document: Document, change: AddNodes): boolean {
  const { count, attributes } = change;
  const names = entriesOf(document, "nodes").map((entry) => entry.get("name"));
  let name = "added";
  for (let i = 2; names.includes(name); i++) name = `added${i}`;
  const capacity = document.createNode(Object.fromEntries(capacityOf(change)), { flow: true });
  document.addIn(["nodes"], document.createNode({ name, count, capacity, attributes }));
  return true;
}

/** Shortens a job that has run, and removes one that has not. A copy has no entry of its own. */
function stopJob(document: Document, id: string, ranMs: Millis): boolean {
  const entries = entriesOf(document, "applications");
  const entry = entries.find((each) => each.get("name") === id);
  if (entry === undefined) return false;
  if (ranMs <= 0) {
    if (entries.some((each) => [each.toJSON().after].flat().includes(id))) return false;
    return document.deleteIn(["applications", entries.indexOf(entry)]);
  }
  for (const group of entriesOf(entry, "groups")) group.delete("runTime");
  return setIn(entry, ["runTime"], renderDuration(ranMs).replaceAll(" ", ""));
}

function findScope(document: Document, { kind, path, name }: AccountName): YAMLMap | undefined {
  const queue = findQueue(document, path);
  if (kind === "queue") return queue;
  const findLimit = (subject: string | null): YAMLMap | undefined =>
    entriesOf(queue, "limits").find((limit) => limit.toJSON()[`${kind}s`]?.includes?.(subject));
  return findLimit(name) ?? findLimit("*");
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
