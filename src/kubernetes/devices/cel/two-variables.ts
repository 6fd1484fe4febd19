// The CEL library lacks the comprehensions with two variables, such as `map.all(key, value, test)`.
// Each is expanded to one with a single variable, over the keys of a map or the indices of a list.

import type { CelFunc, CelInput, CelValue } from "@bufbuild/cel";
import type { Cel } from "./load-cel.js";

/** The functions that an expansion calls. */
export const helpers = { keys: "__keys", merge: "__merge" } as const;

/** The names of the two variables, and the identifiers that stand for the other operands. */
export interface Operands {
  readonly range: string;
  readonly key: string;
  readonly value: string;
  /** The test or the result, which a filter may precede. */
  readonly rest: readonly string[];
}

/** The equivalent of a macro call; undefined if there is no such macro. */
export function expandMacro(
  name: string,
  { range, key, value, rest }: Operands,
): string | undefined {
  const bound = (body: string): string => `cel.bind(${value}, __range[${key}], ${body})`;
  const loop = (macro: string, parts: readonly string[]): string =>
    `cel.bind(__range, ${range}, ${helpers.keys}(__range).${macro}(${key}, ${parts.map(bound)}))`;
  if (rest.length === 1 && (name === "all" || name === "exists")) return loop(name, rest);
  if (rest.length === 1 && /^exists(One|_one)$/.test(name)) return loop("exists_one", rest);
  if (rest.length !== 1 && rest.length !== 2) return undefined;
  if (name === "transformList") return loop("map", rest);
  if (name === "transformMapEntry") return `${helpers.merge}(${loop("map", rest)})`;
  if (name !== "transformMap") return undefined;
  return `${helpers.merge}(${loop("map", [...rest.slice(0, -1), `{${key}: ${rest.at(-1)}}`])})`;
}

/** Implements `helpers`. */
export function comprehensionFunctions(cel: Cel): CelFunc[] {
  const { DYN } = cel.CelScalar;
  const keysOf = (range: CelValue): CelInput => {
    if (cel.isCelMap(range)) return [...range.keys()];
    if (cel.isCelList(range)) return Array.from({ length: range.size }, (_, i) => BigInt(i));
    throw new Error("expected a list or a map");
  };
  const merge = (maps: Iterable<CelValue>): CelInput => {
    const entries = [...maps].flatMap((map) => {
      if (!cel.isCelMap(map)) throw new Error("expected a map");
      return [...map.entries()];
    });
    const merged = new Map(entries);
    if (merged.size < entries.length) throw new Error("a key occurs twice");
    return merged;
  };
  return [
    cel.celFunc(helpers.keys, [DYN], DYN, keysOf),
    cel.celFunc(helpers.merge, [cel.listType(DYN)], DYN, merge),
  ];
}
