import { mkdtempSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { delimiter, join } from "node:path";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";

const folder = new Folder();
const queuesOf = (name: string) =>
  `partitions: [{ name: default, queues: [{ name: ${name}, submitacl: "*" }] }]`;

/** A pool without a database, whose `nvidia-smi` is a script that lists two GPUs. */
async function start(options = "") {
  const dir = mkdtempSync(join(folder.path, "p"));
  const write = (name: string, text = "") => writeFileSync(join(dir, name), text, { mode: 0o755 });
  write("nvidia-smi", "#!/bin/sh\necho GPU-1a; echo GPU-2b");
  write("queues.yaml", queuesOf("old"));
  write("events");
  const env = {
    PATH: dir + delimiter + process.env["PATH"],
    CUDA_VISIBLE_DEVICES: undefined,
    GANGER_DIR: dir,
    PGPASSWORD: "secret",
  };
  const serve = async () => {
    const program = poolCommand(folder.path, env).start(
      `serve --name m --cpus 4 ${options}`.trim(),
      "--queues",
      join(dir, "queues.yaml"),
    );
    await expect.poll(() => program.output).toContain("takes jobs");
    return program;
  };
  const events = () => readFileSync(join(dir, "events"), "utf8");
  return {
    ...poolCommand(dir, { NAMED: "a,b", UNNAMED: "c" }),
    dir,
    write,
    events,
    serve,
    server: await serve(),
  };
}

test("a job gets its directory, arguments and named variables, and its text stays text", async () => {
  const { run, exit, dir } = await start();
  const name = "\x1b[2J\x9bx";
  const script =
    'echo "$(pwd -P)|$NAMED|$UNNAMED|$PGPASSWORD|$CUDA_VISIBLE_DEVICES|$0|$1|$2"; exit 7';
  await run(
    "submit --gpus 2 --env NAMED --name",
    name,
    "--",
    "sh",
    "-c",
    script,
    "$HOME; *",
    "",
    name,
  );
  await exit(7, "wait", name);
  expect(await run("logs", name)).toBe(`${dir}|a,b|||0,1|$HOME; *||\\u{1b}[2J\\u{9b}x\n`);
  const [table, json] = [await run("jobs"), await run("jobs --json")];
  expect((table + json).replaceAll("\n", "")).not.toMatch(/\p{Cc}/u);
  expect(JSON.parse(json)).toMatchObject([{ name, user: userInfo().username, queue: "root.old" }]);
  expect(["local", "local/socket"].map((path) => statSync(join(dir, path)).mode & 0o77)).toEqual([
    0, 0,
  ]);
});

test("a job that cannot run says why, and the list has filters and pages", async () => {
  const { run, exit } = await start();
  await run("submit --name a -- no-such-program");
  await run("submit --name b --cwd missing -- true");
  expect(await run("submit --name c --gpus 3 -- true")).toContain("no machine has 3 gpu");
  expect(await exit(1, "wait a")).toContain('the program "no-such-program" is not on the PATH');
  expect(await exit(1, "wait b")).toMatch(/there is no directory ".*missing"/);
  expect(await run("explain c")).toContain("add 1 node");
  expect(
    (await run("jobs --state failed --queue old --limit 1 --offset 1")).match(/ [abc] /g),
  ).toEqual([" a "]);
  expect(await exit(2, "submit --queue typo -- true")).toContain('queue "root.typo" does not take');
  await run("cancel c");
  expect(await exit(1, "wait c")).toContain("cancelled");
});

test("the queue survives a killed serve, and a job restarts only after its checkpoint", async () => {
  const { run, start: begin, server, serve, events } = await start();
  const save = "sleep 1; echo saving; sleep 3; echo saved >> events; exit";
  const script = `trap "${save}" TERM; echo "$GANGER_ATTEMPT" | tee -a events; [ "$GANGER_ATTEMPT" = 2 ] || sleep 100 & wait`;
  await run("submit --name first -- sh -c", script);
  await run("submit --name second --after first -- sh -c", "echo second >> events");
  const follower = begin("logs --follow first");
  await expect.poll(() => follower.output).toBe("1\n");
  server.signal("SIGKILL");
  await server.exited;
  await serve();
  await run("wait second");
  expect([await follower.exited, events()]).toEqual([0, "1\nsaved\n2\nsecond\n"]);
});

test("drain --wait lets a job finish, and the drain outlasts a restart", async () => {
  const { run, start: begin, server, serve, write } = await start();
  await run("submit -- sh -c", "until [ -e finish ]; do sleep 0.2; done");
  const drain = begin("drain m --wait");
  await expect.poll(() => drain.output).toBe("waiting for 1 member on m\n");
  await run("submit --name later -- true");
  write("finish");
  expect(await drain.exited).toBe(0);
  server.signal("SIGTERM");
  expect(await server.exited).toBe(0);
  await serve();
  expect(JSON.parse(await run("jobs --json"))).toMatchObject([
    { state: "succeeded", members: [{ attempt: 1 }] },
    { state: "waiting" },
  ]);
  await run("resume m");
  await run("wait later");
});

test("serve reloads a valid queue file only, and has a status page and metrics", async () => {
  const { run, server, write } = await start("--listen 0");
  write("queues.yaml", "partitions: [");
  await expect.poll(() => server.output).toContain("was not reloaded");
  await run("submit --queue old -- true");
  write("queues.yaml", queuesOf("new"));
  server.signal("SIGHUP");
  await expect.poll(() => server.output).toMatch(/reloaded \S+queues.yaml/);
  await run("submit --queue new -- sleep 100");
  const [url] = /http:\/\/127.0.0.1:\d+\//.exec(server.output);
  for (const path of ["", "metrics"])
    expect(await (await fetch(url + path)).text()).toContain("root.new");
});

test("logs --follow starts each attempt on a new line", async () => {
  const { run, start: begin, write } = await start();
  await run(
    "submit --name a --retries 1 -- sh -c",
    "printf 50%%; until [ -e go ]; do sleep 0.2; done; false",
  );
  const follower = begin("logs --follow a");
  await expect.poll(() => follower.output).toBe("50%");
  write("go");
  await follower.exited;
  expect(follower.output.replace("ganger: attempt 2\n", "")).toBe("50%\n50%");
});
