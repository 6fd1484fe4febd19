import { InputError } from "../input-error.js";
import type { ConfEntry } from "./conf-entries.js";
import { expandHostlist } from "./hostlist.js";

/** The topology of a Slurm cluster as node attributes. */
interface SlurmTopology {
  /** Widest first. */
  readonly levels: readonly string[];
  attributesOf(node: string): Record<string, string>;
}

const maxLevels = 8;

/**
 * Reads the entries of a topology.conf. Blocks become the level `block`. Leaf switches become
 * `switch`, their parents `switch-2`, and so on. Of several parents, the first counts.
 */
export function readTopology(entries: readonly ConfEntry[]): SlurmTopology {
  const level = entries.some(({ kind }) => kind === "blockname") ? "block" : "switch";
  const leafOf = new Map<string, string>();
  const parentOf = new Map<string, string>();
  for (const { kind, name, values, where } of entries) {
    if (kind !== `${level}name`) continue;
    for (const [key, owners] of [
      ["nodes", leafOf],
      ["switches", parentOf],
    ] as const) {
      for (const child of expandHostlist(values.get(key) ?? "", where)) {
        if (!owners.has(child)) owners.set(child, name);
      }
    }
  }
  const pathOf = (node: string): string[] => {
    const path: string[] = [];
    for (let at = leafOf.get(node); at !== undefined; at = parentOf.get(at)) {
      if (path.push(at) <= maxLevels) continue;
      throw new InputError(`the switches form a cycle or more than ${maxLevels} levels`);
    }
    return path;
  };
  const depth = [...leafOf.keys()].reduce((most, node) => Math.max(most, pathOf(node).length), 0);
  const keys = Array.from({ length: depth }, (_, at) => (at === 0 ? level : `${level}-${at + 1}`));
  return {
    levels: [...keys].reverse(),
    attributesOf: (node) => {
      const path = pathOf(node);
      const top = path.at(-1);
      // In a shallow branch, the top switch stands in for the missing levels.
      return top === undefined
        ? {}
        : Object.fromEntries(keys.map((key, at) => [key, path[at] ?? top]));
    },
  };
}
