import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import type { Folder } from "../support/folder.js";
import { userPool } from "./user-pool.js";

/** The shell or make block of the guide that contains this text. */
export function recipe(text: string, guide = "workflow-tools"): string {
  const page = readFileSync(`docs/guides/${guide}.md`, "utf8");
  const blocks = [...page.matchAll(/```(?:sh|make)\n(.*?)\n```/gs)].map(([, block]) => block);
  const found = blocks.find((block) => block.includes(text));
  if (found === undefined) throw new Error(`the guide has no recipe with ${text}`);
  return found;
}

/** A `userPool` with the guide's scripts, and a shell that has `ganger` on its PATH. */
export async function workflowPool(folder: Folder, options?: string, variables: object = {}) {
  const pool = await userPool(folder, options, variables);
  symlinkSync(resolve("dist/cli/main.js"), join(pool.dir, "ganger"));
  for (const name of ["status", "cancel", "pool-shell"]) pool.write(name, recipe(`# ${name}:`));
  const PATH = `${pool.dir}:${process.env["PATH"]}`;
  const env = { ...process.env, PATH, GANGER_DIR: pool.dir, GANGER_DATABASE_URL: "", ...variables };
  /** Starts a command in a process group of its own, which `signal` addresses as a terminal does. */
  const shell = (line: string) => {
    const child = spawn("sh", ["-c", `exec ${line}`], { cwd: pool.dir, env, detached: true });
    const signal = (name: string) => void process.kill(-child.pid, name);
    const exited = once(child, "close").then(([code, name]) => code ?? name);
    const isRunning = () => (child.exitCode ?? child.signalCode) === null;
    const run = { stdout: "", stderr: "", stdin: child.stdin, signal, exited, isRunning };
    for (const stream of ["stdout", "stderr"])
      child[stream].on("data", (text) => {
        run[stream] += text;
      });
    onTestFinished(() => {
      if (isRunning()) signal("SIGKILL");
    });
    return run;
  };
  /** Starts a command on a terminal, whose text becomes `stdout`. */
  const terminal = (line: string) => {
    pool.write("on-terminal", `exec ${line}`);
    return shell("script -qec 'exec sh on-terminal' /dev/null");
  };
  const states = async () => JSON.parse(await pool.run("jobs --json")).map(({ state }) => state);
  return { ...pool, shell, terminal, states };
}
