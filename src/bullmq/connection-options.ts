import { checkOption, isRecord } from "../host/option-checks.js";
import { renderError } from "../host/render-error.js";
import { type OptionNames, Warnings, warnOnConsole } from "../protocol/warnings.js";

/** How schedulers, agents and clients find each other. */
export interface ConnectionOptions {
  /** The URL of BullMQ's database: `postgres://…`, `redis://…` or `rediss://…`. */
  readonly connection: string;
  /** Prefixes the names of the queues, so that pools can share a database. Default `"ganger"`. */
  readonly prefix?: string;
  /** Receives warnings, such as of lost connections and lost machines. Default: the console. */
  readonly warn?: (message: string) => void;
}

/** Validated `ConnectionOptions`. */
export interface ConnectionSettings extends Required<ConnectionOptions> {
  /** Warns of an error of the database, at most every ten seconds. */
  readonly report: (error: unknown) => void;
}

/** Validates the common options, and warns of any that are neither these nor in `more`. */
export function decodeConnection<Options extends ConnectionOptions>(
  caller: string,
  options: Options,
  more: OptionNames<Omit<Options, keyof ConnectionOptions>>,
): ConnectionSettings {
  // The value is not shown, as it may contain a password.
  if (!isRecord(options) || !/^(postgres(ql)?|rediss?):\/\//.test(options.connection))
    throw new TypeError(`${caller}: \`connection\` must be a postgres:// or redis:// URL`);
  const { connection, prefix = "ganger", warn = warnOnConsole } = options;
  const known = { connection: true, prefix: true, warn: true, ...more } as OptionNames<Options>;
  new Warnings(warn).checkOptions(caller, options, known);
  const isName = typeof prefix === "string" && /^[\w-]{1,40}$/.test(prefix);
  checkOption(isName, "prefix", 'up to 40 letters, digits, "-" or "_"', prefix);
  let reportedAt = -Infinity;
  const report = (error: unknown): void => {
    if (performance.now() - reportedAt < 10_000) return;
    reportedAt = performance.now();
    warn(`BullMQ's database failed, and will be tried again: ${renderError(error)}`);
  };
  return { connection, prefix, warn, report };
}
