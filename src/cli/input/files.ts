import { closeSync, openSync, readSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { fileURLToPath } from "node:url";

const reasons: ReadonlyMap<string, string> = new Map([
  ["ENOENT", "there is no such file"],
  ["EISDIR", "it is a directory"],
  ["ENOTDIR", "a part of the path is not a directory"],
  ["EACCES", "permission denied"],
  ["EPERM", "permission denied"],
  ["EROFS", "the file system is read-only"],
  ["ENOSPC", "no space is left"],
  ["ENAMETOOLONG", "the name is too long"],
  ["ELOOP", "its symbolic links form a loop"],
  ["ERR_FS_FILE_TOO_LARGE", "it is too large"],
  ["ERR_STRING_TOO_LONG", "it is too large"],
  ["Z_BUF_ERROR", "the gzip data is truncated"],
  ["Z_DATA_ERROR", "the gzip data is damaged"],
]);

/** Reads up to `length` bytes. */
export function readStart(path: string | URL, length: number): Buffer {
  const descriptor = openSync(path, "r");
  try {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(descriptor, bytes));
  } finally {
    closeSync(descriptor);
  }
}

const databaseMark = "SQLite format 3\0";

/** True for a SQLite file. Closing it drops any POSIX locks that this process holds on it. */
export function isDatabase(path: string | URL): boolean {
  try {
    return readStart(path, databaseMark.length).toString("latin1") === databaseMark;
  } catch (error) {
    if (isSystemError(error)) return false;
    throw error;
  }
}

/** True if two paths resolve to the same file, which need not exist yet. */
export function isSameFile(a: string | URL, b: string | URL): boolean {
  const first = identityOf(a);
  return first !== undefined && first === identityOf(b);
}

/** The inode of an existing file; otherwise the folder's inode and the name. */
function identityOf(path: string | URL): string | undefined {
  const file = statSync(path, { bigint: true, throwIfNoEntry: false });
  if (file !== undefined) return file.isFile() ? `${file.dev} ${file.ino}` : undefined;
  const name = path instanceof URL ? fileURLToPath(path) : path;
  const folder = statSync(dirname(name), { bigint: true, throwIfNoEntry: false });
  return folder && `${folder.dev} ${folder.ino} ${basename(name)}`;
}

/** A readable description of a file error. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const code = "code" in error ? String(error.code) : "";
  return reasons.get(code) ?? error.message;
}

/** True for an error from a system call. */
export function isSystemError(error: unknown): boolean {
  return error instanceof Error && "syscall" in error;
}
