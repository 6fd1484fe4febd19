import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { RunResult } from "../../report/result.js";
import { renderShortDuration } from "../../report/short-duration.js";
import { InputError } from "../../sim/logs/input-error.js";
import type { SimulateArguments } from "../arguments.js";
import { packageVersion } from "../info.js";
import { printLoadError } from "../input/load-queues.js";
import { loadRun, sourcesOf } from "../input/load-run.js";
import { exitCodes, type Io, printError, warn } from "../io.js";
import { OutputError, openOutput, writing } from "../output/output-file.js";
import { measureRun } from "./execute-run.js";
import { encodeResult } from "./result-file.js";

/** Runs `simulate --out` and returns the exit code. */
export function writeRun(path: string, spec: SimulateArguments, io: Io): number {
  const { text } = spec.settings;
  if (spec.seed === undefined) {
    return printError(io, "--out needs a --seed, because compare pairs runs by seed");
  }
  const loaded = loadRun(spec);
  if (!loaded.ok) return printLoadError(loaded, io);
  warn(io, loaded.warnings);
  try {
    writing(path, () => mkdirSync(dirname(path), { recursive: true }));
    const target = { option: "out", path, kind: "result", force: spec.force } as const;
    const file = openOutput(target, sourcesOf(spec));
    const { result } = measureRun(spec, loaded);
    file.write(encodeResult({ ...result, gangerVersion: packageVersion() }));
    file.close();
    io.stdout.write(`${path}: ${text}, seed ${spec.seed}: ${outcomeOf(result)}\n`);
    return exitCodes.ok;
  } catch (error) {
    if (!(error instanceof OutputError || error instanceof InputError)) throw error;
    return printError(io, error.message);
  }
}

function outcomeOf({ metrics: { jobs, rejected, unfinished, wait } }: RunResult): string {
  const waited = wait === null ? "" : `, wait ${renderShortDuration(wait.mean)} on average`;
  return `${jobs - rejected - unfinished} of ${jobs} jobs done${waited}`;
}
