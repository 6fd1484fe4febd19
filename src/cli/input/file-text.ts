/** A file's text, or a one-line error. */
export type FileRead =
  { readonly ok: true; readonly text: string } | { readonly ok: false; readonly message: string };

/** One MiB, in bytes. */
export const mebibyte = 2 ** 20;

/** Size limits in bytes, after decompression. A log's is about the longest string of Node.js. */
export const sizeLimits = Object.freeze({
  document: 128 * mebibyte,
  log: 500 * mebibyte,
  stream: 4096 * mebibyte,
});

/** The reason given for a file beyond its limit. */
export function tooLarge(limit: number): string {
  return `it is too large: the limit is ${limit / mebibyte} MiB`;
}
