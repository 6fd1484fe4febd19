import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  cpSync,
  existsSync,
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import Sqlite from "better-sqlite3";
import { describe, expect, test } from "vitest";
import { Scheduler } from "../../src/host/scheduler.js";
import { backupStore, readHistory, StoreFault, sqliteStore } from "../../src/sqlite/index.js";
import { aConfig, aNode, ManualClock } from "../../src/testing/index.js";
import { bundle } from "../support/bundle.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const newPath = (): string => join(mkdtempSync(join(folder.path, "store ")), "pool.db");

function open(path: string, ...nodes: string[]): Scheduler {
  const options = { clock: new ManualClock(), store: sqliteStore(path) };
  const scheduler = new Scheduler({ config: aConfig("root.a") }, options);
  for (const id of nodes) scheduler.submit([aNode(id, "m=1")]);
  return scheduler;
}

function nodesIn(path: string): string[] {
  const scheduler = open(path);
  scheduler.stop();
  return [...(scheduler.state.partitions[0]?.nodes.keys() ?? [])].sort();
}

/** A copy of an open store has the files that a crash would leave. */
function copyOf(path: string): string {
  const copy = newPath();
  cpSync(dirname(path), dirname(copy), { recursive: true });
  return copy;
}

test("a host that copies its folder keeps its lock and its later writes", slow, async () => {
  const program = await bundle(join(import.meta.dirname, "opener.ts"), dirname(newPath()));
  const path = newPath();
  const scheduler = open(path, "n1");
  const env = { ...process.env, NODE_PATH: join(import.meta.dirname, "../../node_modules") };
  const output = execFileSync(process.execPath, [program, path, copyOf(path)], { env });
  expect(String(output)).toBe(
    `StoreFault: ${path} is in use by another scheduler (process ${process.pid})\nopened\n`,
  );
  scheduler.submit([aNode("n2", "m=1")]);
  expect(nodesIn(copyOf(path))).toEqual(["n1", "n2"]);
  scheduler.stop();
  expect(readdirSync(dirname(path))).toEqual(["pool.db", "pool.db-lock"]);
});

test("another process that now has the owner's pid does not hold the lock", () => {
  const path = newPath();
  const scheduler = open(path, "n1");
  const owner = readFileSync(`${path}-owner`, "utf8");
  scheduler.stop();
  writeFileSync(`${path}-owner`, owner.replace(/^\d+/, "1"));
  expect(nodesIn(path)).toEqual(["n1"]);
});

test("stores in memory are independent and create no file", () => {
  const path = ":memory:";
  const first = open(path, "n1");
  expect(nodesIn(path)).toEqual([]);
  expect(existsSync(`${path}-lock`)).toBe(false);
  first.stop();
});

test("a backup of a running scheduler is one consistent file, and replaces nothing", async () => {
  const [path, backup] = [newPath(), newPath()];
  const scheduler = open(path, "n1");
  const copying = backupStore(path, backup);
  scheduler.submit([aNode("n2", "m=1")]);
  await copying;
  await expect(backupStore(path, backup)).rejects.toThrow("already exists");
  await expect(backupStore(path, join(newPath(), "below"))).rejects.toThrow(StoreFault);
  expect(readdirSync(dirname(backup))).toEqual(["pool.db"]);
  scheduler.stop();
  expect([nodesIn(backup), nodesIn(path)]).toEqual([["n1"], ["n1", "n2"]]);
});

