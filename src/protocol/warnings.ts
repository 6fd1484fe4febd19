import { argumentError, describe } from "../core/base/fail.js";
import { renderSuggestion } from "../core/base/similar-name.js";
import type { Warning } from "../core/contract/response.js";

/** The option names of a type; the compiler keeps the list complete. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/** Bounds the memory and the log volume if callers keep making up names. */
const maxReported = 1000;

/** The default of every `warn` option. */
export function warnOnConsole(message: string): void {
  console.warn(`ganger: ${message}`);
}

/** Passes each distinct warning to a `warn` callback once. */
export class Warnings {
  private readonly reported = new Set<string>();

  constructor(private readonly warn: (message: string) => void = warnOnConsole) {
    if (typeof warn !== "function") throw argumentError("options", "warn", "a function", warn);
  }

  /** @param detail  appended to the message; it does not make a repeat distinct */
  report(message: string, detail = ""): void {
    if (this.reported.has(message) || this.reported.size >= maxReported) return;
    this.reported.add(message);
    this.warn(message + detail);
  }

  /** Reports a warning of the core, with the first application or node that caused it. */
  reportRequest({ message, request }: Warning): void {
    if (request === null || request.kind === "configure") this.report(message);
    else if (request.kind === "node") this.report(message, ` (node ${describe(request.nodeID)})`);
    else this.report(message, ` (application ${describe(request.applicationID)})`);
  }

  checkOptions<Options extends object>(
    subject: string,
    options: Options | undefined,
    known: OptionNames<Options>,
  ): void {
    if (options === undefined) return;
    // The keys of a string or a list would give one warning for each position.
    if (typeof options !== "object" || Array.isArray(options)) {
      return this.report(`${subject}: expected an object, so ${describe(options)} is ignored`);
    }
    for (const name of Object.keys(options)) {
      if (Object.hasOwn(known, name)) continue;
      const message = `${subject}: unknown option ${describe(name)} is ignored`;
      if (this.reported.has(message)) continue;
      this.report(message, `; ${renderSuggestion(name, Object.keys(known))}`);
    }
  }
}
