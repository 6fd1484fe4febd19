import { readArguments } from "./arguments.js";
import { runComparison } from "./compare.js";
import { readText } from "./files.js";
import { exitCodes, type Io, printError } from "./io.js";
import { runKubernetes } from "./kubernetes.js";
import { renderHelp } from "./program.js";
import { runEntitlement } from "./query/entitlement.js";
import { runExplain } from "./query/explain.js";
import { runTests } from "./query/test.js";
import { runWhatIf } from "./query/what-if.js";
import { runReplay } from "./replay.js";
import { runReport } from "./report.js";
import { runSimulation } from "./simulate.js";
import { runValidation } from "./validate.js";

/** Runs a command line and returns the exit code. */
export function main(args: readonly string[], io: Io): number | Promise<number> {
  const read = readArguments(args);
  if (!read.ok) return printError(io, read.message);
  const { command } = read;
  switch (command.kind) {
    case "help":
      io.stdout.write(renderHelp(command.about));
      return exitCodes.ok;
    case "version":
      io.stdout.write(`${version()}\n`);
      return exitCodes.ok;
    case "simulate":
      return runSimulation(command, io);
    case "compare":
      return runComparison(command, io);
    case "report":
      return runReport(command, io);
    case "replay":
      return runReplay(command, io);
    case "validate":
      return runValidation(command, io);
    case "kubernetes":
      return runKubernetes(command, io);
    case "entitlement":
      return runEntitlement(command, io);
    case "what-if":
      return runWhatIf(command, io);
    case "test":
      return runTests(command, io);
    case "explain":
      return runExplain(command, io);
  }
}

/** The version in package.json. */
function version(): string {
  const read = readText(new URL("../../package.json", import.meta.url));
  const description: unknown = read.ok ? JSON.parse(read.text) : null;
  if (typeof description !== "object" || description === null) return "unknown";
  return "version" in description ? String(description.version) : "unknown";
}
