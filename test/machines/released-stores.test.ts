import { join } from "node:path";
import pg from "pg";
import { afterAll, expect, test } from "vitest";
// From the source, like the pool that the shared assertions open.
import { postgresStore } from "../../src/postgres/index.js";
import { readFixture, releasesWith, unpackRelease } from "../compatibility/fixtures.js";
import { expectPoolToResume } from "../compatibility/resume-pool.js";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";

const folder = new Folder();
const server = await startPostgres();
afterAll(() => server.remove());

/** Starts `serve` in a copy of a release's pool folder, and waits until it takes jobs. */
async function serveFolderOf(release: string, flags = "", variables = {}) {
  const cwd = join(folder.path, release);
  unpackRelease(release, cwd);
  const command = poolCommand(cwd, variables);
  const gpus = flags.includes("--gpus") ? "" : " --gpus 0";
  const serve = command.start(`serve --name desk --cpus 2${gpus} ${flags}`.trim());
  await expect.poll(() => serve.output).toContain("takes jobs");
  return command;
}

test.each(releasesWith("postgres.json"))(
  "the killed pool of release %s resumes from PostgreSQL",
  async (release) => {
    const expected = JSON.parse(readFixture(release, "postgres.json"));
    const client = new pg.Client(server.url);
    await client.connect();
    const reset = `DROP SCHEMA IF EXISTS ${expected.schema} CASCADE;`;
    await client.query(reset + readFixture(release, "postgres.sql")).finally(() => client.end());
    await expectPoolToResume(
      await postgresStore(server.url, { schema: expected.schema }),
      expected,
    );
  },
);

test("`ganger pool serve` continues in the folder of release 9a131b8, with its logs", async () => {
  unpackRelease("9a131b8", folder.path);
  const { start, run } = poolCommand(folder.path, { RESUMED: "again" });
  const serve = start("serve --name desk --cpus 2 --gpus 0");
  await expect.poll(() => serve.output).toContain("takes jobs");
  await run("wait train");
  expect(JSON.parse(await run("jobs --json"))).toMatchObject([
    { name: "count", user: "user-a", state: "succeeded" },
    { name: "train", user: "user-a", state: "succeeded" },
  ]);
  const logs = async (line: string) =>
    (await run(`logs ${line}`)).replace(/^ganger: warning: .* belongs to user-a\n/m, "");
  expect(await logs("train --attempt 1")).toBe("grün in / at first\n");
  expect(await logs("train")).toBe("grün in / again\n");
  expect(await logs("count")).toMatch(/^1\n2\n.*\n\[3072 bytes omitted\]\n.*\n999\n1000\n$/s);
});

test("the folder of release e4be8a1 keeps its attempts, its array and its user's queue", async () => {
  const { run, exit } = await serveFolderOf("e4be8a1", "--fair-share --keep-logs 3650d");
  const { jobs } = JSON.parse(readFixture("e4be8a1", "local.json"));
  expect(JSON.parse(await run("jobs --json"))).toMatchObject(
    jobs.map(({ why, at, endedAt, forecast, ...kept }) => kept),
  );
  const [broken, firstRun] = jobs;
  await exit(7, "wait", broken.id);
  expect(await run("logs --attempt 1", broken.id)).toContain("attempt 1\n");
  const [array] = firstRun.id.split("_");
  await run("resume desk");
  await run("wait", array);
  // A member gets no RANK with --own-workers.
  for (const index of [3, 17])
    expect(await run(`logs ${array}_${index}`)).toContain(`run ${index} rank none\n`);
});

test("the folder of release 374d92d remembers which run of an array was rerun", async () => {
  const { run, exit } = await serveFolderOf("374d92d", "--keep-logs 3650d", { REPAIRED: "yes" });
  const { jobs, array, copy } = JSON.parse(readFixture("374d92d", "local.json"));
  expect(JSON.parse(await run("jobs --json"))).toMatchObject(
    jobs.map(({ why, at, endedAt, forecast, ...kept }) => kept),
  );
  expect(await exit(2, "rerun", array)).toContain("done already");
  await run("resume desk");
  await run("wait", copy);
  for (const id of [array, copy]) expect(await run(`logs ${id}_1`)).toContain("run 1\n");
});

