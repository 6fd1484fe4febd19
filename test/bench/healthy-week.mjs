// What the quarantine costs a lab whose hardware is healthy, beside the same weeks without it.
//
//   node test/bench/healthy-week.mjs [--dist CHECKOUT] [SEED...] [--json]     default: seeds 1 to 10
//
// Exits with 1 if a good job fails, if anything is closed to everyone, or if the users who make no
// mistakes wait over 5 % longer. Times are simulated minutes. `--json` only prints the figures with the
// quarantine, for outcomes.mjs.
import { runHealthyWeek } from "../support/healthy-week.mjs";
import { caseNames, dist, ofBuild } from "./built.mjs";
import { cpuMsSince } from "./measure.mjs";

const { openPool } = await ofBuild(dist, "host/index.js");
const seeds = caseNames.length > 0 ? caseNames.map(Number) : [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

async function meansOf(options) {
  const weeks = [];
  for (const seed of seeds) weeks.push(await runHealthyWeek(openPool, seed, options));
  const mean = (key) => weeks.reduce((sum, week) => sum + week[key], 0) / weeks.length;
  return Object.fromEntries(Object.keys(weeks[0]).map((key) => [key, +mean(key).toFixed(2)]));
}

async function compareWithoutQuarantine(on) {
  // Releases up to 0.7 have no switch, and warn of the unknown option.
  const { Quarantine } = await ofBuild(dist, "pool/faults/quarantine.js");
  const warn = () => Object.assign(Quarantine.prototype, { recordExit: () => false });
  await (await openPool({ start() {}, quarantine: false, warn })).close();
  const off = await meansOf({ quarantine: false });

  console.table({ "with the quarantine": on, "without it": off });
  const growth = 100 * (on.othersWait / off.othersWait - 1);
  const holds = on.lost === 0 && on.closures === 0 && growth <= 5;
  console.log(
    `${holds ? "holds" : "FAILS"}: other users' mean wait changes by ${growth.toFixed(1)} %`,
  );
  process.exitCode = holds ? 0 : 1;
}

function printJson(means, cpuMs) {
  const figures = {
    "failed jobs": means.lost,
    "others' wait min": means.othersWait,
    "sweeps' wait min": means.goodRunsWait,
    "longest wait min": means.longestWait,
    "until a bug fails min": means.untilFailed,
    "lost work min": means.lostWork,
    quarantines: means.closures,
    "CPU s": cpuMs / 1000,
  };
  console.log(JSON.stringify({ name: `healthy weeks: ${seeds.length}`, figures }));
}

const cpuBefore = process.cpuUsage();
const means = await meansOf({});
if (process.argv.includes("--json")) printJson(means, cpuMsSince(cpuBefore));
else await compareWithoutQuarantine(means);
