import { escapeControls } from "../../../protocol/escape-controls.js";

/** Longer values are truncated. */
const longest = 60;

/** Quotes a value from a manifest for a message. */
export function quote(value: unknown): string {
  const text = escapeControls(JSON.stringify(value) ?? "nothing");
  return text.length > longest ? `${text.slice(0, longest)}...` : text;
}
