import { isUtf8 } from "node:buffer";
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import {
  encodingOf,
  type FileRead,
  mebibyte,
  sizeLimits,
  type TextOptions,
  tooLarge,
} from "./file-text.js";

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
  ["ERR_ENCODING_INVALID_ENCODED_DATA", "it is not UTF-8 text"],
  ["Z_BUF_ERROR", "the gzip data is truncated"],
  ["Z_DATA_ERROR", "the gzip data is damaged"],
]);

/** Reads a whole file, gzipped or not, as UTF-8, or as UTF-16 if it has that byte order mark. */
export function readText(path: string | URL, options: TextOptions = {}): FileRead {
  const { limit = sizeLimits.document, mayBeLatin1 } = options;
  try {
    const bytes = Buffer.concat([...readChunks(path, limit)]);
    const encoding = encodingOf(bytes);
    if (encoding === "utf-8" && mayBeLatin1 !== undefined && !isUtf8(bytes)) {
      const text = bytes.toString("latin1");
      if (!text.includes("\0") && mayBeLatin1(text)) return { ok: true, text };
    }
    return { ok: true, text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
  } catch (error) {
    return { ok: false, message: `cannot read ${String(path)}: ${reasonOf(error)}` };
  }
}

/** The text of a file in pieces of about 1 MiB. Throws errors that `reasonOf` describes. */
export function* streamText(path: string): Generator<string, void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for (const chunk of readChunks(path, sizeLimits.stream)) {
    decoder ??= new TextDecoder(encodingOf(chunk), { fatal: true });
    yield decoder.decode(chunk, { stream: true });
  }
  yield decoder?.decode() ?? "";
}

/** The decompressed bytes of a file. It is opened only once, because it may be a pipe. */
function* readChunks(path: string | URL, limit: number): Generator<Buffer> {
  const compressed: Buffer[] = [];
  let isGzip: boolean | undefined;
  for (const chunk of readRaw(path, limit)) {
    isGzip ??= chunk[0] === 0x1f && chunk[1] === 0x8b;
    if (isGzip) compressed.push(chunk);
    else yield chunk;
  }
  if (!isGzip) return;
  const bytes = gunzip(Buffer.concat(compressed), Math.min(limit, sizeLimits.log));
  for (let at = 0; at < bytes.length; at += mebibyte) yield bytes.subarray(at, at + mebibyte);
}

function* readRaw(path: string | URL, limit: number): Generator<Buffer> {
  const descriptor = openSync(path, "r");
  try {
    if (fstatSync(descriptor).size > limit) throw new Error(tooLarge(limit));
    const buffer = Buffer.allocUnsafe(mebibyte);
    let size = 0;
    for (let read = readSync(descriptor, buffer); read > 0; read = readSync(descriptor, buffer)) {
      size += read;
      if (size > limit) throw new Error(tooLarge(limit));
      yield Buffer.from(buffer.subarray(0, read));
    }
  } finally {
    closeSync(descriptor);
  }
}

function gunzip(bytes: Buffer, limit: number): Buffer {
  // The last four bytes state the size. One output buffer of that size halves the peak memory.
  const stated = bytes.length < 4 ? 0 : bytes.readUInt32LE(bytes.length - 4);
  const chunkSize = Math.max(mebibyte, Math.min(stated, limit) + 1);
  try {
    return gunzipSync(bytes, { maxOutputLength: limit, chunkSize });
  } catch (error) {
    throw error instanceof RangeError ? new Error(`${tooLarge(limit)} for gzipped data`) : error;
  }
}

const databaseMark = "SQLite format 3\0";

/** True for a SQLite file. Closing it drops any POSIX locks that this process holds on it. */
export function isDatabase(path: string | URL): boolean {
  try {
    const descriptor = openSync(path, "r");
    try {
      const start = Buffer.alloc(databaseMark.length);
      readSync(descriptor, start);
      return start.toString("latin1") === databaseMark;
    } finally {
      closeSync(descriptor);
    }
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
