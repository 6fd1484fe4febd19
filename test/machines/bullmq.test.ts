import { setTimeout as sleep } from "node:timers/promises";
import { bullmqExecutor, connectPool, runAgent, runProcess } from "ganger/bullmq";
import { NonRetryableError, openPool } from "ganger/host";
import { MemoryStore } from "ganger/testing";
import { Redis } from "ioredis";
import pg from "pg";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { startPostgres, startRedis } from "./servers.mjs";

const servers = { postgres: await startPostgres(), redis: await startRedis() };
afterAll(() => Promise.all(Object.values(servers).map((server) => server.remove())));

const each = { gpu: 1 };
const untilAborted = ({ signal }) =>
  new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
let pools = 0;

/** The clients of a pool that have a queue in the database. */
async function countClients({ connection, prefix }): Promise<number> {
  if (connection.startsWith("redis")) {
    const redis = new Redis(connection);
    const keys = await redis.keys(`*:${prefix}.client.*:events`).finally(() => redis.quit());
    return keys.length;
  }
  const database = new pg.Client(connection);
  await database.connect();
  const query = "select distinct queue from bullmq.event where queue like $1";
  return (await database.query(query, [`${prefix}.client.%`]).finally(() => database.end()))
    .rowCount;
}

describe.each(Object.keys(servers))("on %s", (name) => {
  /** A pool, a client and an agent in this process. */
  async function start(run, agentOptions = {}) {
    const warnings: string[] = [];
    const warn = (message: string) => warnings.push(message);
    const options = { connection: servers[name].url, prefix: `pool${pools++}`, warn };
    const closing = (part) => {
      onTestFinished(() => part.close());
      return part;
    };
    const store = new MemoryStore();
    const lead = () => openPool({ ...bullmqExecutor(options), store, warn }).then(closing);
    const join = (name: string) => {
      const machine = { name, capacity: { gpu: 2 }, labels: { rack: "r1" } };
      return runAgent({ ...options, machine, run, ...agentOptions }).then(closing);
    };
    const [agent, client] = [await join("a"), await connectPool(options).then(closing)];
    return { agent, client, pool: await lead(), lead, join, warnings, options };
  }

  test("a client submits, watches and cancels, and gets results and logs unchanged", async () => {
    const data = { z: "a\0b \ud83d '\"", a: [null] };
    const kinds: string[] = [];
    const { client, warnings } = await start(async (member) => {
      member.log(`rank ${member.index}\n`);
      member.log("é".repeat(20_000));
      if (member.data === "invalid") throw new NonRetryableError("bad input");
      if (member.data !== "wait") return [member.data, member.devices];
      member.signal.onabort = () => kinds.push(member.signal.reason.kind);
      return untilAborted(member);
    });
    const { id } = await client.submit({ members: 2, each, data, selector: { rack: "r1" } });
    const { results } = await client.ended(id);
    expect(JSON.stringify(results)).toBe(JSON.stringify([0, 1].map((i) => [data, { gpu: [i] }])));
    expect(await client.logs(id, 1)).toBe(`rank 1\n${"é".repeat(20_000)}`);

    await client.submit({ id: "wait", each, data: "wait", after: [id] });
    await expect.poll(() => client.logs("wait")).toContain("rank 0");
    const states: string[] = [];
    for await (const { state } of client.watch("wait"))
      if (states.push(state) === 1) await client.cancel("wait");
    expect([states, kinds]).toEqual([["running", "cancelled"], ["cancelled"]]);

    await client.submit({ id: "invalid", each, data: "invalid", retries: 9 });
    expect((await client.ended("invalid")).why).toBe("member 0 failed on a: bad input");
    await expect(client.submit({ each: { gpu: -1 } })).rejects.toThrow("each.gpu must be");
    await expect(client.cancel("typo")).rejects.toThrow('there is no job "typo"');
    expect([await client.job("typo"), warnings]).toEqual([undefined, []]);
  });

  test("windows, flavors, checkpoints and priorities pass between the processes", async () => {
    const windows = [{ startAt: 2 ** 50 }];
    const run = (member) => {
      member.log(member.flavor);
      member.checkpointed();
      return untilAborted(member);
    };
    const { client, pool } = await start(run, { machine: { name: "a", capacity: each, windows } });
    const queues = [{ name: "jobs", submitacl: "*" }];
    await pool.setQueues({
      partitions: [{ flavorresources: ["gpu"], flavors: [{ name: "any" }], queues }],
    });
    await client.submit({ id: "a", each, flavors: ["any"] });
    await client.setPriority("a", 7);
    const app = () => pool.scheduler.state.partitions[0].applications.get("a");
    await expect.poll(() => app().submission.checkpointAt).toBeGreaterThan(0);
    await expect.poll(() => client.logs("a")).toBe("any");
    expect(app().allocations.get("0.1.1").shape.priority).toBe(7);
    expect(pool.scheduler.state.partitions[0].nodes.get("a").windows).toEqual(windows);
  });

  test("a new leader attaches, and gets a result from while there was none", async () => {
    const finishes: ((result: string) => void)[] = [];
    const { client, pool, lead, options } = await start(
      () => new Promise((it) => finishes.push(it)),
    );
    await client.submit({ id: "a", members: 2, each });
    const ended = client.ended("a");
    await expect.poll(() => finishes.length).toBe(2);
    await pool.close();
    finishes[0]("early");
    const impatient = await connectPool({ ...options, timeout: 1 });
    await expect(impatient.jobs()).rejects.toThrow("no scheduler answered");
    await impatient.close();
    await lead();
    finishes[1]("late");
    expect([(await ended).results, finishes.length]).toEqual([["early", "late"], 2]);
  });

  test("a second agent of a machine joins when the first leaves, which uses no retry", async () => {
    const { client, agent, join, warnings } = await start((member) => {
      member.log("started");
      return member.attempt === 1 ? untilAborted(member) : Promise.resolve();
    });
    await client.submit({ id: "a", each });
    await expect.poll(() => client.logs("a")).toBe("started");
    await join("a");
    await expect.poll(() => warnings).toEqual([expect.stringContaining("has a second agent")]);
    await agent.close();
    expect(await client.ended("a")).toMatchObject({
      state: "succeeded",
      members: [{ attempt: 2 }],
    });
  });

  test("a submission whose id is null makes one job, however often it is repeated", async () => {
    const { client, pool, lead } = await start(async () => undefined);
    await pool.close();
    const submitted = client.submit({ id: null, each });
    await sleep(2000);
    await lead();
    const { id } = await submitted;
    expect((await client.jobs()).map((job) => job.id)).toEqual([id]);
  });

  test("a submission that has timed out is repeated with its id, and makes one job", async () => {
    const { client, pool, lead, options } = await start(async () => undefined);
    await pool.close();
    const hasty = await connectPool({ ...options, timeout: "1s" });
    await expect(hasty.submit({ id: "once", each })).rejects.toThrow();
    await lead();
    await client.submit({ id: "once", each });
    await hasty.close();
    expect((await client.jobs()).map(({ id }) => id)).toEqual(["once"]);
  });

  test("a client that is closed during a call leaves no queue, also once the reply is due", async () => {
    const { client, options } = await start(untilAborted);
    const { id } = await client.submit({ each });
    const waiter = await connectPool(options);
    const ended = waiter.ended(id).catch(({ message }) => message);
    await waiter.job(id);
    expect(await countClients(options)).toBe(2);
    await waiter.close();
    expect(await ended).toBe("this connection was closed");
    await client.cancel(id);
    await client.ended(id);
    await client.jobs();
    expect(await countClients(options)).toBe(1);
  });

  test("a result that an agent cannot send is reported by the pool", async () => {
    const { client, warnings } = await start(async ({ index }) => [1n, "x".repeat(20_000)][index]);
    const { state, members } = await client.ended((await client.submit({ members: 2, each })).id);
    const problems = [/is not JSON/, /is longer than 16384/].map((it) => expect.stringMatching(it));
    expect([state, members.map(({ error }) => error)]).toEqual(["succeeded", problems]);
    expect(warnings).toEqual(expect.arrayContaining(problems));
  });

  test("a closed agent keeps its machine until its members have stopped", async () => {
    const events: string[] = [];
    const run = async (member) => {
      events.push(`started on ${member.machine}`);
      if (member.attempt > 1) return;
      await untilAborted(member).catch(() => sleep(12_000));
      events.push("stopped");
    };
    const { client, agent, join } = await start(run, { heartbeatTimeout: "8s" });
    await client.submit({ id: "a", each });
    await expect.poll(() => events).toEqual(["started on a"]);
    await join("b");
    await agent.close();
    await client.ended("a");
    expect(events).toEqual(["started on a", "stopped", "started on b"]);
  });

  test("a process gets only GPUs that are visible to its agent", async () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const { client } = await start(runProcess);
    const job = { each: { gpu: 2 }, data: ["printenv", "CUDA_VISIBLE_DEVICES"] };
    const run = async (visible: string) => {
      vi.stubEnv("CUDA_VISIBLE_DEVICES", visible);
      return client.ended((await client.submit(job)).id);
    };
    expect(await client.logs((await run("4,GPU-8f2a")).id)).toBe("4,GPU-8f2a\n");
    expect((await run("4")).why).toMatch(/more GPUs than its CUDA_VISIBLE_DEVICES=4 lists/);
  });

  test("a machine that is removed joins again only once its members have stopped", async () => {
    const events: string[] = [];
    const { client, pool } = await start(
      async (member) => {
        events.push("started");
        if (member.attempt > 1) return;
        await untilAborted(member).catch(() => sleep(3000));
        events.push("stopped");
      },
      { heartbeatTimeout: "30s" },
    );
    await client.submit({ id: "a", each });
    await expect.poll(() => events).toEqual(["started"]);
    await pool.removeMachine("a");
    await client.ended("a");
    expect(events).toEqual(["started", "stopped", "started"]);
  });

  test("an agent without a database stops its members, and joins again", async () => {
    const kinds: string[] = [];
    const run = async (member) => {
      kinds.push("started");
      if (member.attempt === 1) await untilAborted(member).catch(({ kind }) => kinds.push(kind));
    };
    const { client } = await start(run, { heartbeatTimeout: "8s" });
    await client.submit({ id: "a", each });
    await expect.poll(() => kinds).toEqual(["started"]);
    await servers[name].crash();
    await expect.poll(() => kinds).toEqual(["started", "machine"]);
    await servers[name].start();
    expect(await client.ended("a")).toMatchObject({
      state: "succeeded",
      members: [{ attempt: 2 }],
    });
  });

  test("a process gets its data as arguments, and leaves nothing behind", async () => {
    const { client } = await start((member) => runProcess(member, { killAfter: 200 }));
    const run = async (...data: string[]) => {
      const { id, why } = await client.ended((await client.submit({ each, data })).id);
      return [why, await client.logs(id)];
    };
    expect(await run("echo", "$RANK; `id`")).toEqual(["all members succeeded", "$RANK; `id`\n"]);
    const script = 'echo "$RANK/$WORLD_SIZE $MASTER_ADDR $CUDA_VISIBLE_DEVICES" >&2; exit 3';
    expect((await run("sh", "-c", script))[0]).toBe("member 0 failed on a: exit 3: 0/1 a 0");
    expect((await run("no such program"))[0]).toMatch(/ENOENT/);
    expect((await run())[0]).toMatch(/a command must be an array of strings/);
    expect((await run("sh", "-c", "kill -9 $PPID; sleep 1000"))[0]).toMatch(/supervisor.*killed/);

    const deaf = ["sh", "-c", "trap '' TERM; sleep 1000 & echo $!; wait"];
    await client.submit({ id: "deaf", each, data: deaf });
    await expect.poll(() => client.logs("deaf")).not.toBe("");
    await client.cancel("deaf");
    expect((await client.ended("deaf")).state).toBe("cancelled");
    const [, state] = await run("ps", "-o", "stat=", "-p", (await client.logs("deaf")).trim());
    expect(state).toMatch(/^(Z.*\n)?$/);
  });

  test("a database that is down at the start is an error", async () => {
    const connection = servers[name].url;
    await servers[name].crash();
    onTestFinished(() => servers[name].start());
    const machine = { name: "a", capacity: each };
    const message = /cannot connect to BullMQ's database.*ECONNREFUSED/;
    await expect(connectPool({ connection })).rejects.toThrow(message);
    await expect(runAgent({ connection, machine })).rejects.toThrow(message);
    await expect(openPool(bullmqExecutor({ connection }))).rejects.toThrow(message);
    await expect(connectPool({})).rejects.toThrow("`connection` must be");
  });
});
