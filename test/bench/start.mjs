// The CPU time of `ganger --version` and of importing `ganger`, beside that of bare Node.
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
    [join(dist, "index.js")],
    ["--eval", ""],
  ];
  const rounds = Array.from({ length: runs }, () => commands.map(cpuMsOf));
  const [ganger, imported, bare] = commands.map((_, i) =>
    Math.min(...rounds.map((round) => round[i])),
  );
  return [
    { name: "ganger --version", value: ganger, unit: "ms" },
    { name: "bare Node", value: bare, unit: "ms" },
    { name: "ganger --version / bare Node", value: ganger / bare, unit: "" },
    { name: "import of ganger, less bare Node", value: imported - bare, unit: "ms" },
  ];
}

function cpuMsOf(args) {
  const output = execFileSync(execPath, ["--require", probe, ...args], { encoding: "utf8" });
  return Number(output.trim().split("\n").at(-1));
}
