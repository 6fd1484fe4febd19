import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { execPath } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, expect, test } from "vitest";
import { Random } from "../../../src/sim/random.js";
import { bundle } from "../../support/bundle.js";
import { Folder } from "../../support/folder.js";
import { costly } from "../../support/tiers.js";

/** How often it is killed: 20 times in the suite, or as often as KILLS says. */
const kills = Number(process.env["KILLS"] ?? 20);

type Outcome = readonly [id: string, state: string];

const folder = new Folder();
let program = "";

beforeAll(async () => {
  program = await bundle(join(import.meta.dirname, "child.ts"), join(folder.path, "program"));
});

/** A process that goes on with the pool in a folder, and what it prints. */
function startChild(name: string): { readonly child: ChildProcess; readonly lines: string[] } {
  // The program is no part of this project, and yet needs one of its packages.
  const env = { ...process.env, NODE_PATH: resolve("node_modules") };
  const child = spawn(execPath, [program, join(folder.path, name), "1", `${6 * kills}`], { env });
  const lines: string[] = [];
  child.stdout.on("data", (text) => lines.push(...String(text).split("\n")));
  child.stderr.on("data", (text) => lines.push(`fault: ${text}`));
  return { child, lines };
}

async function runToEnd(name: string): Promise<readonly Outcome[]> {
  const { child, lines } = startChild(name);
  await once(child, "close");
  expect(lines.filter((line) => line.startsWith("fault"))).toEqual([]);
  return JSON.parse(lines.at(-2) ?? "");
}

/** The starts of members whose jobs succeeded; of others it is chance how far they came. */
function startsIn(name: string, outcomes: readonly Outcome[]): string[] {
  const done = new Set(outcomes.flatMap(([id, state]) => (state === "succeeded" ? [id] : [])));
  const starts = readdirSync(join(folder.path, name, "runs"));
  // The last part of a key is the number of its job, which chance may change.
  const own = starts.filter((key) => done.has(key.split(".")[0] ?? ""));
  return own.map((key) => key.replace(/\.\d+$/, "")).sort();
}

test(
  `a pool that is killed ${kills} times loses no job and starts no member twice`,
  costly,
  async () => {
    const expected = await runToEnd("whole");
    expect(new Set(expected.map(([, state]) => state))).toEqual(new Set(["succeeded", "failed"]));

    const random = new Random(kills);
    let killed = 0;
    while (killed < kills) {
      const { child, lines } = startChild("killed");
      const closed = once(child, "close");
      // Every third one dies while it starts, or recovers.
      const isEarly = random.within({ min: 0, max: 2 }) === 0;
      while (!isEarly && !lines.includes("open") && child.exitCode === null) await sleep(2);
      await sleep(random.within({ min: 0, max: isEarly ? 150 : 60 }));
      const wasAlive = child.kill("SIGKILL");
      await closed;
      expect(lines.filter((line) => line.startsWith("fault"))).toEqual([]);
      if (!wasAlive) break;
      killed += 1;
    }
    expect(killed).toBe(kills);
    const outcomes = await runToEnd("killed");
    expect(outcomes).toEqual(expected);
    expect(startsIn("killed", outcomes)).toEqual(startsIn("whole", expected));
  },
);
