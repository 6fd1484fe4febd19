// The CPU time of `ganger --version`, beside that of Node without a program.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { execPath } from "node:process";
import { fileURLToPath } from "node:url";
import { dist } from "./built.mjs";

const runs = 9;
const probe = fileURLToPath(new URL("print-cpu-time.cjs", import.meta.url));

export function start() {
  const commands = [
    [join(dist, "cli/main.js"), "--version"],
    ["--eval", ""],
  ];
  const rounds = Array.from({ length: runs }, () => commands.map(cpuMsOf));
  const [ganger, bare] = commands.map((_, i) => Math.min(...rounds.map((round) => round[i])));
  return [
    { name: "ganger --version", value: ganger, unit: "ms" },
    { name: "bare Node", value: bare, unit: "ms" },
    { name: "ganger --version / bare Node", value: ganger / bare, unit: "" },
  ];
}

function cpuMsOf(args) {
  const output = execFileSync(execPath, ["--require", probe, ...args], { encoding: "utf8" });
  return Number(output.trim().split("\n").at(-1));
}
