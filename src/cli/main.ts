#!/usr/bin/env node
import { findInfoRequest, printInfo } from "./info.js";
import { reasonOf } from "./input/files.js";
import { type Io, printError } from "./io.js";

const io: Io = {
  stdout: process.stdout,
  stderr: process.stderr,
  now: () => performance.now(),
};

// A closed pipe, as in `ganger simulate | head`, is not a failure.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") return;
  process.exitCode = printError(io, `cannot write the output: ${reasonOf(error)}`);
});

// If stderr fails too, only the exit code can report an error.
process.stderr.on("error", () => undefined);

const args = process.argv.slice(2);
const info = findInfoRequest(args);
if (info === undefined) {
  // Imported lazily: reading most commands' arguments needs zod, which is slow to load.
  const { main } = await (args[0] === "pool" ? import("./pool/main.js") : import("./ganger.js"));
  process.exitCode = await main(args, io);
} else {
  process.exitCode = printInfo(info, io);
}
