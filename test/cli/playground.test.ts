import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();

test("playground replaces its own page, and another file only with --force", () => {
  const out = folder.file("notes.html", "mine");
  expect(ganger("playground", "--out", out).stderr).toContain("not a ganger playground");
  expect(readFileSync(out, "utf8")).toBe("mine");
  expect(ganger("playground", "--out", out, "--force").code).toBe(0);
  expect(ganger("playground", "--out", out).stdout).toBe(`wrote ${out} (open it in a browser)\n`);
  expect(readFileSync(out, "utf8")).toContain("<title>ganger playground</title>");
});

test("playground reports a missing folder", () => {
  const { code, stderr } = ganger("playground", "--out", join(folder.path, "missing/page.html"));
  expect([code, stderr]).toEqual([2, expect.stringContaining("there is no such folder")]);
});
