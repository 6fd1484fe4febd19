// Advice of the guides to `ganger pool`, followed to the letter.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { userPool } from "./user-pool.js";
import { recipe, workflowPool } from "./workflow-pool.js";

const folder = new Folder();
const page = readFileSync("docs/guides/from-kueue-or-slurm.md", "utf8");

test("a script gives each of its programs one of the job's own GPUs", async () => {
  const { run, submit, read, write } = await userPool(folder);
  const [, split, first] = /run `(gpus=.*)` in bash, and write `(.*)` for 0/.exec(page);
  await submit("--gpus 1", "echo $CUDA_VISIBLE_DEVICES > other; exec sleep 300");
  await expect.poll(() => read("other")).toBe("0\n");
  write("job.sh", `${split}\nCUDA_VISIBLE_DEVICES=${first} printenv CUDA_VISIBLE_DEVICES > own\n`);
  expect(await run("submit --wait --gpus 1 -- bash job.sh")).not.toContain("warning");
  expect(read("own")).toBe("1\n");
});

test("wait and --after refuse an ambiguous name, and each id finds its job", async () => {
  const { run, exit, submit } = await userPool(folder);
  const failed = await submit("--name train", "exit 7");
  await expect.poll(() => run("jobs")).toContain("failed");
  const other = await submit("--name train", "true");
  for (const line of ["wait train", "submit --after train -- true"])
    expect(await exit(2, line)).toContain(`${failed} failed before you submitted ${other}`);
  await run("wait", other);
  await exit(1, "wait", await submit(`--after ${failed} --after ${other}`, "true"));
});

test("a name means its correction after each way of seeing the failure", async () => {
  const { run, start, submit } = await userPool(folder, "--cpus 8 --no-quarantine");
  const ways = [
    "wait NAME",
    "wait ID",
    "logs NAME",
    "explain ID",
    "jobs --name NAME",
    "cancel NAME",
  ];
  for (const [i, way] of ways.entries()) {
    const id = await submit(`--name n${i}`, "exit 7");
    await expect.poll(() => run("jobs --state failed")).toContain(id);
    await start(way.replace("NAME", `n${i}`).replace("ID", id)).exited;
    await submit(`--name n${i}`, "true");
    await run(`wait n${i}`);
  }
  for (const way of ["submit --wait --name a -- false", "logs --follow a"]) {
    if (way.startsWith("logs")) await submit("--name a", "sleep 2; exit 7");
    await start(way).exited;
    await submit("--name a", "true");
    await run("wait a");
  }
});

test("a list of all jobs reports a failure on a terminal, but not to a program", async () => {
  const { run, exit, submit, terminal } = await workflowPool(folder, "--cpus 2 --no-quarantine");
  for (const name of ["polled", "read"]) await submit(`--name ${name}`, "exit 7");
  await expect
    .poll(async () => JSON.parse(await run("jobs --json --state failed")))
    .toHaveLength(2);
  await run("jobs");
  await submit("--name polled", "true");
  await terminal("ganger pool jobs").exited;
  await submit("--name read", "true");
  await run("wait", await submit("--after read", "true"));
  expect(await exit(2, "wait polled")).toContain("ambiguous");
});

test("the guide's sweep, pasted again with a corrected argument, runs with its summary", async () => {
  const { shell, run, write, read } = await workflowPool(folder, "--cpus 4 --no-quarantine");
  write(
    "python",
    "#!/bin/sh\ncase $2 in --sede) exit 2 ;; --seed) echo $3 >> runs ;; *) sort runs > summary ;; esac",
  );
  const sweep = recipe("--name sweep", "several-machines")
    .replaceAll("npx ", "")
    .replace("0-499", "0-3");
  write("first", sweep.replace("--seed", "--sede"));
  write("second", sweep);
  expect(await shell("sh first").exited).toBe(2);
  const second = shell("sh -e second");
  expect(await second.exited, second.stderr).toBe(0);
  await run("wait", second.stdout.split("\n")[1]);
  expect(read("summary")).toBe("0\n1\n2\n3\n");
});

test("wait and --after see that one of three jobs of a name has failed, until its rerun", async () => {
  const { run, exit, submit, write } = await userPool(folder);
  const awaits = (file: string) => `until [ -e ${file} ]; do sleep 0.1; done`;
  const failed = await submit("--name prep", `${awaits("first")}; [ -e fixed ] || exit 3`);
  for (let i = 0; i < 2; i++) await submit("--name prep", awaits("rest"));
  write("first");
  await exit(3, "wait", failed);
  await exit(1, "wait", await submit("--after prep", "true"));
  write("rest");
  expect(await exit(3, "wait prep")).toContain("2 of 3 jobs succeeded");
  write("fixed");
  await run("rerun prep");
  expect(await run("wait prep")).toContain("3 of 3 jobs succeeded");
});

test("drain --wait names a service, and ends once that is cancelled and rerun", async () => {
  const { run, start, submit } = await userPool(folder);
  const id = await submit("--service", "exec sleep 300");
  await expect.poll(() => run("jobs")).toContain("running");
  const drain = start("drain m --wait");
  await expect.poll(() => drain.output).toContain(`service ${id} does not end by itself`);
  await run("cancel", id);
  expect(await drain.exited).toBe(0);
  const copy = (await run("rerun", id)).trim();
  await run("resume m");
  await expect
    .poll(async () => JSON.parse(await run("jobs --json --state running")))
    .toMatchObject([{ id: copy, service: true }]);
});
