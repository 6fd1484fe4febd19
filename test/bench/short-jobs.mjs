// CPU time per job of a backlog of short jobs, on a PostgreSQL server that it starts itself (Linux):
//
//   npm run build && node test/bench/short-jobs.mjs [--processes] [JOBS...]
//
// A client submits all jobs at once, and waits for each. `ganger pool serve` places them on four
// agents of eight cores. A job logs one line; with --processes it is a real `echo` under its
// supervisor. Each size gets new processes, and 200 jobs that are not measured.
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { connectPool, runAgent, runProcess } from "ganger/bullmq";
import { startPostgres } from "../machines/servers.mjs";

const options = { processes: { type: "boolean" }, agents: { type: "boolean" } };
const { values, positionals } = parseArgs({ options, allowPositionals: true });

/** Of a process and its children, whether they have ended or not. A clock tick is 10 ms. */
function cpuMsOf({ pid }) {
  let ticks = 0;
  for (const name of readdirSync("/proc").filter(Number)) {
    try {
      const fields = readFileSync(`/proc/${name}/stat`, "utf8").split(") ").at(-1).split(" ");
      if ([name, fields[1]].includes(`${pid}`))
        for (const field of fields.slice(11, 15)) ticks += Number(field);
    } catch {
      // It has ended.
    }
  }
  return ticks * 10;
}

async function runJobs(client, length) {
  const run = async () => {
    const { id } = await client.submit({ each: { vcore: 1 }, data: ["echo", "done"] });
    const { state, why } = await client.ended(id);
    if (state !== "succeeded") throw new Error(why);
  };
  await Promise.all(Array.from({ length }, run));
}

async function measure(jobs) {
  const server = await startPostgres();
  const logs = mkdtempSync(join(tmpdir(), "ganger-logs-"));
  const main = new URL("../../dist/cli/main.js", import.meta.url);
  const leader = fork(main, ["pool", "serve", "--database", server.url]);
  const agents = fork(import.meta.filename, [
    "--agents",
    server.url,
    logs,
    ...(values.processes ? ["--processes"] : []),
  ]);
  const exits = [leader, agents].map((child) => once(child, "exit"));
  const client = await connectPool({ connection: server.url, timeout: "10m" });
  const read = () => {
    const { user, system } = process.cpuUsage();
    return {
      leader: cpuMsOf(leader),
      agents: cpuMsOf(agents),
      database: cpuMsOf(server.child),
      client: (user + system) / 1000,
    };
  };
  try {
    await runJobs(client, 200);
    const [before, startedAt] = [read(), performance.now()];
    await runJobs(client, jobs);
    const parts = Object.entries(read()).map(([name, ms]) => [name, (ms - before[name]) / jobs]);
    const total = parts.reduce((sum, [, ms]) => sum + ms, 0);
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
    const details = parts.map(([name, ms]) => `${name} ${ms.toFixed(2)}`).join(", ");
    console.log(
      `${jobs} jobs succeeded in ${seconds} s: ${total.toFixed(2)} CPU ms per job (${details})`,
    );
    return total;
  } finally {
    await client.close();
    for (const child of [leader, agents]) child.kill();
    await Promise.all(exits);
    await server.remove();
    rmSync(logs, { recursive: true });
  }
}

if (values.agents) {
  const [connection, logs] = positionals;
  const run = values.processes ? runProcess : async ({ log }) => log("done\n");
  for (const name of "abcd")
    await runAgent({
      connection,
      machine: { name, capacity: { vcore: 8 } },
      run,
      logFolder: join(logs, name),
    });
} else {
  const sizes = positionals.length > 0 ? positionals.map(Number) : [1000, 10_000];
  if (!sizes.every((size) => Number.isInteger(size) && size > 0))
    throw new Error("JOBS must be positive integers");
  const costs = [];
  for (const size of sizes) costs.push(await measure(size));
  console.log(`CPU time per job, last size / first: ${(costs.at(-1) / costs[0]).toFixed(2)}`);
}
