import type { ComparisonPage } from "../page/comparison-page.js";
import { unpackPage } from "../page/pack.js";
import type { PageData } from "../page/page-data.js";
import { comparisonPrefix } from "../page/page-data.js";

/** Decodes the gzipped, base64-encoded data embedded in the page. */
export async function readData(text: string): Promise<PageData | ComparisonPage> {
  const packed = bytesOf(text.replace(comparisonPrefix, "").trim());
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
  if (text.startsWith(comparisonPrefix)) return new Response(stream).json();
  return unpackPage(new Uint8Array(await new Response(stream).arrayBuffer()));
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  const letters = atob(base64);
  const bytes = new Uint8Array(letters.length);
  for (let i = 0; i < letters.length; i++) bytes[i] = letters.charCodeAt(i);
  return bytes;
}
