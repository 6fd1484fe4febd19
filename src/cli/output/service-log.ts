import { escapeControls } from "../../protocol/escape-controls.js";
import type { Io } from "../io.js";

/** The levels of log lines, from the most to the least severe. */
export const logLevels = ["error", "warn", "info", "debug"] as const;

/** The severity of a line. */
export type LogLevel = (typeof logLevels)[number];

/** What is logged, and how. */
export interface LogSettings {
  readonly logLevel: LogLevel;
  readonly logFormat: "text" | "json";
}

/** A sentence, or the fields of a decision. */
export type LogEntry = string | { readonly event: string };

/**
 * Writes one line per entry to standard error. As text, that is the time and then the sentence, or
 * the fields as `key=value`.
 */
export function createLog(
  { stderr }: Io,
  { logLevel, logFormat }: LogSettings,
): (level: LogLevel, entry: LogEntry) => void {
  return (level, entry) => {
    if (logLevels.indexOf(level) > logLevels.indexOf(logLevel)) return;
    const time = new Date().toISOString();
    const fields = typeof entry === "string" ? { message: entry } : entry;
    const line =
      logFormat === "json"
        ? JSON.stringify({ time, level, ...fields })
        : `${time} ${typeof entry === "string" ? entry : renderFields({ level, ...entry })}`;
    stderr.write(`${logFormat === "json" ? escapeInJson(line) : escapeControls(line)}\n`);
  };
}

function renderFields(fields: object): string {
  return Object.entries(fields)
    .map(
      ([key, value]) =>
        `${key}=${/^[\w./:,@-]+$/.test(`${value}`) ? value : JSON.stringify(value)}`,
    )
    .join(" ");
}

/**
 * Escapes the control characters and line separators in a line of JSON. `JSON.stringify` leaves
 * those from 0x7f on as they are, and a terminal obeys them.
 */
export function escapeInJson(line: string): string {
  return line.replaceAll(
    /[\p{Cc}\u2028\u2029]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
