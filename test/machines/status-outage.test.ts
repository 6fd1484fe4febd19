import { afterAll, expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";

const folder = new Folder();
const postgres = await startPostgres();
afterAll(() => postgres.remove());

test("the status page tells a standby from a scheduler without its database", async () => {
  const { start } = poolCommand(folder.path, { GANGER_DATABASE_URL: postgres.url });
  const servers = [];
  for (const line of ["takes jobs", "waiting to become the leader"]) {
    const server = start("serve --listen 0");
    await expect.poll(() => server.output).toContain(line);
    servers.push(/http:\/\/127.0.0.1:\d+\//.exec(server.output)[0]);
  }
  const read = async () =>
    (await Promise.all(servers.map(async (url) => (await fetch(url)).text()))).sort();
  const healthy = [expect.stringContaining("Running jobs"), "This scheduler is a standby.\n"];
  expect(await read()).toEqual(healthy);
  await postgres.crash();
  const outage = expect.stringContaining("cannot reach or use its database");
  await expect.poll(read).toEqual([outage, outage]);
  await postgres.start();
  await expect.poll(read).toEqual(healthy);
});
