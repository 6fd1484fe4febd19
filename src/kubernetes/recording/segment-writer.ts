import { randomBytes } from "node:crypto";
import { appendFile, constants, mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Millis } from "../../core/base/time.js";
import { segmentName, timeInName } from "./format.js";

/** Where a recording is written. */
export interface RecordSettings {
  /** It is created if necessary. Several replicas may share it. */
  readonly directory: string;
  /** The oldest segments are deleted to stay within this size. */
  readonly maxBytes: number;
}

/** How much text is compressed at once. Producing it must not hold up the scheduler. */
const chunkLength = 2 ** 19;
/** A disk that falls further behind than this ends the segment. */
const maxBacklog = 2 ** 26;
/** A reader holds a whole segment in memory, and replays it up to the time of a query. */
const minCallsLength = 2 ** 25;
const segmentsPerFolder = 8;

/** One file of a recording. Writes never throw and never wait; the first failure ends it. */
export class SegmentWriter {
  /** Why nothing more is written. */
  fault: string | undefined;
  private readonly name: string;
  private readonly backlog: string[] = [];
  private backlogLength = 0;
  /** The uncompressed lengths of the two parts, and the compressed sizes. */
  private readonly start = { length: 0, bytes: 0 };
  private readonly calls = { length: 0, bytes: 0 };
  private writing: Promise<void>;
  /** The size of the other segments. */
  private otherBytes = 0;

  /** @param start  its first lines, which are produced while they are written */
  constructor(
    private readonly settings: RecordSettings,
    at: Millis,
    start: Iterable<string>,
    after: Promise<void> | undefined,
  ) {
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

  /** Whether the next segment should begin. Snapshots take at most a third of the space. */
  get isFull(): boolean {
    const { start, calls, settings } = this;
    const limit = Math.max(settings.maxBytes / segmentsPerFolder, 2 * start.bytes);
    return (
      calls.length + this.backlogLength > Math.max(minCallsLength, 2 * start.length) ||
      calls.bytes > Math.min(limit, (settings.maxBytes - start.bytes) / 2)
    );
  }

  /** Appends a line with the next flush. */
  add(line: string): void {
    if (this.fault !== undefined) return;
    this.backlog.push(line);
    this.backlogLength += line.length;
    if (this.backlogLength > maxBacklog) this.fault = "the disk is too slow";
  }

  /** Resolves once the lines so far are written, or the segment has failed. */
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
    // If the file has been moved away, a new one without a snapshot would be unreadable.
    const flag = this.start.bytes === 0 ? "a" : constants.O_WRONLY | constants.O_APPEND;
    await appendFile(this.path, data, { mode: 0o640, flag });
    part.length += text.length;
    part.bytes += data.length;
  }

  /** Deletes the oldest segments until this one fits. Other files are left alone. */
  private async prune(ownBytes: number): Promise<void> {
    const { directory, maxBytes } = this.settings;
    const names = (await readdir(directory)).filter(
      (name) => name !== this.name && timeInName(name) !== undefined,
    );
    let kept = 0;
    let isOver = false;
    for (const name of names.sort().reverse()) {
      const path = join(directory, name);
      const { size } = await stat(path).catch(() => ({ size: 0 }));
      isOver ||= ownBytes + kept + size > maxBytes;
      if (isOver) await rm(path, { force: true });
      else kept += size;
    }
    this.otherBytes = kept;
  }
}
