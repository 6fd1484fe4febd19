import { mkdirSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { connectPool } from "../../dist/bullmq/index.js";
import { localFolderOf, serveSocket, socketChannel } from "../../src/cli/pool/socket.js";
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
    ["", "echo oops >&2; exit 3", "oops\n", 3, /on m: exit 3\n$/],
    ["--members 2", "[ $RANK = 0 ] || { echo oops >&2; exit 3; }", "", 3, /exit 3: oops/],
    ["", "echo größe", "größe\n", 0, /^$/],
    ["", String.raw`printf "a\377"`, "a\uFFFD", 0, /not UTF-8/],
    ["", String.raw`printf "\n[5 bytes omitted]\n"`, "\n[5 bytes omitted]\n", 0, /^$/],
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
  })) {
    const run = shell(foreground(flags, `echo started; ${untilGo}`));
    await expect.poll(() => run.stdout).toBe("started\n");
    const repeat = setInterval(() => run.isRunning() && run.signal(signal), 2);
    expect(await run.exited.finally(() => clearInterval(repeat))).toBe(signal);
  }
  const endless = foreground("", "while echo y; do sleep 0.2; done");
  const piped = shell(`bash -o pipefail -c "${endless} | head -1"`);
  expect([await piped.exited, piped.stderr]).toEqual([141, ""]);
  await expect.poll(states).toEqual(Array(4).fill("cancelled"));
});

test("a second Ctrl-C says how to quit a cancellation that gets no answer", async () => {
  const { shell, server } = await workflowPool(folder, "--cpus 1");
  const run = shell(`sh -c "ulimit -c 0; exec ${foreground("--gpus 99", "true")}"`);
  await expect.poll(() => run.stderr).toContain("waits until");
  server.signal("SIGTERM");
  await server.exited;
  const interrupt = () => {
    run.signal("SIGINT");
    return run.stderr;
  };
  await expect.poll(interrupt).toContain("Ctrl-\\ quits");
  run.signal("SIGQUIT");
  expect(await run.exited).toBe("SIGQUIT");
});

test("submit --wait says if its output is incomplete", async () => {
  const { shell } = await workflowPool(folder, "--cpus 1 --max-log-size 1Ki");
  const long = shell(foreground("", "seq 9999"));
  expect(await long.exited).toBe(0);
  expect(long.stderr).toContain("part of the output is lost");
  const full = shell(`${foreground("", "echo a")} > /dev/full`);
  expect(await full.exited).toBe(2);
  expect(full.stderr).toMatch(/^ganger: cannot write the output.*\n$/);
});

test("a closed terminal cancels a foreground job", async () => {
  const { terminal, read, states } = await workflowPool(folder, "--cpus 1");
  const run = terminal(`${foreground("", `echo started; ${untilGo}`)} > log 2>&1`);
  await expect.poll(() => read("log")).toContain("started");
  run.signal("SIGKILL");
  await expect.poll(states).toEqual(["cancelled"]);
});

test.each([
  ["the guide's recipe", recipe("nohup")],
  ["no redirection", "nohup ganger pool submit --wait -- sh train.sh &"],
  ["wait", "ganger pool submit --name a -- sh train.sh; nohup ganger pool wait a &"],
])("under nohup, a command and its job outlast the terminal: %s", async (_, line) => {
  const { terminal, write, read, states } = await workflowPool(folder, "--cpus 1");
  write("train.sh", `sleep 2; echo up > started; ${untilGo}`);
  // The shell passes the hangup on to its jobs, as at a login, and stays to record the exit code.
  const hangUp = "trap 'kill -HUP $!; echo > go' HUP";
  write("login", `${hangUp}\n${line}\nwait $!; wait $!; echo $? > code`);
  const run = terminal("sh login");
  await expect.poll(() => read("started")).not.toBe("");
  run.signal("SIGKILL");
  await expect.poll(() => read("code")).not.toBe("");
  expect([read("code"), await states()]).toEqual(["0\n", ["succeeded"]]);
});