describe("a damaged store is named and left untouched", () => {
  function expectRefusal(path: string): void {
    const contents = (): string[] =>
      [path, `${path}-wal`].filter(existsSync).map((file) => readFileSync(file, "base64"));
    const before = contents();
    expect(() => open(path)).toThrow(StoreFault);
    expect(() => open(path)).toThrow(path);
    expect(() => open(path)).not.toThrow("in use");
    expect(contents()).toEqual(before);
  }

  test("with any page zeroed or cut off", () => {
    const path = newPath();
    open(path, "n1").stop();
    const bytes = readFileSync(path);
    for (let at = 0; at < bytes.length; at += 4096) {
      for (const damaged of [
        Buffer.from(bytes).fill(0, at, at + 4096),
        bytes.subarray(0, at || 50),
      ]) {
        const copy = newPath();
        writeFileSync(copy, damaged);
        expectRefusal(copy);
      }
    }
  });

  test.each([
    "DELETE FROM calls WHERE call = 1",
    "UPDATE calls SET effects = 'null'",
    "UPDATE calls SET requests = '[null]'",
    "UPDATE snapshots SET text = 'noise'",
    "DROP TABLE calls",
  ])("after a crash and %s", (sql) => {
    const path = newPath();
    const scheduler = open(path, "n1", "n2");
    new Sqlite(path).exec(sql).close();
    const copy = copyOf(path);
    scheduler.stop();
    expectRefusal(copy);
    expect(ganger("replay", copy)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(copy),
    });
  });

  test("truncated to nothing next to its WAL", () => {
    const path = newPath();
    const scheduler = open(path, "n1");
    const copy = copyOf(path);
    scheduler.stop();
    writeFileSync(copy, "");
    expectRefusal(copy);
  });
});

test.each<[string, (path: string) => void]>([
  ["deleted with its folder", (path) => rmSync(dirname(path), { recursive: true })],
  ["deleted without its WAL", (path) => rmSync(path)],
  ["renamed", (path) => renameSync(path, `${path}.old`)],
  ["replaced", (path) => renameSync(copyOf(path), path)],
])("a write to a store that was %s is not acknowledged", (_, change) => {
  const path = newPath();
  const scheduler = open(path, "n1");
  change(path);
  expect(() => scheduler.submit([aNode("n2", "m=1")])).toThrow(StoreFault);
});

test.each([["-wal"], ["-shm"], ["-wal", "-shm"]])("deleting %s loses no write", (...suffixes) => {
  const path = newPath();
  const scheduler = open(path, "n1");
  for (const suffix of suffixes) rmSync(path + suffix);
  scheduler.submit([aNode("n2", "m=1")]);
  expect(nodesIn(copyOf(path))).toEqual(["n1", "n2"]);
  scheduler.stop();
});

test("a hard link does not pass the lock, and opens once the store is closed", () => {
  const [path, link] = [newPath(), newPath()];
  const scheduler = open(path, "n1");
  linkSync(path, link);
  expect(() => open(link)).toThrow("is in use by another scheduler");
  scheduler.stop();
  expect(nodesIn(link)).toEqual(["n1"]);
});

test.each(["", " ", undefined])("the path %j is refused", (path) => {
  expect(() => sqliteStore(path as string)).toThrow("`path` must be a file name");
});

test.each(["ful", false, null, 7])("synchronous: %j is refused", (synchronous) => {
  const options: object = { synchronous };
  expect(() => sqliteStore(newPath(), options)).toThrow("`synchronous` must be");
});

test("a snapshot waits for another connection's write lock", slow, async () => {
  const path = newPath();
  const scheduler = open(path, "n1");
  const code = `const db = require("better-sqlite3")(process.argv[1]);
    db.exec("BEGIN IMMEDIATE"); console.log(); setTimeout(() => db.close(), 200)`;
  const child = spawn(process.execPath, ["-e", code, path]);
  await once(child.stdout, "data");
  expect(() => scheduler.stop()).not.toThrow();
  await once(child, "exit");
});

test("the WAL shrinks after a long read", slow, () => {
  const path = newPath();
  const scheduler = open(path);
  const walMiBAfter = (writes: number): number => {
    for (let i = 0; i < writes; i++) {
      scheduler.submit([], new Map([["note", String(i % 10).repeat(1e6)]]));
    }
    return statSync(`${path}-wal`).size / 2 ** 20;
  };
  const history = readHistory(path);
  expect(walMiBAfter(40)).toBeGreaterThan(32);
  history.close();
  expect(walMiBAfter(3)).toBeLessThanOrEqual(32);
  scheduler.stop();
});

test.each([0o600, 0o640])("a backup has the mode of its store (%i)", async (mode) => {
  const [path, copy] = [newPath(), newPath()];
  open(path).stop();
  chmodSync(path, mode);
  await backupStore(path, copy);
  expect(statSync(copy).mode).toBe(statSync(path).mode);
});
