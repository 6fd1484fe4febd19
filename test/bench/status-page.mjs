// The CPU time and size of the status page with 5,000 nodes and 50,000 jobs, beside another build:
// node test/bench/status-page.mjs DIR [PART_OF_A_CASE'S_NAME]
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { distOf, ownDist } from "./dist-of.mjs";

const [other, only = ""] = process.argv.slice(2);
if (other === undefined) throw new Error("name the build to compare with");
const range = (length) => Array.from({ length }, (_, i) => i);
const [nodes, jobs, rounds] = [5000, 50_000, 9];

/** A cluster on which each job needs one GPU. `change` submits a job, so that no cache applies. */
async function open(dist, kind, gpus) {
  const load = (name) => import(pathToFileURL(join(dist, name, "index.js")));
  const [host, { ManualClock }, watch] = await Promise.all(["host", "testing", "watch"].map(load));
  const clock = new ManualClock(0);
  const machines = range(nodes).map((i) => ({ name: `n${i}`, capacity: { gpu: gpus, vcore: 64 } }));
  const job = (i) => ({ id: `job-${i}`, user: `user-${i % 50}`, each: { gpu: 1, vcore: 2 } });
  if (kind === "pool") {
    const pool = await host.openPool({ clock, machines, start: () => new Promise(() => {}) });
    const change = (i) => pool.submit({ ...job(i), name: `name-${i % 1000}` });
    await Promise.all(range(jobs).map(change));
    const placed = () => pool.jobs.filter(({ state }) => state === "running").length;
    while (placed() < Math.min(jobs, nodes * gpus)) await new Promise((go) => setTimeout(go, 500));
    return { watch, scheduler: pool.scheduler, details: watch.poolDetails?.(pool), change };
  }
  const scheduler = host.createScheduler({ clock });
  const requests = (i) => host.jobRequests({ ...job(i), queue: "root.default" });
  scheduler.submit([...machines.map(host.machineRequest), ...range(jobs).flatMap(requests)]);
  return { watch, scheduler, change: (i) => scheduler.submit(requests(i)) };
}

/** Returns a function that times one request. A handler calls `findOutage` before it answers. */
function timerOf({ watch, scheduler, details }) {
  let before;
  const findOutage = () => {
    before = process.cpuUsage();
  };
  const handler = watch.statusHandler(scheduler, { ...details, findOutage });
  return (url) =>
    new Promise((resolve) => {
      const end = (body) => {
        const { user, system } = process.cpuUsage(before);
        // The handler reads this clock next, and would pause for nine times as long as it worked.
        performance.now = () => {
          delete performance.now;
          return -Infinity;
        };
        resolve({ ms: (user + system) / 1000, kB: Buffer.byteLength(body) / 1000 });
      };
      handler({ method: "GET", url, headers: { host: "localhost" } }, { writeHead() {}, end });
    });
}

const cases = ["shim", "pool"].flatMap((kind) =>
  [1, 8, 11].map((gpus) => [`${kind}, ${Math.min(jobs, nodes * gpus)} running`, kind, gpus]),
);
for (const [name, kind, gpus] of cases.filter(([name]) => name.includes(only))) {
  const sides = [await open(ownDist, kind, gpus), await open(distOf(other), kind, gpus)];
  const timers = sides.map(timerOf);
  let next = jobs;
  for (const url of ["/", "/?job=job-4"]) {
    const results = [[], []];
    for (const _ of range(rounds))
      for (const [i, side] of sides.entries()) {
        await side.change(next++);
        results[i].push(await timers[i](url));
      }
    const first = `first: ${results.map(([{ ms }]) => ms.toFixed(0)).join(" / ")} ms`;
    const [own, old] = results.map((all) => all.sort((a, b) => a.ms - b.ms)[rounds >> 1]);
    const times = `${own.ms.toFixed(1)} ms / ${old.ms.toFixed(1)} ms = ${(own.ms / old.ms).toFixed(2)}`;
    console.log(
      name.padEnd(20),
      url.padEnd(12),
      times.padEnd(28),
      `${own.kB.toFixed(0)} kB`,
      first,
    );
  }
}
process.exit();
