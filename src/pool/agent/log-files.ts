// This file stores the output of the jobs on one machine, within a size limit per attempt.
//
// Each attempt has a folder `KEY.logs`. Its files are named by the offset of their first byte in
// the whole output, so a reader can tell where bytes are missing. The first file takes half of the
// limit and stays. Later files take a quarter each, and only the last two stay, so a long log loses
// its middle. For example, with a limit of 64 MiB, 100 MiB of output leave the ranges 0 to 32, 80
// to 96 and 96 to 100 MiB. The reader gets a note that the 48 MiB between are omitted.

import { appendFileSync, existsSync, mkdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { open, readdir, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Millis } from "../../core/base/time.js";
import { checkOption, decodeDuration } from "../../host/option-checks.js";
import { renderError } from "../../host/render-error.js";
import { parseAmount } from "../amounts.js";
import type { LogPage, LogWriter } from "./attempt.js";

/** The most that one `read` returns: 512 KiB. */
const pageBytes = 1 << 19;
/** Old logs are searched for at most this often, unless logs are kept for less. */
const cleanupMs = 60 * 60_000;
/** The name of a log's folder: a member's key, which is a job id and four numbers, and `.logs`. */
const folderPattern = /^[\w.-]+(\.\d+){4}\.logs$/;

/** The logs of all attempts on one machine, below one folder. */
export class LogFiles {
  private readonly quarterBytes: number;
  private readonly keepMs: Millis;
  /** The folders of the running attempts, which are never deleted. */
  private readonly writing = new Set<string>();
  private cleanedAt = -Infinity;

  constructor(
    private readonly folder: string,
    {
      maxLogSize = "64Mi",
      keepLogs = "30d",
    }: { maxLogSize?: string | number; keepLogs?: string | Millis },
    private readonly warn: (message: string) => void,
  ) {
    const maxBytes = parseAmount("memory", String(maxLogSize));
    checkOption(maxBytes >= 1024, "maxLogSize", 'a size of at least "1Ki"', maxLogSize);
    this.quarterBytes = Math.floor(maxBytes / 4);
    this.keepMs = decodeDuration("keepLogs", keepLogs);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
  }

  /** Starts the log of an attempt. A full disk loses output, and does not stop the member. */
  create(key: string): LogWriter {
    const folder = this.folderOf(key);
    const warn = (error: unknown): void =>
      this.warn(`the log file of ${key} is incomplete: ${renderError(error)}`);
    const writer = new FileWriter(folder, this.quarterBytes, warn);
    this.writing.add(folder);
    this.cleanUp().catch((error) => this.warn(`cannot delete old logs: ${renderError(error)}`));
    return {
      append: (text) => writer.append(text),
      end: () => {
        writer.end();
        this.writing.delete(folder);
      },
    };
  }

  /**
   * Reads one page of a log, from a byte offset in the whole output. Returns a note if the bytes
   * there are lost, empty text at the end of the log, and undefined if there is no such log.
   */
  async read(key: string, offset: number): Promise<LogPage | undefined> {
    const folder = this.folderOf(key);
    const names = (await readdir(folder).catch(() => [])).filter((name) => /^\d+\.log$/.test(name));
    if (names.length === 0) return undefined;
    const starts = names.sort().map((name) => Number.parseInt(name, 10));
    for (const start of starts) {
      // No earlier file has the offset, so the bytes up to this file are lost.
      if (start > offset) {
        const text = `\n[${start - offset} bytes omitted]\n`;
        return { text, next: start, hasMore: true, isGap: true };
      }
      // The writer may just have deleted the file.
      const file = await open(fileAt(folder, start)).catch(() => undefined);
      // One byte more than a page shows whether more follows, and whether the page ends within a
      // character.
      const read = await file
        ?.read(Buffer.allocUnsafe(pageBytes + 1), 0, pageBytes + 1, offset - start)
        .finally(() => file.close());
      // The file is gone, or ends before the offset.
      if (!read?.bytesRead) continue;
      const page = wholeCharacters(read.buffer.subarray(0, read.bytesRead), pageBytes);
      const hasMore = read.bytesRead > pageBytes || start !== starts.at(-1);
      return { text: page.toString(), next: offset + page.length, hasMore };
    }
    return { text: "", next: offset };
  }

  /**
   * The folder of a log. The key comes from a request, so it is checked before it enters a path.
   */
  private folderOf(key: string): string {
    checkOption(folderPattern.test(`${key}.logs`), "key", "that of a member", key);
    return join(this.folder, `${key}.logs`);
  }

  private async cleanUp(): Promise<void> {
    if (performance.now() - this.cleanedAt < Math.min(cleanupMs, this.keepMs)) return;
    this.cleanedAt = performance.now();
    for (const name of await readdir(this.folder)) {
      const folder = join(this.folder, name);
      if (!folderPattern.test(name) || this.writing.has(folder)) continue;
      await this.deleteIfOld(folder).catch((error: NodeJS.ErrnoException) => {
        // A new attempt with the same key, or another clean-up, has deleted a file meanwhile.
        if (error.code !== "ENOENT") throw error;
      });
    }
  }

  private async deleteIfOld(folder: string): Promise<void> {
    // The folder's time marks the end of the attempt. A process that was killed could not set it,
    // so the times of the files count too.
    const paths = [folder, ...(await readdir(folder)).map((file) => join(folder, file))];
    const ages = await Promise.all(
      paths.map(async (path) => Date.now() - (await stat(path)).mtimeMs),
    );
    if (Math.min(...ages) > this.keepMs) await rm(folder, { recursive: true });
  }
}

/**
 * Writes one log. After a failed write or a deletion, it goes on in a new file at the true offset,
 * so that the reader sees the gap.
 */
class FileWriter implements LogWriter {
  /**
   * The paths of the files in each part of the log that is kept: the first half, and the last two
   * quarters. A part has one file, unless there are gaps.
   */
  private readonly parts: string[][] = [[]];
  /** The file to append to; undefined if the next write needs a new one. */
  private file: string | undefined;
  /** The bytes of all output so far, including what was lost. */
  private length = 0;
  /** How many more bytes the last part takes. */
  private bytesLeft: number;
  private hasWarned = false;

  constructor(
    private readonly folder: string,
    private readonly quarterBytes: number,
    private readonly warn: (error: unknown) => void,
  ) {
    this.bytesLeft = 2 * quarterBytes;
    // A pool whose store was deleted repeats its keys, so an older log may exist.
    this.tryStep(() => rmSync(folder, { recursive: true, force: true }));
    // An empty file tells a silent attempt from a missing log.
    this.tryStep(() => this.write(Buffer.alloc(0)));
  }

  append(text: string): void {
    for (let rest: Buffer = Buffer.from(text); rest.length > 0;) {
      const bytes = wholeCharacters(rest, this.bytesLeft);
      // If not even one character fits, the part is full.
      this.tryStep(() => (bytes.length === 0 ? this.rotate() : this.write(bytes)));
      this.length += bytes.length;
      rest = rest.subarray(bytes.length);
    }
  }

  /** Marks the end of the log, from which its retention counts. */
  end(): void {
    // If the last write has failed, this creates an empty file that shows the gap at the very end.
    this.tryStep(() => this.write(Buffer.alloc(0)));
    this.tryStep(() => utimesSync(this.folder, new Date(), new Date()));
  }

  private write(bytes: Buffer): void {
    if (this.file !== undefined && existsSync(this.file)) appendFileSync(this.file, bytes);
    else this.startFile(bytes);
    this.bytesLeft -= bytes.length;
  }

  /**
   * Begins a file at the current offset. It creates the folders too, which may have been deleted.
   */
  private startFile(bytes: Buffer): void {
    this.file = fileAt(this.folder, this.length);
    mkdirSync(dirname(this.folder), { recursive: true, mode: 0o700 });
    mkdirSync(this.folder, { recursive: true });
    try {
      writeFileSync(this.file, bytes);
    } catch (error) {
      // A full disk would collect an empty file for each line.
      rmSync(this.file, { force: true });
      throw error;
    }
    this.parts.at(-1)?.push(this.file);
  }

  private rotate(): void {
    this.file = undefined;
    this.bytesLeft = this.quarterBytes;
    this.parts.push([]);
    for (const file of this.parts.splice(1, this.parts.length - 3).flat())
      rmSync(file, { force: true });
  }

  private tryStep(step: () => void): void {
    try {
      step();
    } catch (error) {
      if (!this.hasWarned) this.warn(error);
      this.file = undefined;
      this.hasWarned = true;
    }
  }
}

/** The path of the file that starts at an offset. The padding makes the names sort by offset. */
function fileAt(folder: string, offset: number): string {
  return join(folder, `${String(offset).padStart(15, "0")}.log`);
}

/** The longest prefix of UTF-8 text that has at most `maxBytes`, and splits no character. */
function wholeCharacters(bytes: Buffer, maxBytes: number): Buffer {
  let end = maxBytes;
  // A byte of the form 10xxxxxx continues a character, so the cut must not come before it.
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return bytes.subarray(0, end);
}
