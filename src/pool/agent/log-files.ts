import { appendFileSync, existsSync, mkdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { open, readdir, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Millis } from "../../core/base/time.js";
import { checkOption, decodeDuration } from "../../host/option-checks.js";
import { renderError } from "../../host/render-error.js";
import { parseAmount } from "../amounts.js";
import type { LogPage, LogWriter } from "./attempt.js";

const pageBytes = 1 << 19;
const cleanupMs = 60 * 60_000;
const folderPattern = /^[\w.-]+(\.\d+){4}\.logs$/;

/**
 * The output of the attempts on one machine. Each has a folder `KEY.logs`, whose files are named
 * by their offset in the output. The first file takes half of the size limit and stays. The others take a
 * quarter each, and only the last two stay, so a long log loses its middle.
 */
export class LogFiles {
  private readonly quarterBytes: number;
  private readonly keepMs: Millis;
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

  /** The next part of a log; undefined if there is no such log. */
  async read(key: string, offset: number): Promise<LogPage | undefined> {
    const folder = this.folderOf(key);
    const names = (await readdir(folder).catch(() => [])).filter((name) => /^\d+\.log$/.test(name));
    if (names.length === 0) return undefined;
    const starts = names.sort().map((name) => Number.parseInt(name, 10));
    for (const start of starts) {
      if (start > offset) {
        const text = `\n[${start - offset} bytes omitted]\n`;
        return { text, next: start, hasMore: true, isGap: true };
      }
      // The writer may just have deleted it.
      const file = await open(fileAt(folder, start)).catch(() => undefined);
      const read = await file
        ?.read(Buffer.allocUnsafe(pageBytes + 1), 0, pageBytes + 1, offset - start)
        .finally(() => file.close());
      if (!read?.bytesRead) continue;
      const page = wholeCharacters(read.buffer.subarray(0, read.bytesRead), pageBytes);
      const hasMore = read.bytesRead > pageBytes || start !== starts.at(-1);
      return { text: page.toString(), next: offset + page.length, hasMore };
    }
    return { text: "", next: offset };
  }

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
      // An agent that was killed could not mark the end on the folder.
      const paths = [folder, ...(await readdir(folder)).map((file) => join(folder, file))];
      const ages = await Promise.all(
        paths.map(async (path) => Date.now() - (await stat(path)).mtimeMs),
      );
      if (Math.min(...ages) > this.keepMs) await rm(folder, { recursive: true });
    }
  }
}

/**
 * Writes one log. After a failed write or a deletion, it goes on in a new file at the true offset,
 * so that the reader sees the gap.
 */
class FileWriter implements LogWriter {
  /** The files of the first half and of the last two quarters: one each, unless there are gaps. */
  private readonly parts: string[][] = [[]];
  /** Undefined if the next write needs a new one. */
  private file: string | undefined;
  /** Of all output, including what was lost. */
  private length = 0;
  /** The bytes that the last part still takes. */
  private bytesLeft: number;
  private hasWarned = false;

  constructor(
    private readonly folder: string,
    private readonly quarterBytes: number,
    private readonly warn: (error: unknown) => void,
  ) {
    this.bytesLeft = 2 * quarterBytes;
    // A pool whose store was deleted repeats its keys.
    this.tryStep(() => rmSync(folder, { recursive: true, force: true }));
    // An empty file tells a silent attempt from a missing log.
    this.tryStep(() => this.write(Buffer.alloc(0)));
  }

  append(text: string): void {
    for (let rest: Buffer = Buffer.from(text); rest.length > 0;) {
      const bytes = wholeCharacters(rest, this.bytesLeft);
      this.tryStep(() => (bytes.length === 0 ? this.rotate() : this.write(bytes)));
      this.length += bytes.length;
      rest = rest.subarray(bytes.length);
    }
  }

  end(): void {
    // This marks a gap at the very end.
    this.tryStep(() => this.write(Buffer.alloc(0)));
    this.tryStep(() => utimesSync(this.folder, new Date(), new Date()));
  }

  private write(bytes: Buffer): void {
    if (this.file !== undefined && existsSync(this.file)) appendFileSync(this.file, bytes);
    else this.startFile(bytes);
    this.bytesLeft -= bytes.length;
  }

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

function fileAt(folder: string, offset: number): string {
  return join(folder, `${String(offset).padStart(15, "0")}.log`);
}

/** The longest start of UTF-8 text within a size. */
function wholeCharacters(bytes: Buffer, maxBytes: number): Buffer {
  let end = maxBytes;
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return bytes.subarray(0, end);
}
