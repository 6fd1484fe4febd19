/** An invalid command line. The message is one sentence without a full stop. */
export class UsageError extends Error {}

/** The values of the options that take one, by long name. */
export type OptionValues = ReadonlyMap<string, string>;

/** One command's arguments as text, before their values are checked. */
export interface Options {
  /** The boolean options that were given. */
  readonly flags: ReadonlySet<string>;
  readonly texts: OptionValues;
  /** Each value of an option, for those that may be repeated. */
  readonly lists?: ReadonlyMap<string, readonly string[]>;
  readonly positionals: readonly string[];
}

/** Returns `text` if it is one of `choices`, and throws otherwise. */
export function choiceOf<Choice extends string>(
  name: string,
  choices: readonly Choice[],
  text: string,
): Choice {
  const choice = choices.find((known) => known === text);
  if (choice !== undefined) return choice;
  const list = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(choices);
  throw new UsageError(`${name} must be ${list}, not '${text}'`);
}

/** Parses a count from 1 to 9999. `name` is that of the option or setting, for the error. */
export function countOf(digits: string, name: string): number {
  if (/^[1-9][0-9]{0,3}$/.test(digits)) return Number(digits);
  throw new UsageError(`${name} must be a whole number from 1 to 9999, not '${digits}'`);
}

/** Parses `host:port`. An IPv6 address may be in brackets, as in `[::]:9180`. */
export function listenOf(option: string, text: string): { address: string; port: number } {
  const [, inBrackets, address = inBrackets, digits] =
    /^(?:\[([^[\]]+)\]|([^[\]]+)):([0-9]{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (address !== undefined && port <= 65_535) return { address, port };
  throw new UsageError(
    `${option} must be an address and a port such as 0.0.0.0:9180, not '${text}'`,
  );
}
