import { mkdirSync, readdirSync, statSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { LogFiles } from "../../../src/pool/agent/log-files.js";
import { Folder } from "../../support/folder.js";

const folder = new Folder();
const key = "job.0.1.1.1";

async function writeAndRead(maxLogSize: string, parts: readonly string[]): Promise<string> {
  const files = new LogFiles(folder.path, { maxLogSize }, expect.unreachable);
  const log = files.create(key);
  for (const part of parts) log.append(part);
  log.end();
  let text = "";
  for (let page = { next: 0, hasMore: true }; page.hasMore; text += page.text)
    page = await files.read(key, page.next);
  return text;
}

test("a log within the limit is whole, across files and pages", async () => {
  const text = "a€😀".repeat(120_000).slice(1) + "€".repeat(200_000);
  expect((await writeAndRead("2Mi", [text])) === text).toBe(true);
});

test("a longer log keeps its start and its end within the limit", async () => {
  const text = await writeAndRead("1Ki", ["start\n", ...Array(100).fill("\r█████████"), "end"]);
  expect(text).toMatch(/^start\n[\r█]+\n\[\d+ bytes omitted\]\n[\r█]{80,}end$/);
  const path = join(folder.path, `${key}.logs`);
  const bytes = readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0);
  expect(bytes).toBeLessThanOrEqual(1024);
});

test("old logs are deleted, and nothing else in their folder", async () => {
  await writeAndRead("1Ki", ["old"]);
  folder.file("notes.txt", "");
  for (const name of readdirSync(folder.path, { recursive: true }))
    utimesSync(join(folder.path, name), 0, 0);
  new LogFiles(folder.path, {}, expect.unreachable).create("job.0.2.1.1").append("new");
  await expect.poll(() => readdirSync(folder.path)).toEqual(["job.0.2.1.1.logs", "notes.txt"]);
});

test("a file that vanishes during the clean-up neither warns nor ends it", async () => {
  const path = join(folder.path, "vanishing");
  for (const id of "abc") mkdirSync(join(path, `${id}.0.1.1.1.logs`), { recursive: true });
  // A dangling link is listed, but has no `stat`.
  symlinkSync("gone", join(path, "a.0.1.1.1.logs/0.log"));
  for (const name of readdirSync(path)) utimesSync(join(path, name), 0, 0);
  const warnings: string[] = [];
  new LogFiles(path, {}, (text) => warnings.push(text)).create("d.0.1.1.1");
  await expect.poll(() => readdirSync(path)).toEqual(["a.0.1.1.1.logs", "d.0.1.1.1.logs"]);
  expect(warnings).toEqual([]);
});

test("a key cannot name another path", async () => {
  await expect(
    new LogFiles(folder.path, {}, expect.unreachable).read(`../${key}`, 0),
  ).rejects.toThrow("key must be");
});
