import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";
import { runExample } from "../support/run-example.js";

const page = readPage("guides/persistence.md");
const folder = new Folder();

test("the example runs, and its store is replayed as the page shows", () => {
  const example = blockIn(sectionNamed(page, "Persistence"), "ts");
  const path = join(folder.path, "pool.db");
  expect(runExample(example.replace("pool.db", path))).toEqual(["start worker on n1"]);

  const [command, ...shown] = blockIn(sectionNamed(page, "Replaying history"), "console").split(
    "\n",
  );
  expect(command).toBe("$ npx ganger replay pool.db");
  const withoutTime = (text: string) => text.replaceAll(/\d{4}-[\d-]+T[\d:.]+Z/g, "then");
  expect(withoutTime(ganger("replay", path).stdout)).toBe(withoutTime(shown.join("\n")));
});
