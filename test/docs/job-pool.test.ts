import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { openCommands } from "../../docs/examples/pool/commands.js";
import { openThreads } from "../../docs/examples/pool/threads.js";
import { runProcess } from "../../docs/examples/pool/training.js";
import { machinesOf, open, queuesOf, each as wholeMachine } from "../pool/machines.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const each = { vcore: 1 };

test("commands run in the pool of the docs, and go on without it", slow, async () => {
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

test.each([
  ["exits with 0", "exit 0"],
  ["ignores SIGTERM", ""],
])("a preempted process that %s is gone before the next starts, and reruns", async (name, trap) => {
  const { pool, clock } = await open({
    machines: machinesOf(1),
    queues: queuesOf({ name: "a" }, { name: "b", resources: { guaranteed: wholeMachine } }),
    start: (member) => runProcess(member, 200),
  });
  const file = folder.file(name, "");
  const submit = (queue: string, script: string) =>
    pool.submit({ queue, each: wholeMachine, data: ["sh", "-c", script, file] });
  const rerun = 'if [ -s "$0" ]; then echo "$RANK $MASTER_ADDR" > "$0"; exit; fi';
  await submit(
    "root.a",
    `${rerun}; trap "${trap}" TERM; echo $$ > "$0"; while sleep 0.05; do :; done`,
  );
  await expect.poll(() => readFileSync(file, "utf8"), { timeout: 60_000 }).not.toBe("");
  await submit("root.b", '! kill -0 "$(cat "$0")" 2>&-');
  clock.moveTo(60_000);
  await pool.idle();
  expect(pool.jobs.map(({ state }) => state)).toEqual(["succeeded", "succeeded"]);
  expect(readFileSync(file, "utf8")).toBe("0 m1\n");
});

test("a command that does not exist is not retried", async () => {
  const { pool } = await open({ start: (member) => runProcess(member, 200) });
  const job = await pool.submit({ each, retries: 9, data: [join(folder.path, "missing")] });
  expect((await job.ended).why).toMatch(/no such command: .*ENOENT$/);
});
