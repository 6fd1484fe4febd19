import { recoveryName } from "./names.js";
import type { Queue, QueueSettings } from "./queue.js";

/** The path of the top queue. */
export const rootPath = "root";

/** The path of the recovery queue, which takes running work that no placement rule accepts. */
export const recoveryPath = childPath(rootPath, recoveryName);

/** The path of a child. */
export function childPath(parent: string, name: string): string {
  return `${parent}.${name}`;
}

/** The path of the queue above; undefined for root. */
export function parentPath(path: string): string | undefined {
  const dot = path.lastIndexOf(".");
  return dot < 0 ? undefined : path.slice(0, dot);
}

/** The last part of a path. */
export function nameIn(path: string): string {
  return path.slice(path.lastIndexOf(".") + 1);
}

/** True for a queue's own path and for those further down. */
export function isBelow(path: string, above: string): boolean {
  return path === above || path.startsWith(`${above}.`);
}

/** The paths from a queue up to root, itself first. */
export function pathToRoot(path: string): string[] {
  const paths: string[] = [];
  for (let at: string | undefined = path; at !== undefined; at = parentPath(at)) paths.push(at);
  return paths;
}

/** The settings of the existing queues on a path, the lowest first. */
export function lineageOf(
  { queues }: { readonly queues: { get(path: string): Pick<Queue, "settings"> | undefined } },
  path: string,
): readonly QueueSettings[] {
  const lineage: QueueSettings[] = [];
  for (const name of path.split(".")) {
    const queue = queues.get(lineage[0] ? childPath(lineage[0].path, name) : name);
    if (queue === undefined) break;
    lineage.unshift(queue.settings);
  }
  return lineage;
}
