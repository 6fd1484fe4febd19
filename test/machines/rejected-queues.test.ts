import { afterAll, expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { treeOf } from "../support/reload.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";

const folder = new Folder();
const postgres = await startPostgres();
afterAll(() => postgres.remove());

test("a standby leads although the jobs rule out the queue file, and they finish", async () => {
  folder.file("queues.yaml", treeOf("{name: lab}, {name: other}"));
  const { start, run } = poolCommand(folder.path, { GANGER_DATABASE_URL: postgres.url });
  const leader = start("serve --queues queues.yaml");
  await expect.poll(() => leader.output).toContain("takes jobs");
  const standby = start("serve --queues queues.yaml");
  start("agent --name m --cpus 1 --dir m");
  const submit = (name: string, script: string) =>
    run(`submit --name ${name} --queue root.${name} --cpus 1 -- sh -c`, script);
  const states = async () =>
    JSON.parse(await run("jobs --json")).map(({ name, state }) => `${name} ${state}`);
  await submit("lab", "until [ -e end ]; do sleep 0.2; done");
  await expect.poll(states).toEqual(["lab running"]);
  await submit("other", "true");
  await expect.poll(() => standby.output).toContain("waiting to become the leader");

  folder.file("queues.yaml", treeOf("{name: lab, queues: [{name: x}]}, {name: other}"));
  await expect.poll(() => leader.output).toContain("was not reloaded");
  leader.signal("SIGTERM");
  await expect.poll(() => standby.output).toMatch(/stored ones stay: .*root\.lab.*takes jobs/s);
  folder.file("end", "");
  await expect.poll(states).toEqual(["lab succeeded", "other succeeded"]);

  await expect.poll(() => standby.output).toContain("reloaded queues.yaml");
  await run("submit --wait --queue root.lab.x --cpus 1 -- true");
});

test("a standby that meets an invalid file keeps the queues that the leader had last", async () => {
  folder.file("edited.yaml", treeOf("{name: old}, {name: other}"));
  const command = poolCommand(folder.path, { GANGER_DATABASE_URL: postgres.url });
  const start = (line: string) => command.start(`${line} --pool edited`);
  const run = (line: string) => command.run(line.replace(/ |$/, " --pool edited$&"));
  const leader = start("serve --queues edited.yaml");
  await expect.poll(() => leader.output).toContain("takes jobs");
  const standby = start("serve --queues edited.yaml");
  start("agent --name m --cpus 4 --dir edited");
  await expect.poll(() => standby.output).toContain("waiting to become the leader");
  folder.file("edited.yaml", treeOf("{name: lab, resources: {max: {vcore: 1}}}, {name: other}"));
  await expect.poll(() => leader.output).toContain("reloaded edited.yaml");
  folder.file("edited.yaml", "partitions: [");
  await expect.poll(() => leader.output).toContain("was not reloaded");

  leader.signal("SIGKILL");
  await expect.poll(() => standby.output).toMatch(/takes jobs.*was not reloaded/s);
  for (let i = 0; i < 2; i++) await run("submit --queue lab -- sleep 300");
  await expect
    .poll(async () => JSON.parse(await run("jobs --json")))
    .toMatchObject([
      { state: "running" },
      { state: "waiting", why: expect.stringContaining("root.lab") },
    ]);
  await command.exit(2, "submit --pool edited --queue old -- true");
});
