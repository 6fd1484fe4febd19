import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import type { Pool } from "../../src/host/index.js";
import { Folder } from "../support/folder.js";

const examples = join(import.meta.dirname, "../..", "docs", "examples", "pool");
const { openCommands }: { openCommands: (folder: string, cores: number) => Promise<Pool> } =
  await import(join(examples, "commands.mjs"));
const { openThreads }: { openThreads: (cores: number) => Promise<Pool> } = await import(
  join(examples, "threads.mjs")
);

const folder = new Folder();
const each = { vcore: 1 };

test("commands run in the pool of the docs, and go on without it", async () => {
  const runs = join(folder.path, "runs");
  const slow = `echo begun >> ${folder.path}/slow; sleep 1; echo ended >> ${folder.path}/slow`;
  const first = await openCommands(runs, 2);
  const good = await first.submit({ each, data: "exit 0" });
  const bad = await first.submit({ each, data: "exit 3" });
  await first.submit({ id: "slow", each, data: slow });
  await first.submit({ id: "cancelled", each, data: "sleep 100" });
  expect([(await good.ended).state, (await bad.ended).why]).toEqual([
    "succeeded",
    "member 0 failed on here: exit 3",
  ]);
  while (first.job("cancelled")?.state !== "running") await new Promise(setImmediate);
  await first.close();

  const second = await openCommands(runs, 2);
  second.job("cancelled")?.cancel();
  await second.idle();
  expect(second.jobs.slice(2).map(({ id, state }) => [id, state])).toEqual([
    ["slow", "succeeded"],
    ["cancelled", "cancelled"],
  ]);
  expect(readFileSync(join(folder.path, "slow"), "utf8")).toBe("begun\nended\n");
  await second.close();
});

test("threads run in the pool of the docs", async () => {
  const path = join(folder.path, "task.mjs");
  writeFileSync(
    path,
    `import { workerData } from "node:worker_threads";
    import { writeFileSync } from "node:fs";
    if (workerData.to === undefined) throw new Error("where to?");
    writeFileSync(workerData.to, "done");`,
  );
  const file = pathToFileURL(path).href;
  const pool = await openThreads(1);
  const good = await pool.submit({ each, data: { file, to: join(folder.path, "task") } });
  const bad = await pool.submit({ each, data: { file } });
  expect((await good.ended).state).toBe("succeeded");
  expect((await bad.ended).why).toBe("member 0 failed on here: where to?");
  expect(readFileSync(join(folder.path, "task"), "utf8")).toBe("done");
  await pool.close();
});
