import type { ConfigIssue, ConfigWarning } from "../protocol/config/index.js";
import { escapeControls } from "../protocol/escape-controls.js";

/** One line per configuration issue: `file:line:column code message`. */
export function renderIssues(
  file: string,
  found: readonly (ConfigIssue | ConfigWarning)[],
): string {
  return found
    .map(({ line = 1, column = 1, code, message }) => {
      return `${escapeControls(`${file}:${line}:${column} ${code} ${message}`)}\n`;
    })
    .join("");
}
