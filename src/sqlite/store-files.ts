import { existsSync, realpathSync } from "node:fs";

/** The suffixes of the files that SQLite and the lock create next to a store. */
const suffixes = ["-wal", "-shm", "-journal", "-lock", "-lock-journal", "-owner"] as const;

/** The path of a file next to a store. Like SQLite, it follows symbolic links to the store. */
export function sidecarOf(path: string, suffix: (typeof suffixes)[number]): string {
  return `${resolveLinks(path)}${suffix}`;
}

/** The store itself, followed by all files that may exist next to it. */
export function filesOf(path: string): readonly string[] {
  return [resolveLinks(path), ...suffixes.map((suffix) => sidecarOf(path, suffix))];
}

function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}