test("a job whose input would be dropped is not submitted", async () => {
  const { shell, write, states } = await workflowPool(folder, "--cpus 1");
  write("in", "echo a\n");
  for (const line of [
    "ganger pool submit --wait -- bash < in",
    "ganger pool submit --wait -- sort -o out < in",
    "ganger pool submit --array 0-1 -- cat < in",
    "ganger pool submit --wait -- python3 - <<END\nprint(1)\nEND",
    "cat in | ganger pool submit -- sh",
  ]) {
    write("line", line);
    const run = shell("sh line");
    expect([await run.exited, run.stderr], line).toEqual([2, expect.stringContaining("no input")]);
  }
  expect(await states()).toEqual([]);
});

test("the guide's rule for make builds its target", async () => {
  const { shell, write, read } = await workflowPool(folder, "--cpus 1");
  write("Makefile", recipe("$@.tmp"));
  write("a.txt", "2\n1\n");
  expect([await shell(`${recipe("SHELL=")} a.sorted`).exited, read("a.sorted")]).toEqual([
    0,
    "1\n2\n",
  ]);
});

test("only a cancelled foreground job keeps its place, until the waiting one is cancelled too", async () => {
  // In serve, a timer of five seconds ends when the test says so.
  const clock = folder.file(
    "clock.cjs",
    `const fs = require("node:fs");
    const real = setTimeout;
    if (process.argv.includes("serve"))
      globalThis.setTimeout = (callback, ms, ...rest) => {
        if (ms !== 5000) return real(callback, ms, ...rest);
        fs.appendFileSync("held", "x");
        process.once("SIGUSR2", callback);
      };`,
  );
  const pool = await workflowPool(folder, "--cpus 1", { NODE_OPTIONS: `--require ${clock}` });
  const { shell, submit, run, read, states, server } = pool;
  expect(await shell(foreground("", "true")).exited).toBe(0);
  const background = await submit("", `echo head > background; ${untilGo}`);
  await expect.poll(() => read("background")).not.toBe("");
  await run("cancel", background);

  const running = shell(foreground("", `echo $$; ${untilGo}`));
  await expect.poll(() => running.stdout).not.toBe("");
  const waiting = shell(foreground("", `echo head > target; ${untilGo}`));
  await expect.poll(states).toEqual(["succeeded", "cancelled", "running", "waiting"]);
  running.signal("SIGINT");
  await running.exited;
  await expect.poll(() => read("held")).toBe("x");
  expect(() => process.kill(Number(running.stdout), 0)).toThrow("ESRCH");
  expect((await states()).at(-1)).toBe("waiting");
  waiting.signal("SIGINT");
  await waiting.exited;
  server.signal("SIGUSR2");
  await expect.poll(states).toEqual(["succeeded", ...Array(3).fill("cancelled")]);
  expect(read("target")).toBe("");
});

test("a redirection that cannot carry data gives a warning, and others stay quiet", async () => {
  const { shell, write, read } = await workflowPool(folder, "--cpus 1");
  const job = foreground("", "echo a");
  write("in", "2\n1\n");
  for (const [line, warnings] of [
    [`${job} > out`, ["standard error"]],
    [`${job} >> out`, []],
    [`: > empty; ${job} < empty`, []],
    [`: | ${job}`, []],
    [`mkfifo open; ${job} 0<> open`, []],
    [`cat in | while read word; do ${job}; done`, []],
    ["echo 'ganger pool submit -- true' > script; bash < script", []],
    [`${job} > log 2>&1`, []],
    [`while read word; do ${job}; done < in`, []],
    // As GNU parallel does.
    [`exec > deleted; rm deleted; ${job}`, []],
    [`${job} < /dev/null > /dev/null`, []],
    [`${job} <&- >&- 2>&-`, []],
    [recipe("sort < in").replace("npx ", ""), []],
  ] as const) {
    write("line", line);
    const run = shell("sh line");
    expect([await run.exited, run.stderr.match(/.+/g) ?? []], line).toEqual([
      0,
      warnings.map((text) => expect.stringMatching(`${text}.*sh -c 'COMMAND < in > out'`)),
    ]);
  }
  expect([read("log"), read("out")]).toEqual(["a\n", "1\n2\n"]);
});

