import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { main } from "../../src/cli/ganger.js";
import { runExample } from "../support/run-example.js";
import { slow } from "../support/tiers.js";

const readme = pageAt("README.md");

function pageAt(path: string): string {
  return readFileSync(join(import.meta.dirname, "../..", path), "utf8");
}

/** The fenced blocks of one language, in order. */
function blocks(page: string, language: string): string[] {
  const fence = new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\`$`, "gm");
  return [...page.matchAll(fence)].map((match) => match[1] ?? "");
}

describe("the README", () => {
  test("shows the output of its first program", () => {
    const [program] = blocks(readme, "ts");
    expect(`${runExample(program).join("\n")}\n`).toBe(blocks(readme, "text")[0]);
  });

  test("and the simulation guide match the output of the built-in simulation", slow, async () => {
    let printed = "";
    const write = (text: string) => {
      printed += text;
    };
    const stderr = { write: () => undefined };
    await main(["simulate"], { stdout: { write }, stderr, now: () => 0 });
    // The guide shows two of the twelve queues.
    const shown = printed
      .split("\n")
      .filter((line) => !/^(?:timing|root\.(?!2869ce|6214e9))/.test(line));
    expect(blocks(pageAt("docs/guides/simulation.md"), "text")).toContain(shown.join("\n"));

    const [, , jobs, gangs] = /^(all) +([\d,]+) +(\d+) /m.exec(printed) ?? [];
    expect(readme).toContain(`${jobs} jobs on 48 servers with 8 GPUs. ${gangs} of them are gangs`);
    expect(printed).toContain("gangs         0 timed out, 0 submitted again, 0 partly placed");
  });
});
