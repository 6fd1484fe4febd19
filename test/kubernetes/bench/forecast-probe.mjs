// A built command line, which also logs what its start forecasts have cost and found. The last
// argument is its dist/cli/main.js.
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";

const program = pathToFileURL(process.argv.pop());
const { Forecaster } = await import(new URL("../host/forecaster.js", program));

/** The CPU time of the main thread, which other load on the machine does not lengthen. */
function threadMs() {
  return Number.parseInt(readFileSync("/proc/thread-self/schedstat", "utf8"), 10) / 1e6;
}

/** Of all threads, so a slice includes the garbage collection that runs beside it. */
function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const { runSlice } = Forecaster.prototype;
let [spentMs, longestMs, starts] = [0, 0, undefined];

Forecaster.prototype.runSlice = function (...args) {
  const [cpuBefore, threadBefore] = [cpuMs(), threadMs()];
  runSlice.call(this, ...args);
  spentMs += cpuMs() - cpuBefore;
  longestMs = Math.max(longestMs, threadMs() - threadBefore);
  starts = this.kept ?? this.running?.forecast.starts;
};

setInterval(() => {
  if (starts === undefined) return;
  const likely = [...starts.byJob.values()].filter(({ likelyAt }) => likelyAt !== null);
  console.log(
    `forecasts took ${((100 * spentMs) / cpuMs()).toFixed(1)} % of the CPU time, ` +
      `longest slice ${(longestMs / 1000).toFixed(2)} s of CPU time, ` +
      `a likely start for ${likely.length} of ${starts.byJob.size} jobs`,
  );
}, 1000).unref();

await import(program);
