import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { LogFiles } from "../../../src/pool/agent/log-files.js";
import { Folder } from "../../support/folder.js";

const root = join(new Folder().path, "logs");
const key = "job.0.1.1.1";
const own = join(root, `${key}.logs`);

function create() {
  const files = new LogFiles(root, {}, () => undefined);
  const read = async () => {
    let text = "";
    for (let page = { next: 0, hasMore: true }; page.hasMore; text += page.text)
      page = await files.read(key, page.next);
    return text;
  };
  return { files, log: files.create(key), read };
}

test.each([
  ["all logs", root],
  ["its folder", own],
  ["its file", join(own, "000000000000000.log")],
])("a log goes on after the deletion of %s", async (_, path) => {
  const { log, read } = create();
  log.append("early\n");
  rmSync(path, { recursive: true });
  log.append("late\n");
  expect(await read()).toBe("\n[6 bytes omitted]\nlate\n");
});

test("output that was lost at the very end shows as a gap", async () => {
  const { log, read } = create();
  rmSync(own, { recursive: true });
  writeFileSync(own, "no folder can be made here");
  log.append("lost\n");
  rmSync(own);
  log.end();
  expect(await read()).toBe("\n[5 bytes omitted]\n");
});

test("a silent attempt has an empty log, unlike an unknown one", async () => {
  const { files, log, read } = create();
  log.end();
  expect([await read(), await files.read("job.0.1.2.1", 0)]).toEqual(["", undefined]);
});
