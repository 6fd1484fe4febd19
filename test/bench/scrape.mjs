// The CPU time of one scrape of 900 leaves, as a ratio to another build: node test/bench/scrape.mjs DIST
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

const [other] = process.argv.slice(2);
if (other === undefined) throw new Error("name the dist folder of the build to compare with");
const range = (length) => Array.from({ length }, (_, i) => i);

async function metricsOf(dist, isBusy, hasQuotas) {
  const load = (name) => import(pathToFileURL(resolve(dist, name, "index.js")));
  const { createScheduler, jobRequests, machineRequest } = await load("host");
  const { ManualClock } = await load("testing");
  const { SchedulerMetrics } = await load("watch");
  const quota = hasQuotas && { resources: { guaranteed: { gpu: 1 }, max: { gpu: 8 } } };
  const leaves = range(30).map((i) => ({ name: `l${i}`, ...quota }));
  const queues = range(30).map((i) => ({ name: `p${i}`, queues: leaves }));
  const root = { name: "root", submitacl: "*", queues };
  const partitions = [{ placementrules: [{ name: "provided" }], queues: [root] }];
  const scheduler = createScheduler({ clock: new ManualClock(0), queues: { partitions } });
  const metrics = new SchedulerMetrics(scheduler);
  scheduler.submit(range(120).map((i) => machineRequest({ name: `n${i}`, capacity: { gpu: 8 } })));
  for (const i of range(isBusy ? 900 : 0)) {
    const queue = `root.p${i % 30}.l${Math.floor(i / 30)}`;
    scheduler.submit(jobRequests({ id: `j${i}`, each: { gpu: 1 }, queue }));
  }
  return metrics;
}

for (const isBusy of [false, true])
  for (const hasQuotas of [false, true]) {
    const builds = [join(import.meta.dirname, "../../dist"), other];
    const all = await Promise.all(builds.map((dist) => metricsOf(dist, isBusy, hasQuotas)));
    const totals = [0, 0];
    // The builds take turns, and the first two rounds warm up.
    for (const round of range(42))
      for (const [i, metrics] of all.entries()) {
        const before = process.cpuUsage();
        for (const _ of range(10)) Buffer.from(metrics.render());
        const { user, system } = process.cpuUsage(before);
        if (round >= 2) totals[i] += user + system;
      }
    const name = `${isBusy ? "busy" : "idle"} leaves ${hasQuotas ? "with" : "without"} quotas`;
    console.log(name.padEnd(28), (totals[0] / totals[1]).toFixed(2));
  }
