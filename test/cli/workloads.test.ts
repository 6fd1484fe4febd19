import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();

/** Writes a file packed. */
function packed(name: string, bytes: Uint8Array): string {
  const path = join(folder.path, name);
  writeFileSync(path, bytes);
  return path;
}

const swf = `; MaxNodes: 2
; MaxProcs: 8
1 0 -1 60 8 -1 -1 8 -1 -1 1 1 1 1 1 1 -1 -1
2 5 -1 60 2 -1 -1 2 -1 -1 5 1 1 1 1 1 -1 -1
`;
const table = "when,took,gpus\n2026-01-31 08:30:00,90,4\n2026-01-31 08:30:00,0,1\n";
const manifest = `apiVersion: batch/v1
kind: Job
metadata: { name: train, namespace: lab }
spec:
  parallelism: 3
  template:
    spec: { containers: [{ name: c, resources: { requests: { cpu: 2 } } }] }
`;
const columns = "--columns=submit=when,run=took,gpu=gpus";

describe("ganger simulate FILE", () => {
  test.each([
    ["a packed log in SWF", [packed("a.swf.gz", gzipSync(swf))], 2],
    ["one with line ends of Windows", [folder.file("b.swf", swf.replaceAll("\n", "\r\n"))], 2],
    ["a table", [folder.file("c.csv", table), columns, "--nodes=2xgpu=4"], 2],
    [
      "one with a mark of the order of bytes",
      [folder.file("d.csv", `\ufeff${table}`), columns, "--nodes=2xgpu=4"],
      2,
    ],
    [
      "one that a shell of Windows has written",
      [packed("h.csv", Buffer.from(`\ufeff${table}`, "utf16le")), columns, "--nodes=2xgpu=4"],
      2,
    ],
    [
      "the log of Philly on another cluster",
      [
        folder.file("e.csv", "submit_s,duration_s,gpus,virtual_cluster\n1,2,9,a\n"),
        "--nodes=9xgpu=1",
      ],
      1,
    ],
    ["a manifest", [folder.file("f.yaml", manifest), "--nodes=1xvcore=4", "--run-time=1h"], 1],
    [
      "a manifest on the nodes of an export",
      [
        folder.file("g.yaml", manifest),
        "--run-time=1h",
        `--nodes=${join(import.meta.dirname, "../../docs/examples/cluster/nodes.yaml")}`,
      ],
      1,
    ],
  ])("%s", (_, args, done) => {
    const { code, stdout, stderr } = ganger("simulate", ...args, "--json");
    expect([code, stderr]).toEqual([0, ""]);
    expect(JSON.parse(stdout)).toMatchObject({ done, rejected: 0, unfinished: 0 });
  });
});

describe("L-25 misuse gives one line that names the file", () => {
  const bytes = gzipSync(swf);
  const zeros = gzipSync(new Uint8Array(2 ** 27 + 1));
  const log = folder.file("log.swf", swf);
  test.each([
    ["cut off", [packed("cut.gz", bytes.subarray(0, 60))], "cut.gz: the gzip data is truncated"],
    ["damaged", [packed("bad.gz", bytes.fill(7, 20, 40))], "bad.gz: the gzip data is damaged"],
    [
      "too large",
      [log, "--nodes", packed("bomb.gz", zeros)],
      "bomb.gz: it is too large: the limit is 128 MiB",
    ],
    ["an unknown table", [folder.file("t.csv", table)], "t.csv: line 1: unknown header"],
    ["no cluster", [folder.file("u.csv", table), columns], "u.csv: does not describe the cluster"],
    ["columns of none", [log, columns], "log.swf: is a log in SWF, for which --columns"],
    ["a run time of a log", [log, "--run-time=1h"], "is a log in SWF, for which --run-time means"],
    ["nodes of a scenario", ["knavigator", "--nodes=1xgpu=1"], "is a scenario, for which --nodes"],
    ["no nodes", [log, "--nodes=2xgpu"], "--nodes: nodes are written like 64xgpu=8,memory=512Gi"],
    [
      "a file without nodes",
      [log, `--nodes=${folder.file("n.yaml", manifest)}`],
      "n.yaml: there is",
    ],
    ["prose", [folder.file("p.txt", "1 job ran"), "--nodes=1xgpu=1"], "has an unknown format"],
    ["no columns", [log, "--columns=a"], "--columns: columns are written like submit=COLUMN"],
  ])("%s", (_, args, message) => {
    const { code, stdout, stderr } = ganger("simulate", ...args);
    expect([code, stdout]).toEqual([2, ""]);
    expect(stderr).toMatch(/^ganger: .*\n$/);
    expect(stderr).toContain(message);
  });
});
