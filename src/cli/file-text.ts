/** A file's text, or a one-line error. */
export type FileRead =
  | { readonly ok: true; readonly text: string }
  | { readonly ok: false; readonly message: string };

/** In bytes. */
export const mebibyte = 2 ** 20;

/** Size limits in bytes, after decompression. A log's is about the longest string of Node.js. */
export const sizeLimits = Object.freeze({
  document: 128 * mebibyte,
  log: 500 * mebibyte,
  stream: 4096 * mebibyte,
});

/** How to read a file as text. */
export interface TextOptions {
  /** Default: `sizeLimits.document`. */
  readonly limit?: number;
  /** Whether a text that is not valid UTF-8 may be read as Latin-1, as spreadsheets save it. */
  readonly mayBeLatin1?: (text: string) => boolean;
}

/** The reason given for a file beyond its limit. */
export function tooLarge(limit: number): string {
  return `it is too large: the limit is ${limit / mebibyte} MiB`;
}

/** Windows PowerShell redirects output as UTF-16. */
export function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}
