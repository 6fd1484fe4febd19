import { InputError } from "../sim/logs/input-error.js";
import { type Command, readArguments } from "./arguments.js";
import { type InfoRequest, printInfo } from "./info.js";
import { CommandError, type Io, printError } from "./io.js";

type ArgumentsByName = { [Each in Exclude<Command, InfoRequest> as Each["kind"]]: Each };

/** For each command, the function that runs it and returns the exit code. */
export type Runners = {
  readonly [Name in keyof ArgumentsByName]: (
    args: ArgumentsByName[Name],
    io: Io,
  ) => number | Promise<number>;
};

/** Each command is imported on first use, since loading all would dominate a short run. */
const lazyRunners: Runners = {
  simulate: async (args, io) => (await import("./simulate.js")).runSimulation(args, io),
  compare: async (args, io) => (await import("./compare.js")).runComparison(args, io),
  size: async (args, io) => (await import("./size.js")).runSizing(args, io),
  report: async (args, io) => (await import("./report.js")).runReport(args, io),
  playground: async (args, io) => (await import("./playground.js")).runPlayground(args, io),
  replay: async (args, io) => (await import("./replay.js")).runReplay(args, io),
  validate: async (args, io) => (await import("./validate.js")).runValidation(args, io),
  kubernetes: async (args, io) => (await import("./kubernetes.js")).runKubernetes(args, io),
  pool: async (args, io) => (await import("./pool/run.js")).runPool(args, io),
  entitlement: async (args, io) =>
    (await import("./query/entitlement.js")).runEntitlement(args, io),
  "what-if": async (args, io) => (await import("./query/what-if.js")).runWhatIf(args, io),
  test: async (args, io) => (await import("./query/test.js")).runTests(args, io),
  explain: async (args, io) => (await import("./query/explain.js")).runExplain(args, io),
};

/**
 * Runs a command line and returns the exit code.
 *
 * @param runners  with preloaded ones, a synchronous command returns synchronously
 */
export function main(
  args: readonly string[],
  io: Io,
  runners: Runners = lazyRunners,
): number | Promise<number> {
  const read = readArguments(args);
  if (!read.ok) return printError(io, read.message);
  const { command } = read;
  if (command.kind === "help" || command.kind === "version") return printInfo(command, io);
  // The type parameter lets TypeScript match a runner with its arguments.
  const run = <Name extends keyof Runners>(name: Name, parsed: ArgumentsByName[Name]) =>
    runners[name](parsed, io);
  try {
    const code = run(command.kind, command);
    return typeof code === "number" ? code : code.catch((error) => printFailure(error, io));
  } catch (error) {
    return printFailure(error, io);
  }
}

/** Prints the error that has ended a command, and returns the exit code. Rethrows a bug. */
function printFailure(error: unknown, io: Io): number {
  // The simulator throws this one, for example for a log with too many members.
  if (error instanceof InputError) return printError(io, error.message);
  if (!(error instanceof CommandError)) throw error;
  error.print(io);
  return error.exitCode;
}
