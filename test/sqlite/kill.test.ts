import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { checkInvariants } from "../../src/core/model/invariants.js";
import type { Scheduler } from "../../src/host/scheduler.js";
import { canonicalJson } from "../../src/query/canonical.js";
import { hash } from "../../src/query/hash.js";
import { Random } from "../../src/sim/random.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { bundle } from "../support/bundle.js";
import { Folder } from "../support/folder.js";
import { costly, slow } from "../support/tiers.js";
import { RandomLife } from "./random-life.js";

const folder = new Folder();

let program: string;
beforeAll(async () => {
  program = await bundle(join(import.meta.dirname, "killed.ts"), folder.path);
});

/** When a life ends: while it hears a message, or wherever it is when it has said so much. */
type Death = { readonly message: number } | { readonly bytes: number };

/** What was said in a life that ends like that: messages as texts, and the last return. */
async function live(path: string, death: Death) {
  const said = folder.file("said", "");
  const out = openSync(said, "w");
  const modules = join(import.meta.dirname, "../../node_modules");
  const args = [program, path, ...("message" in death ? [String(death.message)] : [])];
  const child = spawn(process.execPath, args, {
    stdio: ["ignore", out, "inherit"],
    env: { ...process.env, NODE_PATH: modules },
  });
  closeSync(out);
  let signal: string | null | undefined;
  child.once("exit", (_, by) => {
    signal = by;
  });
  const most = "bytes" in death ? death.bytes : Number.POSITIVE_INFINITY;
  while (signal === undefined && statSync(said).size < most) await sleep(1);
  child.kill("SIGKILL");
  while (signal === undefined) await sleep(1);
  expect(signal).toBe("SIGKILL");

  const lines = readFileSync(said, "utf8").split("\n").slice(0, -1);
  const words: [string, unknown][] = lines.map((line) => JSON.parse(line));
  const [, returned] = words.filter(([word]) => word === "returned").at(-1) ?? [];
  return {
    received: words.filter(([word]) => word === "received").map(([, what]) => canonicalJson(what)),
    returned,
  };
}

function messagesOf(scheduler: Scheduler): string[] {
  const received: string[] = [];
  scheduler.on("effect", (effect) => received.push(canonicalJson(effect)));
  return received;
}

test("the lock ends with its process, even if that has not been reaped", slow, async () => {
  const path = join(mkdtempSync(join(folder.path, "zombie")), "pool.db");
  const env = { ...process.env, NODE_PATH: join(import.meta.dirname, "../../node_modules") };
  const child = spawn(process.execPath, [program, path], { env });
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  const open = () => sqliteStore(path).close();
  expect(open).toThrow(`in use by another scheduler (process ${child.pid})`);
  child.kill("SIGKILL");
  // Node reaps a child only in its event loop, which these retries keep from running.
  for (const endsAt = Date.now() + 5000; Date.now() < endsAt;) {
    try {
      return open();
    } catch {}
  }
  open();
});

test("after SIGKILL nothing is lost, and undelivered effects are delivered", costly, async () => {
  const path = join(folder.path, "killed.db");
  const random = new Random(Date.now());
  const whole = new RandomLife();
  const all = messagesOf(whole.scheduler);
  for (let i = 0; i < 20; i++) {
    const before = all.length;
    const message = random.within({ min: 1, max: 30 });
    const death = i % 2 === 0 ? { message } : { bytes: random.within({ min: 1, max: 8000 }) };
    const { received, returned } = await live(path, death);

    const store = sqliteStore(path, { history: 20 });
    const next = new RandomLife(store);
    expect([next.count, next.count - 1]).toContain(returned);
    while (whole.count < next.count) whole.goOn();
    expect(checkInvariants(next.scheduler.state)).toEqual([]);
    expect(hash(next.scheduler.state)).toBe(hash(whole.scheduler.state));

    const again = messagesOf(next.scheduler);
    next.scheduler.tick();
    expect(received).toEqual(all.slice(before, before + received.length));
    expect(again).toEqual(all.slice(all.length - again.length));
    expect(before + received.length + again.length).toBeGreaterThanOrEqual(all.length);
    if ("message" in death) expect(again).toContain(received.at(-1));
    store.close();
  }
});