test("on a terminal, submit --wait passes control characters on, and logs escapes them", async () => {
  const { terminal } = await workflowPool(folder, "--cpus 1");
  const run = terminal(foreground("--name bar", String.raw`printf "batch\033[A"`));
  expect([await run.exited, run.stdout]).toEqual([0, expect.stringContaining("batch\x1b[A")]);
  const logs = terminal("ganger pool logs bar");
  expect([await logs.exited, logs.stdout]).toEqual([0, "batch\\u{1b}[A"]);
});

test.each([
  ["waits", "--gpus 1", /job \w+ waits: .*gpu/g],
  ["fits no machine", "--cpus 3", /job \w+ waits/g],
  ["runs", "", /started/g],
])(
  "a foreground job that %s says so once, and that the pool is away",
  async (state, flags, text) => {
    const { terminal, submit, server, serve, write } = await workflowPool(folder, "--cpus 2");
    await submit("--gpus 2", untilGo);
    const run = terminal(foreground(flags, `[ -e go ] || echo started; ${untilGo}`));
    await expect.poll(() => run.stdout.match(text)).not.toBeNull();
    server.signal("SIGTERM");
    await server.exited;
    await expect.poll(() => run.stdout).toContain("no scheduler");
    write("go");
    await serve("--cpus 3");
    expect(await run.exited, state).toBe(0);
    for (const once of [text, /no scheduler/g]) expect(run.stdout.match(once)).toHaveLength(1);
  },
);

test("the guide's shell has a GPU, and exit ends its job", async () => {
  const variables = { TERM: "xterm", TMPDIR: folder.path, HOME: folder.path, TMUX: undefined };
  const { shell, terminal, write, read, states } = await workflowPool(
    folder,
    "--cpus 1",
    variables,
  );
  write("recipe", recipe("tmux", "training-jobs").replaceAll("npx ", ""));
  const run = shell("sh recipe");
  await expect.poll(() => run.stdout).toContain("attach");
  const attached = terminal(run.stdout.slice(run.stdout.indexOf("tmux")));
  await expect.poll(() => attached.stdout).toContain("bash");
  attached.stdin.write("echo $CUDA_VISIBLE_DEVICES > gpu; exit\r");
  expect([await run.exited, read("gpu"), await states()]).toEqual([0, "0\n", ["succeeded"]]);
});

test("a sub-make gets the flags and variables, and only its recipes become jobs", async () => {
  const { shell, write, read, states } = await workflowPool(folder, "--cpus 1");
  write("Makefile", "all:\n\tcd . && $(MAKE) inner\ninner:\n\techo $(WORD) > out\n");
  expect(await shell(`${recipe("SHELL=")} -n`).exited).toBe(0);
  expect([await states(), read("out")]).toEqual([[], ""]);
  expect(await shell(`${recipe("SHELL=")} WORD=yes`).exited).toBe(0);
  expect([await states(), read("out")]).toEqual([["succeeded"], "yes\n"]);
});

test("a signal during an unanswered submission cancels the whole array", async () => {
  const { shell, dir, states } = await workflowPool(folder, "--cpus 1");
  const relay = join(dir, "relay");
  mkdirSync(localFolderOf(relay), { recursive: true });
  const close = await serveSocket(relay, async (request) => {
    const reply = await socketChannel(dir).call(request);
    if (request.kind !== "array") return reply;
    run.signal("SIGTERM");
    return run.exited;
  });
  onTestFinished(close);
  const run = shell(foreground(`--dir ${relay} --array 1-9`, untilGo));
  expect([await run.exited, run.stderr]).toEqual(["SIGTERM", ""]);
  await expect.poll(states).toEqual(Array(9).fill("cancelled"));
});

