import { finished, type Readable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import { setTimeout as sleep } from "node:timers/promises";

/** In a burst, batches are this far apart. The first line after a quiet period is not delayed. */
const batchMs = 100;

/**
 * Splits a stream into batches of complete lines. It keeps reading between batches, because the API
 * server closes a watch that falls behind.
 */
export async function* linesOf(stream: Readable): AsyncGenerator<readonly string[]> {
  const decoder = new StringDecoder();
  const chunks: Buffer[] = [];
  let unfinished = "";
  let end: { readonly error: unknown } | undefined;
  let wake: (() => void) | undefined;
  stream.on("data", (chunk: Buffer | string) => {
    chunks.push(typeof chunk === "string" ? Buffer.from(chunk) : chunk);
    wake?.();
    wake = undefined;
  });
  finished(stream, (error) => {
    end = { error };
    wake?.();
  });
  try {
    while (end === undefined || chunks.length > 0) {
      if (chunks.length === 0)
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      const lines = (unfinished + decoder.write(Buffer.concat(chunks.splice(0)))).split("\n");
      unfinished = lines.pop() ?? "";
      if (lines.length === 0) continue;
      yield lines;
      if (end === undefined) await sleep(batchMs);
    }
    if (end.error) throw end.error;
  } finally {
    stream.destroy();
  }
}
