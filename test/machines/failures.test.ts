import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connectPool } from "ganger/bullmq";
import { afterAll, expect, onTestFailed, onTestFinished, test } from "vitest";
import { Random } from "../../src/sim/random.js";
import { Folder } from "../support/folder.js";
import { Program } from "./program.js";
import { startPostgres, startRedis } from "./servers.mjs";

const folder = new Folder();
const servers = { postgres: await startPostgres(), redis: await startRedis() };
afterAll(() => Promise.all(Object.values(servers).map((server) => server.remove())));

/** Two schedulers and three agents of two GPUs each, which are restarted whenever they exit. */
async function startCluster(prefix: string, queues: keyof typeof servers) {
  const connection = servers[queues].url;
  const env = { STORE: servers.postgres.url, QUEUES: connection, POOL: prefix };
  const start = (...words: string[]) => new Program(words, { env, restarts: true });
  const schedulers = [start("scheduler.mjs"), start("scheduler.mjs")];
  const agents = ["a", "b", "c"].map((name) => start("agent.mjs", name));
  onTestFailed(() => console.log([...schedulers, ...agents].map((it) => it.output).join("\n--\n")));
  const client = await connectPool({ connection, prefix, timeout: "3m", warn() {} });
  onTestFinished(() => client.close());
  await expect.poll(async () => (await client.capacity()).machines.length).toBe(3);
  const path = join(folder.path, prefix);
  mkdirSync(path);
  const since = ({ output }: Program) => Number(output.match(/(?<=leads since )\d+/g)?.at(-1) ?? 0);
  const script = join(import.meta.dirname, "programs/member.sh");
  const file = join(path, "events");
  return {
    agents,
    client,
    leader: () => schedulers.reduce((a, b) => (since(a) > since(b) ? a : b)),
    command: (seconds: number) => ["bash", script, path, `${seconds}`],
    /** Each as `JOB ATTEMPT RANK MACHINE`. */
    events: (kind: string): string[] =>
      (existsSync(file) && readFileSync(file, "utf8").match(RegExp(`(?<=^${kind} ).*`, "gm"))) ||
      [],
  };
}

test("a hung agent's member is killed in time, and no gang starts without it", async () => {
  const { agents, client, command, events } = await startCluster("hung", "postgres");
  await client.submit({ id: "long", each: { gpu: 1 }, data: command(1000) });
  await expect.poll(() => events("start")).toEqual(["long 1 0 a"]);
  agents[0].signal("SIGSTOP");
  // The gang keeps its places when the machine is removed, so it must leave one GPU for "long".
  const gang = await client.submit({ id: "gang", members: 3, each: { gpu: 1 }, data: command(0) });
  expect(gang.members.map(({ machine }) => machine)).toContain("a");
  await expect.poll(() => events("start")).toContainEqual(expect.stringMatching(/^long 2 0 [bc]/));
  agents[0].signal("SIGCONT");
  expect((await client.ended("gang")).state).toBe("succeeded");
  expect(events("start").filter((event) => event.startsWith("gang 1 "))).toEqual([]);
  expect(events("conflict")).toEqual([]);
  await client.cancel("long");
  await client.ended("long");
});

const seeds = (process.env["SEEDS"] ?? "1").split(",").map(Number);
const runs = seeds.flatMap((seed) => [["postgres", seed] as const, ["redis", seed + 100] as const]);

test.each(runs)("kills, pauses and restarts on %s, seed %i", async (queues, seed) => {
  const { agents, client, command, events, leader } = await startCluster(`s${seed}`, queues);
  const random = new Random(seed);
  const upTo = (max: number) => random.within({ min: 1, max });
  const pauses: Promise<void>[] = [];
  const pause = (program: Program, ms: number) => {
    program.signal("SIGSTOP");
    pauses.push(sleep(ms).then(() => program.signal("SIGCONT")));
  };
  const restart = async (server, ms: number) => {
    await server.crash();
    await sleep(ms);
    await server.start();
  };
  // Each pause and outage comes once within its lease, and once beyond it.
  const faults = [0, 1].flatMap((isLong) => [
    () => leader().signal("SIGKILL"),
    () => agents[upTo(3) - 1].signal("SIGKILL"),
    () => pause(leader(), isLong ? 6000 : 1000),
    () => pause(agents[upTo(3) - 1], isLong ? 11_000 : 1000),
    () => restart(servers[isLong ? queues : "postgres"], isLong ? 5000 : 0),
  ]);

  const submissions: Promise<{ id: string }>[] = [];
  while (faults.length > 0) {
    for (let i = 0; i < 3; i++) {
      const size = upTo(2) === 1 ? { each: { gpu: upTo(2) } } : { members: 3, each: { gpu: 1 } };
      submissions.push(client.submit({ ...size, retries: 3, data: command(upTo(20) / 10) }));
      await sleep(upTo(1500));
    }
    await faults.splice(upTo(faults.length) - 1, 1)[0]();
  }
  await Promise.all(pauses);
  const acknowledged = await Promise.all(submissions);
  const jobs = await Promise.all(acknowledged.map(({ id }) => client.ended(id)));

  expect((await client.jobs()).map(({ id }) => id).sort()).toEqual(jobs.map(({ id }) => id).sort());
  expect(events("conflict")).toEqual([]);
  const started = events("start").map((event) => event.replace(/ \S+$/, ""));
  expect(started.filter((attempt, i) => started.indexOf(attempt) !== i)).toEqual([]);
  for (const { id, state, why, members } of jobs) {
    // On a very slow machine, leases also end by themselves.
    if (state !== "succeeded") expect(why).toMatch(/machines in a row were lost/);
    else {
      const last = members.map((it) => `${id} ${members[0].attempt} ${it.index} ${it.machine}`);
      expect(events("end")).toEqual(expect.arrayContaining(last));
    }
  }
  expect(jobs.filter(({ state }) => state === "succeeded").length).toBeGreaterThan(jobs.length / 2);
});
