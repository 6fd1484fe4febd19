import { decodeNumbers, encodeNumbers } from "./numbers.js";
import type { Columns, PageData, PageHead } from "./page-data.js";

/** The length of a column, in values and in bytes. */
type Extent = readonly [count: number, bytes: number];

/** The size of the prefix that holds the head's length. */
const wordBytes = 4;

/** A page's data as bytes: the head as JSON, with the extent of each column, then the columns. */
export function packPage({ head, columns }: PageData): Uint8Array {
  const packed: Uint8Array[] = [];
  const extents: Extent[] = [];
  everyColumn((name) => {
    const bytes = encodeNumbers(columns[name]);
    packed.push(bytes);
    extents.push([columns[name].length, bytes.length]);
    return columns[name];
  });
  const text = new TextEncoder().encode(JSON.stringify({ head, extents }));
  const length = new Uint8Array(wordBytes);
  new DataView(length.buffer).setUint32(0, text.length);
  return join([length, text, ...packed]);
}

/** The inverse of `packPage`. */
export function unpackPage(bytes: Uint8Array): PageData {
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  const text = new TextDecoder().decode(bytes.subarray(wordBytes, wordBytes + length));
  const { head, extents }: { head: PageHead; extents: Extent[] } = JSON.parse(text);
  let at = wordBytes + length;
  let column = 0;
  const columns = everyColumn(() => {
    const [count, size] = extents[column++] ?? [0, 0];
    at += size;
    return decodeNumbers(bytes.subarray(at - size, at), count);
  });
  return { head, columns };
}

function join(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}

/** Visits the columns in their serialized order. */
function everyColumn(column: (name: keyof Columns) => Float64Array): Columns {
  return {
    nodeCapacity: column("nodeCapacity"),
    awayNode: column("awayNode"),
    awayFrom: column("awayFrom"),
    awayLasts: column("awayLasts"),
    barJob: column("barJob"),
    barNode: column("barNode"),
    barFrom: column("barFrom"),
    barIdle: column("barIdle"),
    barLasts: column("barLasts"),
    barMembers: column("barMembers"),
    barAmount: column("barAmount"),
    barKind: column("barKind"),
    jobQueue: column("jobQueue"),
    jobUser: column("jobUser"),
    jobMembers: column("jobMembers"),
    jobAmount: column("jobAmount"),
    jobOutcome: column("jobOutcome"),
    jobReason: column("jobReason"),
    jobSubmitted: column("jobSubmitted"),
    jobWait: column("jobWait"),
    jobRecordedWait: column("jobRecordedWait"),
    jobWaitSplit: column("jobWaitSplit"),
    jobCounted: column("jobCounted"),
    jobDelay: column("jobDelay"),
    jobLasts: column("jobLasts"),
    jobAttempts: column("jobAttempts"),
    jobBroken: column("jobBroken"),
    sampleAt: column("sampleAt"),
    capacityAt: column("capacityAt"),
    capacity: column("capacity"),
    sampleStranded: column("sampleStranded"),
    queueEntitled: column("queueEntitled"),
    waiting: column("waiting"),
  };
}