test("a command in a job that has no pool names the flag that passes it", async () => {
  const { exit } = poolCommand(folder.path, { GANGER_JOB: "a" });
  for (const line of ["submit -- true", "jobs --pool other"]) {
    const output = await exit(2, line);
    expect(output).toContain("--env GANGER_DATABASE_URL");
    expect(output).toContain("--dir");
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
    return { ...pool, client, states, env, postgres, url: postgres.url };
  }

  async function connect(url: string) {
    const session = new pg.Client(url);
    await session.connect();
    onTestFinished(() => session.end());
    return session;
  }

  test("waiting commands outlast a full database, and share one connection with a colleague", async () => {
    const { url, submit, shellWith, read, write } = await open();
    const database = await connect(url);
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

  test("a role that may not migrate uses the tables of an earlier BullMQ, but needs tables", async () => {
    const { url, shellWith } = await open();
    const database = await connect(url);
    await database.query(`CREATE ROLE guest LOGIN IN ROLE pg_read_all_data, pg_write_all_data;
      DELETE FROM bullmq.migration WHERE version = (SELECT max(version) FROM bullmq.migration)`);
    const guest = shellWith({ GANGER_DATABASE_URL: url.replace("ganger@", "guest@") });
    expect(await guest.run("submit --wait -- echo ok")).toBe("ok\n");
    await database.query("DROP TABLE bullmq.migration");
    expect(await guest.exit(2, "jobs")).toContain("permission denied");
  });

  test("a cancellation outlasts a full database", async () => {
    const { url, shell, states } = await open();
    const database = await connect(url);
    await database.query("CREATE ROLE people LOGIN IN ROLE ganger");
    const run = shell(
      foreground(`--gpus 1 --database ${url.replace("ganger@", "people@")}`, "true"),
    );
    await expect.poll(() => run.stderr).toContain("waits until");
    await database.query("ALTER ROLE people CONNECTION LIMIT 0");
    await expect.poll(() => run.stderr).toContain("too many connections");
    run.signal("SIGTERM");
    await expect.poll(() => run.stderr).toContain("the cancellation waits for the database");
    await database.query("ALTER ROLE people CONNECTION LIMIT 1");
    expect(await run.exited).toBe("SIGTERM");
    expect(await states()).toEqual(["cancelled"]);
    expect(run.stderr).not.toContain("no scheduler");
  });

  test("submit --wait may start while the database restarts", async () => {
    const { postgres, shell } = await open();
    await postgres.crash();
    const run = shell(foreground("", "echo done"));
    await expect.poll(() => run.stderr).toContain("ECONNREFUSED");
    await postgres.start();
    expect([await run.exited, run.stdout], run.stderr).toEqual([0, "done\n"]);
  });

  test("an array is submitted in order, with few messages", async () => {
    const { url, run, client } = await open();
    const database = await connect(url);
    const sent = "select from bullmq.event where queue = 'ganger.scheduler' and event = 'added'";
    const before = (await database.query(sent)).rowCount;
    await run("submit --gpus 1 --array 0-199 -- true");
    expect((await database.query(sent)).rowCount - before).toSatisfy(
      (count) => count > 0 && count < 50,
    );
    const indexes = (await client.jobs()).map(({ id }) => Number(id.split("_")[1]));
    expect(indexes).toEqual([...Array(200).keys()]);
  });

  test("the scheduler deletes the old replies to a killed command", async () => {
    const { url, shell, client, server, serve, states } = await open();
    const database = await connect(url);
    const count = async (table: string) =>
      (await database.query(`select from bullmq.${table} where queue like '%.client.%'`)).rowCount;
    server.signal("SIGTERM");
    await server.exited;
    const run = shell("ganger pool jobs");
    const queued = "select from bullmq.job where data::text like '%overview%'";
    await expect.poll(async () => (await database.query(queued)).rowCount).toBe(1);
    run.signal("SIGKILL");
    const next = await serve("--fair-share");
    await expect.poll(() => count("job")).toBeGreaterThan(0);
    next.signal("SIGTERM");
    await next.exited;
    await database.query(
      "update bullmq.job set added_at_ms = 0; update bullmq.event set created_at_ms = 0",
    );
    await serve("--fair-share");
    await expect.poll(async () => [await count("job"), await count("event")]).toEqual([0, 0]);
    expect([await states(), (await client.machines()).length]).toEqual([[], 1]);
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
    const database = await connect(url);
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
    const database = await connect(url);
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
