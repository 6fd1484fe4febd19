// Jobs per second of the pool and of plain BullMQ, on one PostgreSQL server that it starts itself:
//
//   npm run build && node test/bench/machines.mjs [SECONDS] [ROUNDS]
//
// On each side, 100 submitters add a job that does nothing, wait for its end, and add the next.
// Workers, agents and the scheduler are processes of their own. The sides alternate in each round.
// BullMQ's submitters hear of an end through a pipe, which is faster than its QueueEvents.
import { fork } from "node:child_process";
import { once } from "node:events";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { createPostgresBackend, withBackend } from "bullmq";
import { bullmqExecutor, connectPool, runAgent } from "ganger/bullmq";
import { openPool } from "ganger/host";
import { postgresStore } from "ganger/postgres";
import { startPostgres } from "../machines/servers.mjs";

const submitters = 100;
const warmUpMs = 3000;
const { Queue, Worker } = withBackend(createPostgresBackend);
const bullmqOptions = (url) => ({ connection: { connectionString: url, migrate: true } });

/** The child processes. Each answers one message with its longest delay of the event loop. */
const roles = {
  worker: (url, name) =>
    new Worker(name, async () => {}, { ...bullmqOptions(url), concurrency: submitters }).on(
      "completed",
      ({ id }) => process.send({ id }),
    ),
  agent: (connection, prefix) => {
    const machine = { name: "m", capacity: { vcore: submitters } };
    return runAgent({ connection, prefix, machine, run: async () => {} });
  },
  scheduler: async (connection, prefix) => {
    const store = await postgresStore(connection, { schema: prefix });
    return openPool({ ...bullmqExecutor({ connection, prefix }), store });
  },
};

/** Each returns a function that runs one job, and one that closes the side. */
const sides = {
  async bullmq(url, name, start) {
    const queue = new Queue(name, bullmqOptions(url));
    await queue.waitUntilReady();
    const ends = new Map();
    (await start("worker")).on("message", ({ id }) => ends.get(id)?.());
    let count = 0;
    const runJob = async () => {
      const jobId = `job-${count++}`;
      const ended = new Promise((resolve) => ends.set(jobId, resolve));
      await Promise.all([queue.add("job", {}, { jobId }), ended]);
      ends.delete(jobId);
    };
    return { runJob, close: () => queue.close() };
  },
  async ganger(connection, prefix, start) {
    await start("agent");
    await start("scheduler");
    const client = await connectPool({ connection, prefix });
    const runJob = async () => {
      const { id } = await client.submit({ each: { vcore: 1 } });
      const { state, why } = await client.ended(id);
      if (state !== "succeeded") throw new Error(why);
    };
    return { runJob, close: () => client.close() };
  },
};

async function measure(side, url, name, seconds) {
  const children = [];
  const start = async (role) => {
    children.push(fork(import.meta.filename, [role, url, name]));
    await once(children.at(-1), "message");
    return children.at(-1);
  };
  try {
    const { runJob, close } = await sides[side](url, name, start);
    const from = performance.now() + warmUpMs;
    const until = from + seconds * 1000;
    let jobs = 0;
    const submit = async () => {
      while (performance.now() < until) {
        await runJob();
        if (performance.now() >= from && performance.now() < until) jobs += 1;
      }
    };
    await Promise.all(Array.from({ length: submitters }, submit));
    children.at(-1).send("report");
    const [longestDelayMs] = await once(children.at(-1), "message");
    await close();
    return { perSecond: Math.round(jobs / seconds), longestDelayMs };
  } finally {
    for (const child of children) child.kill("SIGKILL");
  }
}

const [first = "10", ...rest] = process.argv.slice(2);
if (Object.hasOwn(roles, first)) {
  await roles[first](...rest);
  const delays = monitorEventLoopDelay({ resolution: 1 });
  setTimeout(() => delays.enable(), warmUpMs);
  process.on("message", () => process.send(Math.round(delays.max / 1e6)));
  process.send("ready");
} else {
  const server = await startPostgres();
  const ratios = [];
  try {
    for (let round = 0; round < Number(rest[0] ?? 3); round++) {
      const results = {};
      for (const side of round % 2 === 0 ? ["bullmq", "ganger"] : ["ganger", "bullmq"]) {
        results[side] = await measure(side, server.url, `${side}${round}`, Number(first));
        const { perSecond, longestDelayMs } = results[side];
        console.log(`${side}: ${perSecond} jobs/s; longest event loop delay ${longestDelayMs} ms`);
      }
      ratios.push(results.ganger.perSecond / results.bullmq.perSecond);
    }
  } finally {
    await server.remove();
  }
  console.log(`ganger / bullmq: ${ratios.map((ratio) => ratio.toFixed(2)).join(", ")}`);
}
