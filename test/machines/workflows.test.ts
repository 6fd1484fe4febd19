import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { connectPool } from "../../dist/bullmq/index.js";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";
import { recipe, workflowPool } from "./workflow-pool.js";

const folder = new Folder();
const untilGo = "until [ -e go ]; do sleep 0.5; done";
const foreground = (flags: string, script: string) =>
  `ganger pool submit --wait ${flags} -- sh -c '${script}'`;

test("submit --wait has the output and the exit code of a job, a gang, a retry and an array", async () => {
  const { shell } = await workflowPool(folder, "--cpus 8 --no-quarantine");
  for (const [flags, script, stdout, code, stderr] of [
    ["", "true", "", 0, /^$/],
    ["", String.raw`printf "\033[1m0.25"; exit 7`, "\x1b[1m0.25", 7, /failed/],
    ["--members 2", "echo $RANK", "0\n", 0, /^$/],
    ["--members 2", "exit $((RANK * 5))", "", 5, /failed/],
    ["--retries 1", "echo $GANGER_ATTEMPT; [ $GANGER_ATTEMPT = 2 ]", "1\n2\n", 0, /attempt 2/],
    [
      "--array 0,3,4",
      "echo $GANGER_ARRAY_INDEX; exit $GANGER_ARRAY_INDEX",
      "0\n3\n4\n",
      3,
      /1 of 3/,
    ],
    ["--json", "true", "", 2, /cannot be used with --json/],
  ] as const) {
    const run = shell(foreground(flags, script));
    expect([await run.exited, run.stdout], run.stderr).toEqual([code, stdout]);
    expect(run.stderr).toMatch(stderr);
  }
});

test("a signal, even a repeated one, or a closed output cancels the jobs of submit --wait", async () => {
  const { shell, states } = await workflowPool(folder, "--cpus 1");
  for (const [signal, flags] of Object.entries({
    SIGINT: "",
    SIGTERM: "--array 1-2",
    SIGHUP: "",
  })) {
    const run = shell(foreground(flags, `echo started; ${untilGo}`));
    await expect.poll(() => run.stdout).toBe("started\n");
    const repeat = setInterval(() => run.isRunning() && run.signal(signal), 2);
    expect(await run.exited.finally(() => clearInterval(repeat))).toBe(signal);
  }
  await shell(`${foreground("", "while echo y; do sleep 0.2; done")} | head -1`).exited;
  await expect.poll(states).toEqual(Array(5).fill("cancelled"));
});

test("a command in a job that has no pool names the flag that passes it", async () => {
  const { exit } = poolCommand(folder.path, { GANGER_JOB: "a" });
  for (const line of ["submit -- true", "jobs --pool other"]) {
    const output = await exit(2, line);
    expect(output).toContain("--env GANGER_DATABASE_URL");
    expect(output).not.toContain("start ganger pool serve");
  }
});

