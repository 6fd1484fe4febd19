// The built command line, which also logs what its start forecasts have cost and found.
import { Forecaster } from "../../../dist/host/forecaster.js";

/** Of all threads, so a slice includes the garbage collection that runs beside it. */
function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const { runSlice } = Forecaster.prototype;
let [spentMs, longestMs, starts] = [0, 0, undefined];

Forecaster.prototype.runSlice = function (lengthMs) {
  const [cpuBefore, begunAt] = [cpuMs(), performance.now()];
  runSlice.call(this, lengthMs);
  spentMs += cpuMs() - cpuBefore;
  longestMs = Math.max(longestMs, performance.now() - begunAt);
  starts = this.kept ?? this.running?.forecast.starts;
};

setInterval(() => {
  if (starts === undefined) return;
  const likely = [...starts.byJob.values()].filter(({ likelyAt }) => likelyAt !== null);
  console.log(
    `forecasts took ${((100 * spentMs) / cpuMs()).toFixed(1)} % of the CPU time, ` +
      `longest slice ${(longestMs / 1000).toFixed(1)} s, ` +
      `a likely start for ${likely.length} of ${starts.byJob.size} jobs`,
  );
}, 1000).unref();

await import("../../../dist/cli/main.js");
