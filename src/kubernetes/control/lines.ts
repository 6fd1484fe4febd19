import type { Readable } from "node:stream";

/** Splits a stream into lines, yielding the complete lines of each chunk. */
export async function* linesOf(stream: Readable): AsyncGenerator<readonly string[]> {
  let unfinished = "";
  for await (const chunk of stream.setEncoding("utf8")) {
    const lines = `${unfinished}${chunk}`.split("\n");
    unfinished = lines.pop() ?? "";
    if (lines.length > 0) yield lines;
  }
}
