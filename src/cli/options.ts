/** An invalid command line. The message is one sentence without a full stop. */
export class UsageError extends Error {}

/** The values of the options that take one, by long name. */
export type OptionValues = ReadonlyMap<string, string>;

/** The options and positional arguments of one command. */
export interface Options {
  /** The boolean options that were given. */
  readonly flags: ReadonlySet<string>;
  readonly texts: OptionValues;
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

/** Quotes a word for a POSIX shell. */
export function quote(word: string): string {
  return /^[\w./][\w+=:,./-]*$|^--[\w-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
