import { compare } from "../../core/base/order.js";
import type { QueueConfig } from "../../core/model/config.js";
import { isQueueName, recoveryName } from "../../core/model/queue/names.js";
import { show } from "../scenario/messages.js";
import { InputError } from "./input-error.js";
import { escapeCharacter, type LoggedJob, UniqueNames } from "./job-log.js";

/** More queues than this suggest that the wrong column is mapped. */
const maxQueues = 10_000;
const maxPathLength = 200;

/** The children of a queue by name. */
type Branch = Map<string, Branch>;

interface LogQueues {
  readonly root: QueueConfig;
  /** The full path of each logged queue. */
  readonly paths: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** Builds a tree with a FIFO leaf, without a quota, for each queue that the jobs name. */
export function queuesOf(jobs: readonly LoggedJob[]): LogQueues {
  const firstLines = new Map<string, number>();
  for (const { queue, line } of jobs) if (!firstLines.has(queue)) firstLines.set(queue, line);
  if (firstLines.size > maxQueues) {
    throw new InputError(`there are ${firstLines.size} queues, more than ${maxQueues}`);
  }
  const names = new UniqueNames("-");
  for (const queue of firstLines.keys()) if (isPath(queue)) names.take(queue);
  const tree: Branch = new Map();
  const leaves = new Set<Branch>();
  const paths = new Map<string, string>();
  const renamed: string[] = [];
  for (const [queue, line] of firstLines) {
    if (queue.length > maxPathLength) {
      throw new InputError(`a queue name has more than ${maxPathLength} characters`, line);
    }
    const path = isPath(queue) ? queue : names.take(validPathFor(queue));
    if (path !== queue) renamed.push(`${show(queue)} is root.${path}`);
    const conflict = addLeaf(tree, path, leaves);
    if (conflict !== undefined) throw new InputError(`${conflict}; rename one of them`, line);
    paths.set(queue, `root.${path}`);
  }
  const more = renamed.length > 5 ? `, and ${renamed.length - 5} more` : "";
  return {
    root: { name: "root", parent: true, submitAcl: "*", queues: queuesIn(tree) },
    paths,
    warnings:
      renamed.length > 0 ? [`queues renamed: ${renamed.slice(0, 5).join(", ")}${more}`] : [],
  };
}

/** Whether a logged queue can keep its name. */
export function isPath(text: string): boolean {
  return text.split(".").every((name) => isQueueName(name) && name !== recoveryName);
}

/** Drops accents, joins words with hyphens and spells other letters by their code points. */
export function validPathFor(text: string): string {
  const parts = text
    .normalize("NFKD")
    .replaceAll(/\p{M}/gu, "")
    .split(/\b\.\b/);
  const names = parts.map((part) => {
    const words = part.match(/[\p{L}\p{N}_]+/gu) ?? ["queue"];
    return words
      .join("-")
      .replaceAll(/[^\w-]/gu, escapeCharacter)
      .slice(0, 58);
  });
  return names.join(".");
}

/** Adds a leaf, or returns the conflict if it would be above or below another one. */
function addLeaf(root: Branch, path: string, leaves: Set<Branch>): string | undefined {
  let branch = root;
  for (const name of path.split(".")) {
    if (leaves.has(branch)) return `the queue above ${path} has jobs of its own`;
    branch = branch.getOrInsertComputed(name, (): Branch => new Map());
  }
  if (branch.size > 0) return `the queue ${path} has jobs, and queues below it`;
  leaves.add(branch);
  return undefined;
}

function queuesIn(branch: Branch): readonly QueueConfig[] {
  return [...branch]
    .sort(([a], [b]) => compare(a, b))
    .map(([name, children]) =>
      children.size === 0
        ? { name, applicationSortPolicy: "fifo" }
        : { name, parent: true, queues: queuesIn(children) },
    );
}
