import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Folder } from "../support/folder.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";
import { userPool } from "./user-pool.js";

const folder = new Folder();

test("a gang's new limit outlasts a killed scheduler, and a maximum ends a job", async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.remove());
  const { start, run, exit } = poolCommand(mkdtempSync(join(folder.path, "p")), {
    GANGER_DATABASE_URL: postgres.url,
  });
  const train = async () => JSON.parse(await run("jobs --json"))[0];
  const first = start("serve");
  for (const name of ["a", "b"]) start(`agent --name ${name} --cpus 1`);
  await run("submit --name train --members 2 --time 1h -- sleep 600");
  await expect.poll(train).toMatchObject({ state: "running" });
  await sleep(1100);
  expect(await exit(2, "extend train --time 1s")).toContain("counts from the job's start");
  expect(await run("extend train --time 2h")).toBe("");
  first.signal("SIGKILL");
  await first.exited;
  start("serve --max-time 2s");
  expect(await train()).toMatchObject({ state: "running", runTimeLimitMs: 7_200_000 });
  expect(await run("extend train --time 90m")).toContain("less time than before");
  await run("cancel train");
  expect(await exit(2, "submit --time 1h -- true")).toContain("maximum of 2s");
  const forgotten = start("submit --wait --name forgotten -- sleep 600");
  expect(await forgotten.exited).not.toBe(0);
  expect(forgotten.output).toMatch(/ends it after 2s.*pool's maximum run time of 2s/s);
  expect(await exit(2, "extend forgotten --time 1h")).toContain("already ended");
});

test("a limit that one run has passed changes no run of its array", async () => {
  const { run, exit, submit } = await userPool(folder, "--cpus 1");
  await submit("--name sweep --array 0-2 --time 1h", "sleep 600");
  await sleep(1100);
  expect(await exit(2, "extend sweep --time 1s")).toContain("counts from the job's start");
  const limits = async () => JSON.parse(await run("jobs --json")).map((job) => job.runTimeLimitMs);
  expect(await limits()).toEqual(Array(3).fill(3_600_000));
  await run("extend sweep --time 2h");
  expect(await limits()).toEqual(Array(3).fill(7_200_000));
});

test("by the guide, a script's program saves its checkpoint under timeout, and continues", async () => {
  const cwd = mkdtempSync(join(folder.path, "p"));
  const { start, run } = poolCommand(cwd);
  const server = start("serve --cpus 2");
  await expect.poll(() => server.output).toContain("takes jobs");
  const section = sectionNamed(
    readPage("guides/several-machines.md"),
    "Checkpoints at the time limit",
  );
  // SIGALRM makes `timeout` expire, once the program is ready for it.
  const program = `[ -s saved ] && exit
    trap '{ sleep 1; echo weights; } > saved; exit' TERM
    kill -ALRM "$1"
    while :; do sleep 0.2; done`;
  writeFileSync(join(cwd, "train"), program);
  writeFileSync(
    join(cwd, "job.sh"),
    `${blockIn(section, "sh")}\nbash train $PPID\ntouch done$GANGER_ATTEMPT\n`,
  );
  await run("submit --wait --time 2h --retries 1 -- timeout 1h bash job.sh");
  expect(readFileSync(join(cwd, "saved"), "utf8")).toBe("weights\n");
  expect(["done1", "done2"].map((name) => existsSync(join(cwd, name)))).toEqual([false, true]);
});
