import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { Program } from "./program.js";
import { startPostgres, startRedis } from "./servers.mjs";

const project = new Folder();
project.file("package.json", '{ "type": "module" }');
mkdirSync(join(project.path, "node_modules"));
symlinkSync(resolve("."), join(project.path, "node_modules/ganger"));
const page = readFileSync("docs/guides/pool-from-a-program.md", "utf8");
for (const [, code, name] of page.matchAll(/```ts\n(\/\/ (\S+)\n.*?)```/gs))
  project.file(name, code);
const [, shown] = /```text\n(.*?)```/s.exec(page) ?? [];

test.each(["postgres", "redis"])("the guide's programs run on %s, and fail over", async (name) => {
  const [postgres, redis] = [await startPostgres(), name === "redis" && (await startRedis())];
  const start = (...words: string[]) => {
    const env = { DATABASE_URL: postgres.url, ...(redis && { REDIS_URL: redis.url }) };
    return new Program(words, { cwd: project.path, env });
  };
  servers.push(postgres, redis);
  const leader = start("scheduler.ts");
  await expect.poll(() => leader.output).toBe("leading\n");
  const standby = start("scheduler.ts");
  const agents = ["a", "b", "c"].map((name) => start("agent.ts", name));
  for (const next of [standby, undefined]) {
    const submit = start("submit.ts");
    expect(await submit.exited, submit.output).toBe(0);
    const machinesInOrder = submit.output.replace(/(?<= on )[abc]\b/g, "_");
    expect(machinesInOrder).toContain(shown.replace(/(?<= on )[abc]\b/g, "_").replace(/^.*\n/, ""));
    expect(submit.output.match(/(?<= on )[abc]\b/g)?.sort()).toEqual(["a", "b", "c"]);
    if (next === undefined) break;
    expect(next.output).toBe("");
    leader.signal("SIGKILL");
  }
  expect(standby.output).toBe("leading\n");
  for (const program of [...agents, standby]) {
    program.signal("SIGTERM");
    expect(await program.exited, program.output).toBe(0);
  }
});

const servers = [];
afterAll(() => Promise.all(servers.filter(Boolean).map((server) => server.remove())));