test("the folder of release 184867b keeps the queue of jobs with --after, and its numeric user", async () => {
  const { run } = await serveFolderOf("184867b", "--fair-share --keep-logs 3650d");
  const { jobs } = JSON.parse(readFixture("184867b", "local.json"));
  const listed = JSON.parse(await run("jobs --json"));
  expect(listed).toMatchObject(jobs.map(({ why, at, endedAt, forecast, ...kept }) => kept));
  const [foreground, , orphan, , report] = listed;
  expect([orphan, report]).toMatchObject([
    { state: "failed", user: "1001", queue: "root.1001" },
    { state: "waiting", user: "1001", queue: "root.1001" },
  ]);
  await run("resume desk");
  await run("wait", report.id);
  expect(await run("logs", foreground.id)).toContain("in the foreground\n");
});

test("the folder of release 9bf78bb remembers which job was submitted with --wait", async () => {
  const { run } = await serveFolderOf("9bf78bb", "--keep-logs 3650d");
  const { jobs } = JSON.parse(readFixture("9bf78bb", "local.json"));
  expect(JSON.parse(await run("jobs --json"))).toMatchObject(
    jobs.map(({ why, at, endedAt, forecast, ...kept }) => kept),
  );
  const [done, foreground, background] = jobs;
  await run("resume desk");
  for (const { id } of [foreground, background]) await run("wait", id);
  expect(await run("logs", done.id)).toContain("in the foreground\n");
  expect(await run("logs", foreground.id)).toContain("foreground: 1\n");
  expect(await run("logs", background.id)).toContain("foreground: no\n");
});

test("the folder of release 1fab378 keeps a job's maximum run time, and an extended limit", async () => {
  const { run } = await serveFolderOf("1fab378");
  const { jobs } = JSON.parse(readFixture("1fab378", "local.json"));
  const listJobs = async () => JSON.parse(await run("jobs --json"));
  expect(await listJobs()).toMatchObject(jobs.map(({ why, at, forecast, ...kept }) => kept));
  await run("resume desk");
  await expect.poll(listJobs).toMatchObject([
    { name: "capped", state: "failed", why: expect.stringContaining("maximum run time") },
    { name: "extended", state: "succeeded" },
  ]);
});

test("the folder of release fe09f20 remembers which job is a service", async () => {
  const { run } = await serveFolderOf("fe09f20");
  const { jobs } = JSON.parse(readFixture("fe09f20", "local.json"));
  const listed = JSON.parse(await run("jobs --json"));
  expect(listed).toMatchObject(jobs.map(({ why, at, forecast, ...kept }) => kept));
  expect(listed.filter(({ service }) => service)).toMatchObject([{ name: "web" }]);
});

test("the folder of release 7b95612 remembers which failure was shown", async () => {
  const { run, exit } = await serveFolderOf("7b95612");
  const { jobs } = JSON.parse(readFixture("7b95612", "local.json"));
  expect(JSON.parse(await run("jobs --json"))).toMatchObject(
    jobs.map(({ why, at, forecast, ...kept }) => kept),
  );
  await run("resume desk");
  await run("wait shown");
  expect(await exit(2, "wait unseen")).toContain("ambiguous");
});

test("the folder of release 625d698 keeps parts of a GPU, and a job's launcher", async () => {
  const { run } = await serveFolderOf("625d698", "--gpus 1 --ignore-gpu-use --keep-logs 3650d");
  const { jobs } = JSON.parse(readFixture("625d698", "local.json"));
  const listJobs = async () => JSON.parse(await run("jobs --json"));
  expect(await listJobs()).toMatchObject(jobs.map(({ why, at, forecast, ...kept }) => kept));
  await run("resume desk");
  for (const { id } of jobs) await run("wait", id);
  const [quarter, left, right, led] = await listJobs();
  expect(await run("logs", quarter.id)).toContain("quarter on GPU 0\n");
  expect([quarter, left, right].flatMap(({ attempts }) => attempts)).toMatchObject(
    [0.25, 0.5, 0.5].map((gpu) => ({ devices: { gpu: [0] }, parts: { gpu } })),
  );
  expect(right.startedAt).toBeLessThan(left.endedAt);
  expect(led.members).toMatchObject([{ state: "succeeded" }, { state: "stopped" }]);
});
