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

test("notes are read at the next start, and the example deletes its note", () => {
  const path = join(folder.path, "jobs.db");
  const example = blockIn(sectionNamed(page, "Notes"), "ts").replaceAll("jobs.db", path);
  const shown = ["undefined", '{"command":"train.sh"}'];
  expect(example.match(/(?<=; \/\/ ).*/g)).toEqual(shown);
  const printsUndefined = example.replaceAll(/console\.log\((.*)\);/g, "console.log(String($1));");
  expect(runExample(printsUndefined)).toEqual(shown);
  // The second run would begin with the note if the first had left it.
  expect(runExample(printsUndefined)).toEqual(shown);
});
