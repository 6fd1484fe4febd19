import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { constants, gunzipSync } from "node:zlib";
import type { Millis } from "../../core/base/time.js";
import type { SchedulerState } from "../../core/model/state.js";
import { isPlainObject } from "../../protocol/plain-object.js";
import { MalformedCall, type RecordedCall } from "../../protocol/replay/replayer.js";
import { restore } from "../../protocol/restore.js";
import { type CallEntry, type Notes, snapshotEnd, timeInName } from "./format.js";
import { RecordedCluster } from "./recorded-cluster.js";

/** A segment that has been opened. */
export interface RecordedSegment {
  readonly state: SchedulerState;
  /** It follows `calls` as they are iterated. */
  readonly cluster: RecordedCluster;
  readonly calls: Iterable<RecordedCall>;
}

/** The segments of a recording, oldest first. */
export function listSegments(directory: string): readonly { path: string; at: Millis }[] {
  return readdirSync(directory)
    .sort()
    .flatMap((name) => {
      const at = timeInName(name);
      return at === undefined ? [] : { path: join(directory, name), at };
    });
}

/**
 * Opens a segment. An incomplete last write is left out. Throws `MalformedCall`.
 *
 * @param until  the time of the last call to read
 * @returns undefined if its snapshot was never completed
 */
export function readSegment(path: string, until: Millis): RecordedSegment | undefined {
  const data = decompress(path);
  const end = data.indexOf(`\n${snapshotEnd}\n`);
  if (end < 0) return undefined;
  const [header = "", ...start] = linesOf(data.subarray(0, end + 1));
  if (!header.startsWith('{"recording":1,'))
    throw new MalformedCall(`${path} has a format that this version cannot read`);
  const isNotes = (line: string): boolean => line.startsWith('{"at":');
  const restored = restore(start.filter((line) => !isNotes(line)).map((line) => `${line}\n`));
  if (!restored.ok) throw new MalformedCall(`${path}: ${restored.issues[0]?.message}`);
  const cluster = new RecordedCluster();
  cluster.applyState(restored.state);
  for (const line of start.filter(isNotes)) cluster.applyNotes(parseEntry(path, line));
  function* calls(): Generator<RecordedCall> {
    for (const line of linesOf(data.subarray(end + snapshotEnd.length + 2))) {
      const entry = parseEntry(path, line);
      cluster.recordedUntil = Math.max(cluster.recordedUntil, entry.at);
      if (entry.at > until) return;
      if (!("requests" in entry)) cluster.applyNotes(entry);
      else {
        cluster.applyRequests(entry.requests);
        yield entry;
      }
    }
  }
  return { state: restored.state, cluster, calls: calls() };
}

function decompress(path: string): Buffer {
  try {
    // With `Z_SYNC_FLUSH`, a file that ends in the middle of a write is no error.
    return gunzipSync(readFileSync(path), { finishFlush: constants.Z_SYNC_FLUSH });
  } catch (fault) {
    // The scheduler may just have deleted its oldest segment.
    if (fault instanceof Error && "code" in fault && fault.code === "ENOENT") return Buffer.of();
    const reason = fault instanceof Error ? fault.message : fault;
    throw new MalformedCall(`${path} cannot be read (${reason}); move it away to read the rest`);
  }
}

/** Yields the complete lines, which end in a line feed. */
function* linesOf(data: Buffer): Generator<string> {
  for (let from = 0, to = data.indexOf(10); to >= 0; from = to + 1, to = data.indexOf(10, from))
    yield data.toString("utf8", from, to);
}

/**
 * Parses a line with few checks: the checksums of gzip guard the contents, and the core rejects a
 * malformed request.
 */
function parseEntry(path: string, line: string): Notes | CallEntry {
  try {
    const entry: Notes | CallEntry = JSON.parse(line);
    if (isPlainObject(entry) && Number.isSafeInteger(entry.at)) return entry;
  } catch {
    // Reported below.
  }
  throw new MalformedCall(`${path} has an invalid line: ${line.slice(0, 60)}`);
}
