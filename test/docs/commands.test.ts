import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readArguments } from "../../src/cli/arguments.js";

const root = join(import.meta.dirname, "../..");
const docs = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" });
const pages = ["README.md", ...docs.map((file) => join("docs", file))].filter((file) =>
  file.endsWith(".md"),
);

/** The shell commands of a page, without prompts. */
function linesOf(page: string): string[] {
  const text = readFileSync(join(root, page), "utf8");
  const blocks = [...text.matchAll(/^```(sh|console)\n([\s\S]*?)^```$/gm)];
  return blocks.flatMap(([, language, block = ""]) => {
    const lines = block.replaceAll("\\\n", "").split("\n");
    return language === "sh" ? lines : lines.flatMap((line) => /^\$ (.*)/.exec(line)?.[1] ?? []);
  });
}

/** The arguments that the shell makes of a line, without a redirection of its output. */
function argumentsOf(line: string): string[] {
  const script = `npx() { printf '%s\\0' "$@"; }\n${line.replace(/ > [\w.]+$/, "")}`;
  return execFileSync("bash", ["-c", script], { encoding: "utf8" }).split("\0").slice(1, -1);
}

const typed = pages.flatMap((page) => linesOf(page).map((line) => [page, line] as const));

test("each command works where the package is installed, and nothing is on the PATH", () => {
  expect(typed.filter(([, line]) => /(^|[|;&] *)ganger /.test(line))).toEqual([]);
});

test.each(typed.filter(([, line]) => line.startsWith("npx ganger")))("%s: %s", (_, line) => {
  expect(readArguments(argumentsOf(line))).toMatchObject({ ok: true });
});
