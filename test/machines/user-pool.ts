import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";

/** The variables of the developer's shell that would change the results. */
const unset = Object.fromEntries(
  [
    "VIRTUAL_ENV",
    "CONDA_PREFIX",
    "GANGER_ENV",
    "OMP_NUM_THREADS",
    "CUDA_VISIBLE_DEVICES",
    "CUDA_DEVICE_ORDER",
  ].map((name) => [name, undefined]),
);

/** A running `serve` in a new folder. Without a database, it is the machine `m` with two GPUs. */
export async function userPool(parent: Folder, options = "--cpus 8", variables: object = {}) {
  const dir = mkdtempSync(join(parent.path, "p"));
  const shellWith = (more: object) => poolCommand(dir, { ...unset, ...variables, ...more });
  const command = shellWith({});
  const serve = async (flags: string) => {
    const machine = "GANGER_DATABASE_URL" in variables ? "" : " --name m --gpus 2";
    const program = command.start(`serve${machine} ${flags}`.trim());
    await expect.poll(() => program.output).toContain("takes jobs");
    return program;
  };
  return {
    ...command,
    dir,
    shellWith,
    serve,
    server: await serve(options),
    /** Submits a shell script, and returns the id. */
    submit: async (flags: string, script: string) =>
      (await command.run(`submit ${flags}`.trim(), "--", "sh", "-c", script)).trim(),
    read: (name: string) => readFileSync(join(dir, name), { encoding: "utf8", flag: "a+" }),
    write: (name: string, text = "") => writeFileSync(join(dir, name), text, { mode: 0o755 }),
  };
}
