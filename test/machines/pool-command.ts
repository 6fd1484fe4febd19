import { readdirSync, readlinkSync } from "node:fs";
import { resolve } from "node:path";
import { expect } from "vitest";
import { Program } from "./program.js";

const main = resolve("dist/cli/main.js");

/** `ganger pool` in a folder. A line is split at its spaces; further words are passed as they are. */
export function poolCommand(cwd: string, variables: object = {}) {
  const env = { GANGER_DIR: cwd, GANGER_DATABASE_URL: "", ...variables };
  const start = (line: string, ...words: string[]) =>
    new Program([main, "pool", ...line.split(" "), ...words], { cwd, env });
  const exit = async (code: number, line: string, ...words: string[]) => {
    const program = start(line, ...words);
    expect(await program.exited, program.output).toBe(code);
    return program.output;
  };
  return { start, exit, run: (line: string, ...words: string[]) => exit(0, line, ...words) };
}

/** The ids of the processes whose working directory this is. */
export function processesIn(folder: string): string[] {
  return readdirSync("/proc").filter((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/cwd`) === folder;
    } catch {
      return false;
    }
  });
}
