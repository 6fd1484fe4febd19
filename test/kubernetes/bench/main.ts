import type { ChildProcess } from "node:child_process";
import { cpus } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { end } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { measureClaims } from "./claims.js";
import { measureDevices } from "./devices.js";
import { type FullClusterOptions, measureFullCluster } from "./full-cluster.js";
import { measureBindings, measureExisting, measurePods, removePods } from "./measure.js";
import { gangerSides, type Side, type SideOptions, sidesOf } from "./sides.js";
import { measureStartup } from "./startup.js";
import { measureStatusStream } from "./status-stream.js";
import { measureTeamsAtMax } from "./teams-at-max.js";
import { podsOf, type Workload, workloads } from "./workloads.js";

const command = new Command("npm run bench:kubernetes --")
  .description("Measures how fast pods are bound: a real API server, 100 nodes of 32 cores.")
  .option("--runs <count>", "how often each is measured; the median counts", positiveInteger, 5)
  .option("--only <text>", "only the schedulers whose name has this text", "")
  .option("--case <text>", "only the cases whose name has this text", "")
  .option("--claims", "pods with a ResourceClaim each, instead of those cases")
  .option("--stream", "the CPU time for status changes of another scheduler's pods")
  .option("--devices", "planning time and memory with devices, without an API server")
  .option("--observed", "also with a debug log, a recording and an open status page")
  .option(
    "--baseline <file>",
    "also the dist/cli/main.js of another checkout; with --full, only that",
  )
  .optionsGroup("Lease renewals and memory on a mock API server, instead:")
  .option("--startup", "a start with 30 pods per node")
  .addOption(new Option("--full", "a full cluster with a backlog and reloads").conflicts("startup"))
  .addOption(
    new Option("--at-max", "the wait of pods that fit, beside teams at their max").conflicts([
      "startup",
      "full",
    ]),
  )
  .option("--nodes <count>", "the size of the cluster", positiveInteger, 5000)
  .option("--seconds <count>", "how long --full and --at-max run", positiveInteger, 150)
  .option("--speed <factor>", "divides its run times of two hours on average", positiveInteger, 10)
  .option("--seed <number>", "varies its jobs", positiveInteger, 1);

interface Options extends FullClusterOptions, SideOptions {
  readonly runs: number;
  readonly only: string;
  readonly case: string;
  readonly claims?: true;
  readonly devices?: true;
  readonly stream?: true;
  readonly startup?: true;
  readonly full?: true;
  readonly atMax?: true;
}

function positiveInteger(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a positive integer.");
}

/** Prints the pods bound per second in each case. */
export async function main(args: string[]): Promise<void> {
  const values = command.parse(args, { from: "user" }).opts<Options>();
  if (values.startup) return measureStartup(gangerSides(values), values.nodes);
  if (values.atMax) return measureTeamsAtMax(gangerSides(values), values);
  if (values.full) return measureFullCluster(values);
  if (values.stream) return measureStatusStream(gangerSides(values), values.runs);
  const chosen = sidesOf(values).filter(({ name }) => name.includes(values.only));
  if (values.claims) return measureClaims(chosen, values.runs);
  if (values.devices) return measureDevices(values.runs);
  const bed = await startBed();
  try {
    await bed.addNodes(100, { cpu: 32 });
    console.log(`Pods bound per second, everything on ${cpus().length} cores:\n`);
    print("", [...chosen.map(({ name }) => name), "bindings alone"]);
    for (const workload of workloads.filter(({ name }) => name.includes(values.case))) {
      const results = await measureAll(bed, workload, chosen, values.runs);
      print(
        workload.name,
        results.map((all) => summarize(all.map(({ rate }) => rate))),
      );
      const totals = results.slice(0, -1).map((all) => all.flatMap(({ totalMs }) => totalMs ?? []));
      if (workload.exists) print("  ms from start to end", totals.map(summarize));
    }
  } finally {
    await bed.stop();
  }
}

/**
 * The results of each side, then those of bare bindings. All take turns, so that noise meets all,
 * and each run begins with another one, so that none always follows the same predecessor.
 */
async function measureAll(bed: Bed, workload: Workload, chosen: readonly Side[], runs: number) {
  const results: Result[][] = [...chosen.map(() => []), []];
  for (let run = 0; run < runs; run++) {
    const order = [...results.keys()].map((i) => (i + run) % results.length);
    for (const i of run % 2 === 0 ? order : order.reverse()) {
      const side = chosen[i];
      results[i]?.push(
        await (side ? measureSide(bed, workload, side) : measureBare(bed, workload)),
      );
    }
    const rates = results.map((all) => Math.round(all.at(-1)?.rate ?? 0));
    console.error(`${workload.name}, run ${run + 1}: ${rates.join(" ")}`);
  }
  return results;
}

/**
 * Pods per second and, for existing pods, the time from a scheduler's start to its last binding.
 */
interface Result {
  readonly rate: number;
  readonly totalMs?: number;
}

async function measureBare({ api }: Bed, workload: Workload): Promise<Result> {
  const rate = await measureBindings(api, podsOf(workload, "nobody"));
  await removePods(api);
  return { rate };
}

async function measureSide(bed: Bed, workload: Workload, side: Side): Promise<Result> {
  let scheduler: ChildProcess | undefined;
  let startedAt = 0;
  const start = async (): Promise<void> => {
    startedAt = performance.now();
    scheduler = await side.start(bed);
  };
  try {
    if (workload.exists) {
      const rate = await measureExisting(bed.api, podsOf(workload, side.schedulerName), start);
      return { rate, totalMs: performance.now() - startedAt };
    }
    await start();
    // The first pod waits until the scheduler has read the cluster.
    await measurePods(bed.api, podsOf({ name: "", gangs: 1, members: 1 }, side.schedulerName));
    await removePods(bed.api);
    return { rate: await measurePods(bed.api, podsOf(workload, side.schedulerName)) };
  } finally {
    if (scheduler) await end(scheduler, "SIGKILL");
    await removePods(bed.api);
  }
}

/** The median, and then all values. */
function summarize(values: readonly number[]): string {
  const all = values.map(Math.round);
  return `${[...all].sort((a, b) => a - b)[all.length >> 1]} (${all.join(" ")})`;
}

function print(name: string, cells: readonly string[]): void {
  console.log([name.padEnd(26), ...cells.map((cell) => ` ${cell}`.padStart(24))].join(""));
}
