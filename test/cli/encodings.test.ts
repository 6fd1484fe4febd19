import { execSync } from "node:child_process";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { openPool } from "../../src/host/index.js";
import { findQueueFile } from "../../src/kubernetes/control/queue-file.js";
import { mount, readText } from "../../src/playground/worker/input-files.js";
import { decodeChunks } from "../../src/protocol/decode-text.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const utf16 = (text) => Buffer.from(`\ufeff${text}`, "utf16le");
const windows1252 = (text) => Buffer.from(text.replaceAll("Š", "\x8a"), "latin1");
const table = "submit,seconds,gpus,team\r\n0,60,1,lab\r\n0,60,1,Šimon\r\n0,60,1,Génomique\r\n";
const columns = "submit=submit,run=seconds,gpu=gpus,queue=team";
const simulate = (file) => ganger("simulate", file, "--columns", columns, "--nodes", "1xgpu=8");
const teamsIn = (file) => simulate(file).stdout.match(/root\.\S+/g);

describe("a table", () => {
  const teams = expect.arrayContaining(["root.Šimon", "root.Génomique"]);

  test.each([
    ["UTF-8 with a byte order mark", Buffer.from(`\ufeff${table}`)],
    ["UTF-8 with U+FFFD", Buffer.from(table.replace("lab", "\ufffd"))],
    ["UTF-16LE", utf16(table)],
    ["UTF-16BE", utf16(table).swap16()],
    ["gzipped UTF-16", gzipSync(utf16(table))],
  ])("in %s keeps its names", (_, bytes) => {
    expect(teamsIn(folder.file("jobs.csv", bytes))).toEqual(teams);
  });

  test.each([
    ["my $(jobs).csv", windows1252(table), "my $(jobs).utf8.csv"],
    ["packed.csv.gz", gzipSync(windows1252(table)), "packed.utf8.csv"],
    ["unmarked.csv", gzipSync(windows1252(table)), "unmarked.utf8.csv"],
  ])("%s in Windows-1252 is refused, and the advised command converts it", (name, bytes, copy) => {
    const { stdout, stderr } = simulate(folder.file(name, bytes));
    expect([stdout, stderr]).toEqual(["", expect.stringContaining("line 3 is not UTF-8 text")]);
    execSync(stderr.split("in its place: ")[1]);
    expect(teamsIn(join(folder.path, copy))).toEqual(teams);
  });

  test("with one bad byte names its line, and not that of a valid U+FFFD", () => {
    const bytes = Buffer.concat([Buffer.from(`${table}0,1,1,\ufffd\n`), windows1252("0,1,1,é")]);
    const { stderr } = simulate(folder.file("jobs.csv", bytes));
    expect(stderr).toMatch(/line 6 is not UTF-8 text; correct or delete its damaged character\n/);
  });

  test("in UTF-16 without a byte order mark is not taken for Windows-1252", () => {
    const file = folder.file("jobs.csv", utf16(table).subarray(2));
    expect(simulate(file).stderr).toContain("the file is binary");
  });

  test("in UTF-16 that is cut within a character is refused", () => {
    const file = folder.file("jobs.csv", utf16(table).subarray(0, -1));
    expect(simulate(file).stderr).toContain("its UTF-16 text is damaged or truncated");
  });
});

test.each(["nodes.conf", "topology.conf"])("a slurm.conf is refused for its %s", (name) => {
  folder.file("nodes.conf", "NodeName=b CPUs=8\n");
  folder.file(name, windows1252("\n# café\n"));
  const conf = folder.file("slurm.conf", "NodeName=a CPUs=8 Gres=gpu:8\nInclude nodes.conf\n");
  const log = folder.file("jobs.csv", table);
  const { stdout, stderr } = ganger("simulate", log, "--columns", columns, "--nodes", conf);
  expect([stdout, stderr]).toEqual(["", expect.stringContaining(`${name}: line 2 is not UTF-8`)]);
});

