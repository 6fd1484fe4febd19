import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { RunResult } from "../../report/result.js";
import { renderShortDuration } from "../../report/short-duration.js";
import type { SimulateArguments } from "../arguments.js";
import { packageVersion } from "../info.js";
import { expectLoaded } from "../input/load-queues.js";
import { loadRun, sourcesOf } from "../input/load-run.js";
import { exitCodes, type Io, printError, warn } from "../io.js";
import { openOutput, writing } from "../output/output-file.js";
import { measureRun } from "./execute-run.js";
import { encodeResult } from "./result-file.js";

/** Runs `simulate --out`, which saves one result for `compare --from`. */
export function writeRun(path: string, spec: SimulateArguments, io: Io): number {
  const { text } = spec.settings;
  if (spec.seed === undefined) {
    return printError(io, "--out needs a --seed, because compare pairs runs by seed");
  }
  const loaded = expectLoaded(loadRun(spec));
  warn(io, loaded.warnings);
  writing(path, () => mkdirSync(dirname(path), { recursive: true }));
  const target = { option: "out", path, kind: "result", force: spec.force } as const;
  const file = openOutput(target, sourcesOf(spec));
  const { result } = measureRun(spec, loaded);
  file.write(encodeResult({ ...result, gangerVersion: packageVersion() }));
  file.close();
  io.stdout.write(`${path}: ${text}, seed ${spec.seed}: ${outcomeOf(result)}\n`);
  return exitCodes.ok;
}

function outcomeOf({ metrics: { jobs, rejected, unfinished, wait } }: RunResult): string {
  const waited = wait === null ? "" : `, wait ${renderShortDuration(wait.mean)} on average`;
  return `${jobs - rejected - unfinished} of ${jobs} jobs done${waited}`;
}
