import type { ConfigIssue, ConfigWarning } from "../../protocol/config/index.js";
import { escapeControls } from "../../protocol/escape-controls.js";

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

/** Names the text in which an issue's line counts: a file, or the queues of one ConfigMap in it. */
export function renderOrigin(file: string, configMap: string | undefined): string {
  return configMap === undefined ? file : `${file} (queues.yaml of ConfigMap ${configMap})`;
}