describe("sacct's fixed-width output", () => {
  const cell = (text) => {
    const bytes = Buffer.from(text.padStart(10));
    const isCut = Buffer.byteLength(text) > 10;
    return isCut ? [Buffer.from(text).subarray(0, 9), Buffer.from("+")] : [bytes.subarray(-10)];
  };
  const lineOf = (cells) => [
    ...cells.flatMap((it) => [...cell(it), Buffer.from(" ")]),
    Buffer.from("\n"),
  ];
  const header = ["JobID", "JobName", "Submit", "Elapsed", "AllocCPUS", "Partition"];
  const logOf = (name, names = header) =>
    Buffer.concat(
      [
        names,
        names.map(() => "-".repeat(10)),
        ["1", name, "0", "01:00:00", "8", "обучение"],
      ].flatMap(lineOf),
    );
  const nodes = "1xvcore=8,partition=обучение+1xvcore=8,partition=other";
  const run = (bytes) => ganger("simulate", folder.file("sacct.txt", bytes), "--nodes", nodes);

  test.each(["simulação_1", "a機械学習", "ab機械学習", "ab😀😀😀", "c++"])(
    "is read if it cuts the name %s, and a partition, within a character",
    (name) => {
      expect(run(logOf(name)).stdout).toContain("root.обучение");
    },
  );

  test("is read in the playground", async () => {
    await mount([new File([logOf("simulação_1")], "sacct.txt")]);
    expect(readText("sacct.txt")).toMatchObject({ text: expect.stringContaining("simulaç+  ") });
  });

  test("is refused for other bad bytes, as is another table with a cut", () => {
    const damaged = Buffer.concat([logOf("train"), windows1252("café\n")]);
    expect(run(damaged).stderr).toContain("line 4 is not UTF-8");
    expect(run(logOf("train", [..."abcdef"])).stderr).toContain("line 3 is not UTF-8");
  });
});

describe("a streamed file, wherever it is cut", () => {
  const text = "a€\n\n😀\ufffdé\nb€€\n€";
  const cuts = (bytes) =>
    Array.from({ length: bytes.length - 2 }, (_, i) => [
      bytes.subarray(0, i + 3),
      bytes.subarray(i + 3),
    ]);

  test("has its text", () => {
    for (const chunks of [Buffer.from(text), utf16(text)].flatMap(cuts))
      expect([...decodeChunks(chunks, "f")].join("")).toBe(text);
  });

  test.each([
    [4, Buffer.from(text).map((byte) => (byte === 0x62 ? 0xe9 : byte))],
    [1, windows1252("# café\na\nb\n")],
    [2, windows1252("abc\né\na\nb\n")],
    [5, Buffer.from(text).subarray(0, -1)],
  ])("names the bad line %i", (line, bytes) => {
    for (const chunks of cuts(bytes))
      expect(() => [...decodeChunks(chunks, "f")]).toThrow(`line ${line} is not UTF-8`);
  });
});

describe("a queue file", () => {
  const queues = "partitions:\n  - queues: [{ name: lab, submitacl: josé }]\n";
  const machines = [{ name: "m", capacity: { gpu: 1 } }];
  const open = (bytes) => openPool({ queues: folder.file("q.yaml", bytes), machines, start() {} });

  test("in UTF-16 applies to a pool", async () => {
    const pool = await open(utf16(queues));
    const job = await pool.submit({ user: "josé", queue: "root.lab", each: { gpu: 1 } });
    await job.ended;
    await pool.close();
    expect(job.state).toBe("succeeded");
  });

  test("in Windows-1252 is refused by a pool", async () => {
    await expect(open(windows1252(queues))).rejects.toThrow(/q\.yaml: line 2 is not UTF-8.*iconv/);
  });

  test("in Windows-1252 is refused in a compressed ConfigMap", () => {
    const binaryData = { "queues.yaml.gz": gzipSync(windows1252(queues)).toString("base64") };
    expect(String(findQueueFile({ binaryData }))).toContain("line 2 is not UTF-8");
  });
});
