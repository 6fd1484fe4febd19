import { escapeControls } from "../../../protocol/escape-controls.js";

const longest = 60;

/** Quotes a value from a manifest for a message, and truncates a long one. */
export function quote(value: unknown): string {
  const text = escapeControls(JSON.stringify(value) ?? "nothing");
  return text.length > longest ? `${text.slice(0, longest)}...` : text;
}

/**
 * The most characters of a message. Escaped, that is still within the 32,768 that a condition's
 * message may have.
 */
const longestMessage = 4000;

/** Makes a message one line of bounded length, whatever text from a manifest it contains. */
export function toOneLine(message: string): string {
  const line = escapeControls(message.slice(0, longestMessage));
  return message.length > longestMessage ? `${line}...` : line;
}
