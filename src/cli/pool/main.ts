import { type Io, printError } from "../io.js";
import { readCommand } from "../parse-options.js";
import { poolArguments } from "./arguments.js";
import { runPool } from "./run.js";

/** Runs a command line that starts with `pool`, without loading the other commands' arguments. */
export function main(args: readonly string[], io: Io): number | Promise<number> {
  const read = readCommand(args, (command, options) =>
    poolArguments(command.name(), options, process.env),
  );
  return read.ok ? runPool(read.command, io) : printError(io, read.message);
}
