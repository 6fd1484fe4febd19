import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";

const folder = new Folder();
const postgres = await startPostgres();
afterAll(() => postgres.remove());

test("a gang that loses an agent runs again on the next free machine, ahead of the backlog", async () => {
  const write = (name: string, text = "") => writeFileSync(join(folder.path, name), text);
  const starts = () => readFileSync(join(folder.path, "starts"), "utf8").split("\n").slice(0, -1);
  write("starts");
  write(
    "queues.yaml",
    'partitions: [{ queues: [{ name: a, submitacl: "*" }, { name: b, submitacl: "*" }] }]',
  );
  const { start, run } = poolCommand(folder.path, { GANGER_DATABASE_URL: postgres.url });
  const submit = (name: string, options: string) =>
    run(
      `submit --name ${name} --cpus 1 ${options} -- sh -c`,
      `echo ${name} >> starts; until [ -e ${name}.end ]; do sleep 0.2; done`,
    );
  const startAgent = (name: string, ...more: string[]) =>
    start(`agent --name ${name} --cpus 1 --dir ${name}`, ...more);
  const serve = start("serve --queues queues.yaml");
  await expect.poll(() => serve.output).toContain("takes jobs");
  const doomed = startAgent("m1", "--heartbeat-timeout", "20s");
  startAgent("m2");
  await submit("train", "--queue root.a --members 2");
  await expect.poll(starts).toEqual(["train", "train"]);
  startAgent("m3");
  for (const name of ["first", "second", "third"]) await submit(name, "--queue root.b");
  await expect.poll(starts).toHaveLength(3);

  process.kill(doomed.pid, "SIGKILL");
  const stateOfGang = async () =>
    JSON.parse(await run("jobs --json")).find(({ name }) => name === "train").state;
  await expect.poll(stateOfGang, { timeout: 90_000, interval: 2000 }).toBe("waiting");
  write("first.end");
  await expect.poll(starts).toEqual(["train", "train", "first", "train", "train"]);
});
