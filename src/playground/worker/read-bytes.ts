import { mebibyte, tooLarge } from "../../cli/input/file-text.js";

const sizeLimit = 64 * mebibyte;

/** The bytes of a file, decompressed if it is gzipped. */
export async function readBytes(file: File): Promise<Uint8Array> {
  const chunks: BlobPart[] = [];
  let size = 0;
  const write = (chunk: Uint8Array<ArrayBuffer>): void => {
    size += chunk.length;
    if (size > sizeLimit) throw new Error(`${tooLarge(sizeLimit)}; use the command line`);
    chunks.push(chunk);
  };
  const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  const isGzip = first === 0x1f && second === 0x8b;
  const raw = file.stream();
  const stream = isGzip ? raw.pipeThrough(new DecompressionStream("gzip")) : raw;
  await stream.pipeTo(new WritableStream({ write }));
  return new Uint8Array(await new Blob(chunks).arrayBuffer());
}

/** The message for a file that could not be read or decoded. */
export function cannotRead(name: string, error: unknown): string {
  return `cannot read ${name}: ${error instanceof Error ? error.message : error}`;
}
