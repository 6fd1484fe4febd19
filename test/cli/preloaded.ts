import { runComparison } from "../../src/cli/compare.js";
import { main as lazyMain, type Runners } from "../../src/cli/ganger.js";
import type { Io } from "../../src/cli/io.js";
import { runKubernetes } from "../../src/cli/kubernetes.js";
import { runPlayground } from "../../src/cli/playground.js";
import { runPool } from "../../src/cli/pool/run.js";
import { runEntitlement } from "../../src/cli/query/entitlement.js";
import { runExplain } from "../../src/cli/query/explain.js";
import { runTests } from "../../src/cli/query/test.js";
import { runWhatIf } from "../../src/cli/query/what-if.js";
import { runReplay } from "../../src/cli/replay.js";
import { runReport } from "../../src/cli/report.js";
import { runSimulation } from "../../src/cli/simulate.js";
import { runSizing } from "../../src/cli/size.js";
import { runValidation } from "../../src/cli/validate.js";

const runners: Runners = {
  simulate: runSimulation,
  compare: runComparison,
  size: runSizing,
  report: runReport,
  playground: runPlayground,
  replay: runReplay,
  validate: runValidation,
  kubernetes: runKubernetes,
  pool: runPool,
  entitlement: runEntitlement,
  "what-if": runWhatIf,
  test: runTests,
  explain: runExplain,
};

/** Runs a command line with all commands loaded, so that a synchronous one needs no `await`. */
export function main(args: readonly string[], io: Io): number | Promise<number> {
  return lazyMain(args, io, runners);
}
