import { StoreFault } from "../host/store-fault.js";

/** Explanations by the prefix of an error code; the first match counts. */
const explanations: readonly (readonly [code: string, render: (path: string) => string])[] = [
  ["SQLITE_NOTADB", (path) => `${path} is not a ganger store`],
  ["SQLITE_CORRUPT", (path) => `${path} is damaged`],
  ["SQLITE_CANTOPEN", (path) => `cannot open ${path}: it is missing, or access is not allowed`],
  [
    "SQLITE_READONLY_DIRECTORY",
    (path) => `cannot open ${path}: reading a store needs write access to its folder; copy it`,
  ],
  ["SQLITE_READONLY", (path) => `cannot open ${path}: writing to it is not allowed`],
];

/** The code of an error of SQLite or the file system; empty for other errors. */
export function errorCode(error: unknown): string {
  return typeof error === "object" && error !== null && "code" in error ? String(error.code) : "";
}

/** Turns an error of SQLite, the file system or `JSON.parse` into a `StoreFault`. */
export function toStoreFault(path: string, cause: unknown): unknown {
  if (cause instanceof SyntaxError) return new StoreFault(`${path} is damaged`, { cause });
  const code = errorCode(cause);
  if (code === "") return cause;
  const [, render] = explanations.find(([prefix]) => code.startsWith(prefix)) ?? [];
  const detail = cause instanceof Error ? cause.message : code;
  return new StoreFault(render?.(path) ?? `cannot use ${path}: ${detail}`, { cause });
}

/** Runs an operation on a store, and reports its failure as a `StoreFault`. */
export function withStoreFaults<Result>(path: string, operation: () => Result): Result {
  try {
    return operation();
  } catch (error) {
    throw toStoreFault(path, error);
  }
}