describe("with PostgreSQL", () => {
  async function open() {
    const postgres = await startPostgres();
    onTestFinished(() => postgres.remove());
    const env = { GANGER_DATABASE_URL: postgres.url };
    const pool = await workflowPool(folder, "--fair-share", env);
    pool.start("agent --name m --cpus 2 --gpus 0");
    const client = await connectPool({ connection: postgres.url, warn() {} });
    onTestFinished(() => client.close());
    await expect.poll(client.machines).toHaveLength(1);
    const states = async (filter = {}) => (await client.jobs(filter)).map(({ state }) => state);
    return { ...pool, client, states, env, url: postgres.url };
  }

  test("waiting commands outlast a full database, and share one connection with a colleague", async () => {
    const { url, submit, shellWith, read, write } = await open();
    const database = new pg.Client(url);
    await database.connect();
    onTestFinished(() => database.end());
    await database.query("CREATE ROLE people LOGIN CONNECTION LIMIT 0 IN ROLE ganger");
    const people = shellWith({ GANGER_DATABASE_URL: url.replace("ganger@", "people@") });
    const id = await submit("", `echo started | tee started; ${untilGo}`);
    await expect.poll(() => read("started")).not.toBe("");
    const waiters = [`wait ${id}`, `logs --follow ${id}`, "drain m --wait"].map((line) =>
      people.start(line),
    );
    for (const waiter of waiters)
      await expect.poll(() => waiter.output).toContain("too many connections");
    await database.query("ALTER ROLE people CONNECTION LIMIT 1");
    await expect.poll(() => waiters[1].output).toContain("started");
    await expect.poll(() => waiters[2].output).toContain("waiting for 1 member");
    await people.run("submit --name other -- true");
    await people.run("cancel other");
    write("go");
    for (const waiter of waiters) expect(await waiter.exited, waiter.output).toBe(0);
    expect(await people.exit(2, `wait ${id} --database ${url}x`)).toContain("does not exist");
  });

  test("make builds its targets across a restart of the scheduler, and Ctrl-C leaves no job", async () => {
    const { shell, write, read, states, server, serve } = await open();
    write("Makefile", `all: a b c\na b c:\n\t${untilGo}; echo $@ > $@\nx y z:\n\tsleep 600\n`);
    const build = shell(recipe("SHELL="));
    await expect.poll(states).toHaveLength(3);
    server.signal("SIGTERM");
    await server.exited;
    write("go");
    await serve("--fair-share");
    expect(await build.exited, build.stderr).toBe(0);
    expect(["a", "b", "c"].map(read)).toEqual(["a\n", "b\n", "c\n"]);

    const stopped = shell(`${recipe("SHELL=")} x y z`);
    await expect.poll(states).toHaveLength(6);
    stopped.signal("SIGINT");
    await stopped.exited;
    await expect.poll(() => states({ limit: 3 })).toEqual(Array(3).fill("cancelled"));
  });

  test("without a scheduler, submit --wait outlasts the timeout and queues its request once", async () => {
    const { url, shell, server, serve } = await open();
    server.signal("SIGTERM");
    await server.exited;
    const run = shell(foreground("", "echo done"));
    const database = new pg.Client(url);
    await database.connect();
    onTestFinished(() => database.end());
    const isQueued =
      "state = 'waiting' and queue = 'ganger.scheduler' and data::text like '%machines%'";
    const count = async (sql: string) =>
      (await database.query(`${sql} where ${isQueued}`)).rowCount;
    // As if a leader had taken the first copy, and died.
    await expect.poll(() => count("update bullmq.job set state = 'active'")).toBeGreaterThan(0);
    await expect.poll(() => run.stderr).toContain("still waiting");
    expect(await count("select from bullmq.job")).toBe(1);
    await serve("--fair-share");
    expect([await run.exited, run.stdout]).toEqual([0, "done\n"]);
  });

  test("without a scheduler, a signal queues the cancellation of a whole array", async () => {
    const { url, shell, server, serve, states } = await open();
    const run = shell(foreground("--gpus 1 --array 1-51", "true"));
    await expect.poll(() => run.stderr).toContain("waits until");
    server.signal("SIGTERM");
    await server.exited;
    run.signal("SIGTERM");
    const database = new pg.Client(url);
    await database.connect();
    onTestFinished(() => database.end());
    const queued = "select from bullmq.job where data::text like '%cancel%'";
    await expect.poll(async () => (await database.query(queued)).rowCount).toBeGreaterThan(0);
    run.signal("SIGKILL");
    await serve("--fair-share");
    await expect.poll(states).toEqual(Array(51).fill("cancelled"));
  });

  test("a command in a job submits and cancels for that job's user", async () => {
    const { client, submit, env, dir } = await open();
    await submit("--name task --gpus 1", "true");
    const script = "./ganger pool submit --name task --gpus 1 -- true && ./ganger pool cancel task";
    const job = { user: "u1", env, each: { vcore: 1 }, cwd: dir, data: ["sh", "-c", script] };
    const { queue } = await client.ended((await client.submit(job)).id);
    expect(await client.jobs({ name: "task" })).toMatchObject([
      { state: "waiting" },
      { state: "cancelled", user: "u1", queue },
    ]);
  });
});
