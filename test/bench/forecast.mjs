// How close start forecasts come to the starts that the simulation of a log then produces.
// Usage: node test/bench/forecast.mjs LOG... [--skip 0] [--jobs N] [--samples 500] [--nodes 64] [--shared]
//
// A log is in the Standard Workload Format or Philly's CSV, and may be gzipped. Of the jobs that
// have to wait, an even sample is asked about at its submission. `--nodes` sizes Philly's cluster,
// and `--shared` turns its teams' maximums into guarantees, so that they preempt each other.
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { gunzipSync } from "node:zlib";
import { dist, ofBuild } from "./built.mjs";

const { estimateStart } = await ofBuild(dist, "index.js");
const { Forecast } = await ofBuild(dist, "query/forecast.js");
const { readPhilly, readSwf, simulate } = await ofBuild(dist, "sim/index.js");
const { shareWorkloadQuotas } = await ofBuild(dist, "sim/edits/share-quotas.js");

const text = (value) => ({ type: "string", default: value });
const { values: options, positionals: logs } = parseArgs({
  allowPositionals: true,
  options: {
    ...{ skip: text("0"), jobs: text("Infinity"), samples: text("500"), nodes: text("64") },
    shared: { type: "boolean" },
    dist: { type: "string" },
  },
});
const minute = 60_000;
/** These first jobs only fill the cluster and the histories. */
const warmUpJobs = 300;

if (logs.length === 0) throw new Error("name at least one log file");
for (const path of logs) report(path, sample(readLog(path)));

function readLog(path) {
  const bytes = readFileSync(path);
  const lines = String(path.endsWith(".gz") ? gunzipSync(bytes) : bytes).split("\n");
  const isRow = (line) => /^\s*\d/.test(line);
  const [header, rows] = [lines.filter((line) => line && !isRow(line)), lines.filter(isRow)];
  const isPhilly = lines[0].startsWith("timestamp");
  if (isPhilly) rows.sort();
  const part = [...header, ...rows.slice(Number(options.skip)).slice(0, Number(options.jobs))];
  const read = (isPhilly ? readPhilly : readSwf)(
    part.join("\n"),
    isPhilly ? { servers: Number(options.nodes) } : undefined,
  );
  if (!options.shared) return read;
  const workload = shareWorkloadQuotas(read.workload);
  if (workload === undefined) throw new Error(`${path} has no quotas to share`);
  return { ...read, workload };
}

/** The real wait of each sampled job, and the estimates of it. */
function sample(read) {
  const { jobs } = simulate(read);
  const waited = jobs.filter((job) => job.startedAt > job.submittedAt);
  const later = new Set(jobs.toSorted((a, b) => a.submittedAt - b.submittedAt).slice(warmUpJobs));
  const candidates = waited.filter((job) => later.has(job));
  candidates.sort((a, b) => a.submittedAt - b.submittedAt);
  const count = Math.min(Number(options.samples), candidates.length);
  const chosen = Array.from(
    { length: count },
    (_, i) => candidates[Math.floor((i * candidates.length) / count)],
  );
  waited.sort((a, b) => a.startedAt - b.startedAt);
  const samples = [];
  // Equal arguments give the same run again.
  const onProgress = ({ now, state, host }) => {
    while (chosen[samples.length]?.submittedAt <= now) {
      const { id, queue, startedAt } = chosen[samples.length];
      const question = { applicationID: id };
      const forecast = new Forecast(state, host, { questions: [question], now });
      forecast.run();
      const { likelyAt, range = [] } = forecast.starts.of(question) ?? {};
      const recent = waited.filter((job) => job.queue === queue && job.startedAt <= now);
      samples.push({
        wait: startedAt - now,
        isInRange: range[0] <= startedAt && startedAt <= range[1],
        forecast: (likelyAt ?? Number.NaN) - now,
        "by limits": (estimateStart(state, question, {}, host)?.likely ?? Number.NaN) - now,
        "recent median": median(recent.slice(-100).map((job) => job.startedAt - job.submittedAt)),
      });
    }
  };
  simulate(read, {}, { onProgress });
  return samples;
}

function median(values) {
  const known = values.filter(Number.isFinite).sort((a, b) => a - b);
  return known[known.length >> 1] ?? Number.NaN;
}

function report(path, samples) {
  const share = (test) => `${((100 * samples.filter(test).length) / samples.length).toFixed(0)} %`;
  const minutes = (figure) => `${(median(samples.map(figure)) / minute).toFixed(0)} min`;
  console.log(
    `${basename(path)}: ${samples.length} jobs, median wait ${minutes(({ wait }) => wait)}, ` +
      `${share(({ isInRange }) => isInRange)} in the forecast's range`,
  );
  for (const name of ["forecast", "by limits", "recent median"]) {
    // Five minutes are added to both sides, so that very short waits do not dominate.
    const ratio = (each) => (each[name] + 5 * minute) / (each.wait + 5 * minute);
    console.log(
      `  ${name.padEnd(14)} answers ${share((each) => Number.isFinite(each[name]))}, ` +
        `within a factor of two ${share((each) => ratio(each) >= 0.5 && ratio(each) <= 2)}, ` +
        `median error ${minutes((each) => Math.abs(each[name] - each.wait))}`,
    );
  }
}
