import type { Position } from "./issue.js";

/**
 * A parsed document before schema validation, from YAML text or an object. Aliases share nodes, so
 * nodes do not store their path.
 */
export type Tree = MapTree | ListTree | ScalarTree;

interface Part {
  /** Null if the source was an object. */
  readonly at: Position | null;
  /** The number of nodes in this subtree, with aliases expanded. */
  readonly size: number;
  /** The number of levels in this subtree. */
  readonly height: number;
}

/** Fields in file order; keys are unique. */
export interface MapTree extends Part {
  readonly kind: "map";
  readonly fields: readonly Field[];
}

/** A key and its value. */
export interface Field {
  readonly key: string;
  readonly at: Position | null;
  readonly value: Tree;
}

interface ListTree extends Part {
  readonly kind: "list";
  readonly items: readonly Tree[];
}

/** An unconverted scalar. A quoted one is never null, a number, `true` or `false`. */
export interface ScalarTree extends Part {
  readonly kind: "scalar";
  readonly text: string;
  readonly quoted: boolean;
}

/** The maximum depth of a tree. */
export const deepest = 256;

/** The maximum number of nodes, with aliases expanded. */
export const largest = 1_000_000;

/** A scalar. */
export function scalarTree(text: string, quoted: boolean, at: Position | null): ScalarTree {
  return { kind: "scalar", text, quoted, at, size: 1, height: 1 };
}

/** A list. */
export function listTree(items: readonly Tree[], at: Position | null): ListTree {
  return { kind: "list", items, at, ...measure(items) };
}

/** A mapping. */
export function mapTree(fields: readonly Field[], at: Position | null): MapTree {
  return { kind: "map", fields, at, ...measure(fields.map((field) => field.value)) };
}

/** True for a plain null; an empty plain scalar is one. */
export function isNull(tree: Tree): boolean {
  return tree.kind === "scalar" && !tree.quoted && /^(?:~|null|Null|NULL)?$/.test(tree.text);
}

/** Describes the size limit that a tree exceeds; null if it is within all. */
export function excessOf(tree: Tree): string | null {
  if (tree.height > deepest) return `nested deeper than ${deepest} levels`;
  return tree.size > largest ? `more than ${largest} values after expanding aliases` : null;
}

function measure(parts: readonly Tree[]): { size: number; height: number } {
  let size = 1;
  let height = 1;
  for (const part of parts) {
    size += part.size;
    height = Math.max(height, part.height + 1);
  }
  return { size, height };
}
