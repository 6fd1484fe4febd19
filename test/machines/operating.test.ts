// Follows the advice of "Operating a pool", and of the messages of `serve`.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Folder } from "../support/folder.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { mockNvidiaSmi } from "../support/nvidia-smi.js";
import { poolCommand, processesIn } from "./pool-command.js";
import { userPool } from "./user-pool.js";

const folder = new Folder();
const newFolder = () => mkdtempSync(join(folder.path, "p"));

test("SIGTERM to the guide's background command stops serve", async () => {
  const cwd = newFolder();
  mkdirSync(join(cwd, "node_modules/.bin"), { recursive: true });
  symlinkSync(resolve("dist/cli/main.js"), join(cwd, "node_modules/.bin/ganger"));
  const section = sectionNamed(readPage("guides/operating-a-pool.md"), "Keeping `serve` alive");
  const script = `${blockIn(section, "sh")}\nread line; kill $!; wait`;
  const shell = spawn("sh", ["-c", script], { cwd, env: { PATH: process.env.PATH, HOME: cwd } });
  onTestFinished(() => void shell.stdin.end());
  await expect.poll(() => readFileSync(join(cwd, "ganger.log"), "utf8")).toContain("takes jobs");
  shell.stdin.end();
  await once(shell, "exit");
  await expect.poll(() => processesIn(cwd)).toEqual([]);
});

test("a moved folder keeps its jobs, and a command without its path is told of --dir", async () => {
  const { server, submit, dir, exit, shellWith } = await userPool(folder);
  const id = await submit("", "until [ -e moved ]; do sleep 0.1; done");
  server.signal("SIGTERM");
  await server.exited;
  mkdirSync(join(dir, "moved"));
  renameSync(join(dir, "local"), join(dir, "moved/local"));
  const { start, run } = shellWith({ GANGER_DIR: join(dir, "moved") });
  const next = start("serve --name m");
  await expect.poll(() => next.output).toContain("takes jobs");
  await run("wait", id);
  expect(await exit(2, "jobs")).toContain("give its --dir");
});

test("a gang that is cancelled and killed on a full disk is not retried", async () => {
  const { server, submit, start, exit, read } = await userPool(folder);
  const limitFiles = (size) => execFileSync("prlimit", [`--pid=${server.pid}`, `--fsize=${size}:`]);
  const pids = () => read("pids").trim().split("\n");
  const id = await submit("--members 2 --retries 2", "echo $$ >> pids; exec sleep 600");
  await expect.poll(pids).toHaveLength(2);
  limitFiles(0);
  start("cancel", id);
  await expect.poll(() => server.output).toContain("cannot write");
  for (const pid of pids()) process.kill(Number(pid));
  limitFiles("unlimited");
  expect(await exit(1, "wait", id)).toContain("cancelled");
  expect(pids()).toHaveLength(2);
});

test("the flags that serve names offer the GPUs although nvidia-smi fails", async () => {
  const cwd = newFolder();
  const smi = mockNvidiaSmi(cwd);
  smi.fail(18, "Driver/library version mismatch");
  const { start, run } = poolCommand(cwd, { PATH: smi.PATH, CUDA_VISIBLE_DEVICES: undefined });
  const first = start("serve");
  await expect.poll(() => first.output).toContain("takes jobs");
  first.signal("SIGTERM");
  await first.exited;
  const flags = first.output.match(/ --[a-z-]+/g).join("");
  const next = start(`serve${flags.replace("--gpus", "--gpus 6")}`);
  await expect.poll(() => next.output).toContain("takes jobs");
  expect(JSON.parse(await run("submit --json --gpus 6 -- sleep 600")).state).toBe("running");
});
