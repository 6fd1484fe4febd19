// The CPU time of `ganger simulate` for a narrow log, a wide one, a GPU log and any named ones:
// `node test/bench/simulator.mjs [LOG...] [--dist DIR]`.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { caseNames, dist, ofBuild } from "./built.mjs";

const { Random } = await ofBuild(dist, "sim/random.js");
const folder = mkdtempSync(join(tmpdir(), "ganger-bench-"));

/** 10,000 jobs at a load of about 80 %. The schedule is the same for each multiple of 100 nodes. */
function writeLog(nodes) {
  const random = new Random(1);
  const within = (min, max) => random.within({ min, max });
  const lines = [`; MaxNodes: ${nodes}`, `; MaxProcs: ${nodes}`];
  for (let id = 1, at = 0; id <= 10_000; id++) {
    at += within(0, 2700);
    const width = (2 ** within(0, 6) * nodes) / 100;
    const limit = within(1, 12) * 1800;
    const [run, user] = [within(1, limit), within(1, 20)];
    lines.push(
      `${id} ${at} -1 ${run} ${width} -1 -1 ${width} ${limit} -1 1 ${user} 1 -1 1 -1 -1 -1`,
    );
  }
  const file = join(folder, `${nodes}.swf`);
  writeFileSync(file, `${lines.join("\n")}\n`);
  return file;
}

function measure(name, log) {
  const meter = join(import.meta.dirname, "print-cpu-time.cjs");
  const command = ["--require", meter, join(dist, "cli/main.js"), "simulate", log, "--json"];
  const output = execFileSync(process.execPath, command, { encoding: "utf8", stdio: "pipe" });
  const [, json, cpuMs] = /^(.*)\n(.+)\n$/s.exec(output);
  const { done, nodes } = JSON.parse(json);
  const counts = [done, nodes].map((count) => count.toLocaleString("en-US"));
  console.log(`| ${name} | ${counts.join(" | ")} | ${(cpuMs / 1000).toFixed(1)} s |`);
}

try {
  console.log("| log | jobs | nodes | CPU time |\n| --- | ---: | ---: | ---: |");
  measure("narrow", writeLog(100));
  measure("wide", writeLog(4000));
  measure("Philly, with GPUs", "philly");
  for (const log of caseNames) measure(basename(log), log);
} finally {
  rmSync(folder, { recursive: true });
}
