import { type Command, CommanderError, type Option } from "commander";
import { type Options, UsageError } from "./options.js";
import { createProgram } from "./program.js";

interface CommandLine {
  /** The first positional argument, and after `pool` also the second. */
  readonly name: string | undefined;
  readonly command: Command | undefined;
  readonly rest: readonly string[];
}

/** The outcome of parsing. An error's `message` points the user to `--help`. */
export type ArgumentsRead<Parsed> =
  | { readonly ok: true; readonly command: Parsed }
  | { readonly ok: false; readonly message: string };

/** Parses a command line. `convert` makes typed arguments of it, or throws a `UsageError`. */
export function readCommand<Parsed>(
  args: readonly string[],
  convert: (command: Command, options: Options) => Parsed,
): ArgumentsRead<Parsed> {
  const { name, command, rest } = findCommand(args);
  if (command === undefined) {
    const group = /^pool( |$)/.test(name ?? "") ? "ganger pool" : "ganger";
    const problem =
      name === undefined || name === "pool" ? "missing command" : `unknown command '${name}'`;
    return { ok: false, message: `${problem} (see ${group} --help)` };
  }
  try {
    return { ok: true, command: convert(command, parseOptions(command, rest)) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { ok: false, message: `${error.message} (see ganger ${name} --help)` };
  }
}

/** Finds the command even if its options precede its name, which commander does not allow. */
export function findCommand(
  args: readonly string[],
  { commands }: Command = createProgram(),
): CommandLine {
  const withValue = commands.flatMap(({ options }) => options.filter(({ required }) => required));
  const index = args.findIndex(
    (arg, at) => !arg.startsWith("-") && !withValue.some(({ long }) => long === args[at - 1]),
  );
  const name = args[index];
  const command = commands.find((each) => each.name() === name);
  const rest = args.filter((_, at) => at !== index);
  if (!command?.commands.length) return { name, command, rest };
  const inner = findCommand(rest, command);
  return { ...inner, name: inner.name === undefined ? name : `${name} ${inner.name}` };
}

/** The options that may be repeated. Their values are joined with commas, and also listed. */
const listOptions: ReadonlySet<string> = new Set([
  "scheduler-name",
  "after",
  "env",
  "label",
  "selector",
]);

/** Parses a command's arguments. Throws if any is unknown, repeated, missing or empty. */
function parseOptions(command: Command, args: readonly string[]): Options {
  const flags = new Set<string>();
  const texts = new Map<string, string>();
  const lists = new Map<string, string[]>();
  for (const option of command.options) {
    const name = option.name();
    command.on(`option:${name}`, (value?: string) => {
      if ((flags.has(name) || texts.has(name)) && !listOptions.has(name)) {
        throw new UsageError(`--${name} is given twice`);
      }
      const before = texts.has(name) ? `${texts.get(name)},` : "";
      if (value === undefined) flags.add(name);
      else texts.set(name, before + checkValue(option, value, args));
      if (value !== undefined) lists.set(name, [...(lists.get(name) ?? []), value]);
    });
  }
  try {
    command.parse(args, { from: "user" });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new UsageError(error.message.replace(/^error: |\.$/g, "").replace("\n(Did", " (did"));
  }
  const takesProgram = command.registeredArguments[0]?.name() === "command";
  // Otherwise an option of the user's program could be taken for one of ours.
  if (takesProgram && args.slice(-command.args.length).some((arg, at) => arg !== command.args[at]))
    throw new UsageError("put the options first, then --, then the command");
  if (takesProgram ? command.args[0] === "" : command.args.includes("")) {
    throw new UsageError(`argument '${command.registeredArguments[0]?.name()}' is empty`);
  }
  return { flags, texts, lists, positionals: command.args };
}

/** Keeps `--trace --json` from writing a file named "--json". `--trace=--json` is allowed. */
function checkValue(option: Option, value: string, args: readonly string[]): string {
  const isOption = /^-+[^0-9]/.test(value) && !args.includes(`${option.long}=${value}`);
  if (value === "" || isOption) throw new UsageError(`option '${option.flags}' argument missing`);
  return value;
}
