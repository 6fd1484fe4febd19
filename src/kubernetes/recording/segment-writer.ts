// Writes one segment of a recording (`format.ts`), in two parts: its *start*, which has the
// snapshot, and the *calls* that follow.
//
// The scheduler must never wait for the disk. `add` therefore only keeps a line in memory, and
// `flush` appends a task to a chain of promises, which compresses and writes the lines in order.
// After any error, the writer sets `fault` and does nothing more. Its owner starts another segment
// then, or once this one `isFull`.
//
// In this file, a `length` counts characters before compression, and `bytes` count the size on
// disk.

import { randomBytes } from "node:crypto";
import { appendFile, constants, mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Millis } from "../../core/base/time.js";
import { segmentName, timeInName } from "./format.js";

/** Where a recording of the scheduler is written, and how large it may become. */
export interface RecordSettings {
  /** The folder of the recording. It is created if necessary. Several replicas may share it. */
  readonly directory: string;
  /**
   * The most bytes that the recording takes on disk. Its oldest files are deleted to stay within
   * it.
   */
  readonly maxBytes: number;
}

/** How many characters are compressed at once. Producing them must not hold up the scheduler. */
const chunkLength = 2 ** 19;
/** If more characters than this wait for the disk, the segment fails. */
const maxBacklog = 2 ** 26;
/**
 * A segment is full at this many characters of calls, unless its snapshot is very large. A reader
 * holds a whole segment in memory, and replays it up to the time of a query.
 */
const minCallsLength = 2 ** 25;
/** A full folder has about so many segments, so that deleting the oldest loses little. */
const segmentsPerFolder = 8;

/** One file of a recording. Its writes never throw. */
export class SegmentWriter {
  fault: string | undefined;
  private readonly name: string;
  /** The lines that were added since the last flush. */
  private readonly backlog: string[] = [];
  /** The length of all lines that are not written yet, including those of flushes in progress. */
  private backlogLength = 0;
  /** How much of each of the two parts has been written. */
  private readonly start = { length: 0, bytes: 0 };
  private readonly calls = { length: 0, bytes: 0 };
  /** The end of the chain of writes. It never rejects. */
  private writing: Promise<void>;
  /** The size of the other segments in the folder, as of the last `prune`. */
  private otherBytes = 0;

  /**
   * @param at  the time of its snapshot, which becomes part of its name
   * @param start  its first lines, which are produced while they are written
   * @param after  the last write of the previous segment, which this one waits for
   */
  constructor(
    private readonly settings: RecordSettings,
    at: Millis,
    start: Iterable<string>,
    after: Promise<void> | undefined,
  ) {
    // Several replicas may share the folder, so the name has a random part.
    this.name = segmentName(at, randomBytes(4).toString("hex"));
    this.writing = after ?? Promise.resolve();
    this.enqueue(async () => {
      await mkdir(settings.directory, { recursive: true, mode: 0o750 });
      await this.prune(0);
      await this.writeAll(start, this.start).catch(async (fault: unknown) => {
        // Half a snapshot is of no use, and may be what has filled the disk.
        await rm(this.path, { force: true });
        throw fault;
      });
    });
  }

  /**
   * Whether the next segment should begin, because the calls are too long for a reader, or too
   * large on disk.
   */
  get isFull(): boolean {
    const { start, calls, settings } = this;
    // Beside a large snapshot the calls get twice its size, so that snapshots take at most a third
    // of the space.
    const limit = Math.max(settings.maxBytes / segmentsPerFolder, 2 * start.bytes);
    return (
      calls.length + this.backlogLength > Math.max(minCallsLength, 2 * start.length) ||
      calls.bytes > Math.min(limit, (settings.maxBytes - start.bytes) / 2)
    );
  }

  add(line: string): void {
    if (this.fault !== undefined) return;
    this.backlog.push(line);
    this.backlogLength += line.length;
    if (this.backlogLength > maxBacklog) this.fault = "the disk is too slow";
  }

  /** Starts to write the added lines. Resolves once they are written, or the segment has failed. */
  flush(): Promise<void> {
    const lines = this.backlog.splice(0);
    if (lines.length > 0)
      this.enqueue(async () => {
        await this.writeAll(lines, this.calls);
        for (const { length } of lines) this.backlogLength -= length;
      });
    return this.writing;
  }

  private get path(): string {
    return join(this.settings.directory, this.name);
  }

  private enqueue(write: () => Promise<void>): void {
    this.writing = this.writing
      .then(() => (this.fault === undefined ? write() : undefined))
      .catch((fault: unknown) => {
        this.fault = fault instanceof Error ? fault.message : String(fault);
      });
  }

  private async writeAll(lines: Iterable<string>, part: typeof this.start): Promise<void> {
    let chunk = "";
    for (const line of lines) {
      chunk += line;
      if (chunk.length < chunkLength) continue;
      await this.write(chunk, part);
      chunk = "";
    }
    if (chunk !== "") await this.write(chunk, part);
  }

  private async write(text: string, part: typeof this.start): Promise<void> {
    const data = await promisify(gzip)(text, { level: 1 });
    const size = this.start.bytes + this.calls.bytes + data.length;
    const { maxBytes } = this.settings;
    if (size > maxBytes)
      throw new Error(`a segment needs more than the limit of ${maxBytes} bytes`);
    if (size + this.otherBytes > maxBytes) await this.prune(size);
    // Only the first write may create the file. If it has been moved away since, a new one would
    // lack the snapshot, and be unreadable.
    const flag = this.start.bytes === 0 ? "a" : constants.O_WRONLY | constants.O_APPEND;
    await appendFile(this.path, data, { mode: 0o640, flag });
    part.length += text.length;
    part.bytes += data.length;
  }

  /**
   * Deletes the oldest segments until the rest fit beside `ownBytes` of this one. Other files are
   * left alone.
   */
  private async prune(ownBytes: number): Promise<void> {
    const { directory, maxBytes } = this.settings;
    const names = (await readdir(directory)).filter(
      (name) => name !== this.name && timeInName(name) !== undefined,
    );
    let kept = 0;
    let isOver = false;
    for (const name of names.sort().reverse()) {
      const path = join(directory, name);
      // Another replica may just have deleted the file.
      const { size } = await stat(path).catch(() => ({ size: 0 }));
      isOver ||= ownBytes + kept + size > maxBytes;
      if (isOver) await rm(path, { force: true });
      else kept += size;
    }
    this.otherBytes = kept;
  }
}
