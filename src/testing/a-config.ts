import type { QueueConfig, SchedulerConfig } from "../core/model/config.js";
import { propertyNames } from "../core/model/queue/properties.js";
import type { ApplicationSortPolicy } from "../core/model/queue/queue.js";
import type { Resources } from "../core/model/resources/resources.js";
import { aLimit } from "./a-limit.js";
import { amountsIn } from "./builders.js";

type QueueDraft = { -readonly [Field in keyof Omit<QueueConfig, "queues">]: QueueConfig[Field] } & {
  queues: QueueDraft[];
};

/**
 * Builds a configuration with one partition, `default`, open to all users. Each line is a queue
 * path followed by settings in any order: `max m=10 c=4`, `guaranteed m=2`, `sort=fair`, `parent`,
 * `priorities=off`, `fence`, `offset=5`, `preemption=fence`, `patience=10s` (preemption delay),
 * `backoff=2`, `pause=10s` (backoff delay), or a property such as `fairshare.weight=2`. Limits come
 * last, as for `aLimit`. Missing ancestors are created. Default: `root.a`.
 */
export function aConfig(...lines: readonly string[]): SchedulerConfig {
  const root: QueueDraft = { name: "root", parent: true, submitAcl: "*", queues: [] };
  for (const line of lines.length > 0 ? lines : ["root.a"]) addQueue(root, line);
  return { partitions: [{ name: "default", root }] };
}

function addQueue(root: QueueDraft, line: string): void {
  const [own = "", ...limits] = line.trim().split(/\s+limit\s+/);
  const [path = "", ...words] = own.split(/\s+/);
  const [top, ...names] = path.split(".");
  if (top !== "root") throw new Error(`a queue path starts with root: ${path}`);

  const queue = names.reduce(childOf, root);
  let bound: "max" | "guaranteed" = "max";
  for (const word of words) {
    if (word === "max" || word === "guaranteed") bound = word;
    else if (!applySetting(queue, word)) queue[bound] = withBound(queue[bound], word);
  }
  if (limits.length > 0) queue.limits = limits.map(aLimit);
}

function childOf(parent: QueueDraft, name: string): QueueDraft {
  const known = parent.queues.find((queue) => queue.name === name);
  if (known !== undefined) return known;
  const fresh: QueueDraft = { name, queues: [] };
  parent.queues.push(fresh);
  return fresh;
}

const propertyShorthands: ReadonlyMap<string, string> = new Map([
  ["preemption", "preemption.policy"],
  ["patience", "preemption.delay"],
  ["backoff", "application.unschedasks.backoff"],
  ["pause", "application.unschedasks.backoff.delay"],
]);

/** Applies a setting. Returns false if the word is a quantity. */
function applySetting(queue: QueueDraft, word: string): boolean {
  const [written = "", value = ""] = word.split("=");
  const name = propertyShorthands.get(written) ?? written;
  switch (name) {
    case "parent":
      queue.parent = true;
      return true;
    case "fence":
      queue.priorityPolicy = "fence";
      return true;
    case "priorities":
      queue.prioritySort = value !== "off";
      return true;
    case "offset":
      queue.priorityOffset = Number(value);
      return true;
    case "sort":
      queue.applicationSortPolicy = sortPolicy(value);
      return true;
    default:
      if (!propertyNames.includes(name)) return false;
      queue.properties = { ...queue.properties, [name]: value };
      return true;
  }
}

function sortPolicy(word: string): ApplicationSortPolicy {
  if (word === "fifo" || word === "fair" || word === "stateaware" || word === "due") return word;
  throw new Error(`no such order of applications: ${word}`);
}

/** Adds a quantity to a quota, where 0 differs from absent. */
function withBound(known: Resources | undefined, word: string): Resources {
  return Object.freeze({ ...known, ...Object.fromEntries(amountsIn(word)) });
}
