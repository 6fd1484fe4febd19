import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Random } from "../../src/sim/random.js";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";

const folder = new Folder();
const seeds = (process.env["SEEDS"] ?? "1").split(",").map(Number);
const runs = seeds.flatMap((seed) => [["SQLite", seed] as const, ["PostgreSQL", seed] as const]);
const [total, arraySize] = [process.env["ALL_PAIRS"] ? 200 : 20, 10];

test.each(runs)(
  `${total} jobs and their logs outlast kills of serve at random moments: %s, seed %i`,
  { timeout: 900_000 },
  async (store, seed) => {
    const postgres = store === "PostgreSQL" ? await startPostgres() : undefined;
    onTestFinished(() => postgres?.remove());
    const dir = mkdtempSync(join(folder.path, "p"));
    const { start, run } = poolCommand(dir, { GANGER_DATABASE_URL: postgres?.url ?? "" });
    const serve = () => start(postgres ? "serve" : "serve --name m --cpus 4 --gpus 0");
    if (postgres) start("agent --name m --cpus 4 --gpus 0");
    const random = new Random(seed);
    const acknowledged: string[] = [];
    let [server, kills, isDone] = [serve(), 0, false];
    const killing = (async () => {
      while (!isDone) {
        // Four kills in five hit a leader, and the others a process that is starting.
        while (kills % 5 !== 4 && !server.output.includes("takes jobs")) await sleep(50);
        await sleep(random.within({ min: 0, max: kills % 5 === 4 ? 1000 : 4000 }));
        server.signal("SIGKILL");
        await server.exited;
        [server, kills] = [serve(), kills + 1];
      }
    })();
    onTestFinished(() => {
      isDone = true;
    });

    while (acknowledged.length < total || kills <= 3) {
      const script = "echo begun $GANGER_JOB; sleep 0.1; echo ended $GANGER_JOB";
      const client = start(`submit --array 1-${arraySize} -- sh -c`, script);
      const id = (await client.exited) === 0 && /^[0-9a-f]{10}$/m.exec(client.output)?.[0];
      for (let index = 1; id && index <= arraySize; index++) acknowledged.push(`${id}_${index}`);
      await sleep(random.within({ min: 0, max: 2000 }));
    }
    isDone = true;
    await killing;
    await expect.poll(() => server.output).toContain("takes jobs");
    await expect.poll(() => run("jobs --json --state waiting,running")).toBe("[]\n");

    const jobs = JSON.parse(await run("jobs --json --limit 10000"));
    expect(jobs.filter(({ state }) => state !== "succeeded")).toEqual([]);
    expect(jobs.map(({ id }) => id)).toEqual(expect.arrayContaining(acknowledged));
    for (const id of acknowledged)
      expect(await run("logs", id)).toContain(`begun ${id}\nended ${id}\n`);
    expect(kills).toBeGreaterThan(3);
  },
);
