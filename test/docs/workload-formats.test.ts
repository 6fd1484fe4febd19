import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseColumns, resourcesIn } from "../../src/sim/logs/columns.js";
import { parseNodes } from "../../src/sim/logs/nodes.js";
import { readPhilly } from "../../src/sim/logs/philly.js";
import { readLog } from "../sim/logs/read-log.js";

const page = readFileSync(
  new URL("../../docs/reference/workload-formats.md", import.meta.url),
  "utf8",
);

test("the log in docs/reference/workload-formats.md is read", () => {
  const [, log = ""] = /^```csv\n([\s\S]*?)^```$/m.exec(page) ?? [];
  const read = readPhilly(log);
  expect(read.ok ? read.workload.jobs.map(({ gang }) => gang) : read.message).toEqual([
    false,
    true,
  ]);
});

test("its columns and nodes are written as the command takes them", () => {
  const columns = [...page.matchAll(/submit=\w+,run=[^\s'`]+/g)].map(([text]) => text);
  const nodes = [...page.matchAll(/\b\d+x[a-z]+=[^\s`]+/g)].map(([text]) => text);
  expect([columns.length, nodes.length]).toEqual([1, 5]);
  for (const text of columns) expect(parseColumns(text)).toBeInstanceOf(Map);
  for (const text of nodes) expect(parseNodes(text)).toBeInstanceOf(Array);
});

test("its table has every column that is no resource", () => {
  const [, table = ""] = /\| field \| meaning [^\n]*\n([\s\S]*?)\n\n/.exec(page) ?? [];
  const firsts = table.split("\n").map((row) => row.split("|")[1] ?? "");
  const names = firsts.flatMap((cell) => [...cell.matchAll(/`(\w+)`/g)].map(([, name]) => name));
  expect(resourcesIn(new Map(names.map((name) => [String(name), ""])), [])).toEqual([
    "vcore",
    "memory",
    "gpu",
  ]);
  expect(names.length).toBe(21);
});

test("its sacct command is the one that errors recommend", () => {
  const [, command = "missing"] = /^(sacct [^>]*) >/m.exec(page) ?? [];
  expect(() => readLog("JobID|AllocCPUS\n1|1")).toThrow(command.replace("\\\n  ", ""));
});
