import { chmodSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { type Member, openPool } from "../../src/host/index.js";
import { Scheduler } from "../../src/host/scheduler.js";
import { restore } from "../../src/protocol/restore.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { aConfig, aNode, anApplication, anAsk, ManualClock } from "../../src/testing/index.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const noon = Date.parse("2026-01-31T12:00:00Z");

/** Three calls with an hour between them; the second application has to wait. */
function storeOf(name: string, history = 100, more: object = {}): string {
  const path = join(folder.path, name);
  const clock = new ManualClock(noon);
  const store = sqliteStore(path, { history });
  const scheduler = new Scheduler(
    { profile: "classic", config: aConfig("root.a") },
    { clock, store, ...more },
  );
  const calls = [
    [aNode("n1", "gpu=4")],
    [anApplication("early"), anAsk("early", "e-1", "gpu=3")],
    [anApplication("late"), anAsk("late", "l-1", "gpu=3")],
  ];
  for (const [i, requests] of calls.entries()) {
    clock.setTo(noon + i * 3_600_000);
    scheduler.submit(requests);
  }
  scheduler.stop();
  return path;
}

/** Does something while nobody may write to the folder. Root always may, so it steps back. */
function withoutWriting<Result>(deed: () => Result): Result {
  const isRoot = process.geteuid?.() === 0;
  chmodSync(folder.path, 0o555);
  if (isRoot) process.seteuid?.(65_534);
  try {
    return deed();
  } finally {
    if (isRoot) process.seteuid?.(0);
    chmodSync(folder.path, 0o755);
  }
}

const untilOne = `2026-01-31T12:00:00.000Z acceptedNode n1
2026-01-31T13:00:00.000Z acceptedApplication early
2026-01-31T13:00:00.000Z updatedApplication early is Accepted: runApplication
2026-01-31T13:00:00.000Z updatedApplication early is Starting: runApplication
2026-01-31T13:00:00.000Z newAllocation e-1 of early on n1

2026-01-31T13:00:00.000Z: 1 node, 1 Starting
`;

describe("ganger replay", () => {
  const store = storeOf("pool.db");

  test.each(["1h", "2026-01-31T13:30:00Z", "2026-01-31T15:30:00+02:00"])(
    "a store up to %s",
    (until) => {
      const { code, stdout, stderr } = ganger("replay", store, "--until", until);
      expect([code, stderr, stdout]).toEqual([0, "", untilOne]);
    },
  );

  test("lists the pending applications at the end", () => {
    const { stdout } = ganger("replay", store);
    expect(stdout).toContain(
      '"late" waits in queue root.a: the cluster has insufficient headroom: 3 of 4',
    );
  });

  test("a trace is replayed as a store is, and as data", slow, () => {
    const trace = join(folder.path, "run.jsonl");
    ganger("simulate", "knavigator", "--trace", trace);
    const { code, stdout } = ganger("replay", trace, "--until", "2m", "--json");
    const { messages, state, difference } = JSON.parse(stdout);
    expect([code, difference]).toEqual([0, null]);
    expect(messages[0]).toMatchObject({ at: 0, kind: "acceptedNode" });
    expect(messages.at(-1).at).toBeLessThanOrEqual(120_000);
    expect(state).toMatchObject({ nodes: 32 });
  });

  test("the state of the moment can be written down", () => {
    const file = join(folder.path, "one.jsonl");
    expect(ganger("replay", store, "--until", "1h", "--snapshot", file).code).toBe(0);
    const restored = restore(readFileSync(file, "utf8"));
    expect(restored.ok && restored.state.now).toBe(noon + 3_600_000);
  });

  test.each(["", "-wal", "-shm", "-journal", "-lock", "-lock-journal"])(
    "no snapshot is written to pool.db%s",
    (end) => {
      const link = join(folder.path, `link${end}.db`);
      symlinkSync(store, link);
      const { code, stderr } = ganger("replay", link, "--snapshot", `${store}${end}`);
      expect([code, stderr]).toEqual([
        2,
        expect.stringContaining("would overwrite what is replayed"),
      ]);
    },
  );

  test.each([["replay"], ["explain", "--state"]])(
    "a folder that one may not write to is told in one line (%s)",
    (...command) => {
      const path = storeOf(`${command[0]}-only.db`);
      // A new store is private, and here another account reads it.
      chmodSync(path, 0o644);
      const { code, stderr } = withoutWriting(() => ganger(...command, path));
      expect([code, stderr]).toEqual([
        2,
        `ganger: cannot open ${path}: reading a store needs write access to its folder; copy it\n`,
      ]);
    },
  );

  test("reports where this version would decide differently", () => {
    const callbacks = { predicate: () => "not here" };
    const { code, stdout, stderr } = ganger("replay", storeOf("other.db", 100, { callbacks }));
    expect(code).toBe(1);
    expect(stdout).not.toContain("newAllocation");
    expect(stderr).toMatch(
      /at 2026-01-31T13:00:00.000Z the recording has no further effect, .*"Starting".*\n$/,
    );
  });

  test("explain shows the recorded state, although it lacks the host's predicate", () => {
    const path = storeOf("filtered.db", 100, { callbacks: { predicate: () => "wrong zone" } });
    const { stdout } = ganger("explain", "--state", path, "--at", "1h");
    expect(stdout).toContain("0 applications running");
  });

  test("reports that history was pruned", () => {
    const path = storeOf("short.db", 0);
    const { stdout } = ganger("replay", path);
    expect(stdout).toMatch(
      /^\n2026-01-31T14:00:00.000Z: 1 node, 1 Accepted, 1 Running\n"late" waits/,
    );
    const { code, stderr } = ganger("replay", path, "--until", "2026-01-31T13:00:00Z");
    expect([code, stderr]).toEqual([
      2,
      `ganger: ${path} goes back to 2026-01-31T14:00:00.000Z and no further\n`,
    ]);
  });

  test.each([
    [[], "missing required argument 'file'"],
    [["a", "b"], "too many arguments"],
    [["philly"], "philly is a scenario; only a store or a trace can be replayed"],
    [["none.db"], "cannot read none.db: there is no such file"],
    [[store, "--until", "noon"], "--until must be a duration such as 1h30m or a timestamp such as"],
  ])("%j is a usage error", (args, message) => {
    const { code, stderr } = ganger("replay", ...args);
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
  });

  test("gives the pending reason of a pool's gang", async () => {
    const path = join(folder.path, "jobs.db");
    const machines = [{ name: "m1", capacity: { vcore: 2 } }];
    const start = ({ signal }: Member<null>) =>
      new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    const pool = await openPool({ machines, start, store: sqliteStore(path) });
    for (const id of ["early", "late"]) await pool.submit({ id, members: 2, each: { vcore: 1 } });
    await pool.close();
    const why =
      "the cluster has insufficient headroom for the whole gang: 2 of 2 vcore in use, 2 requested";
    const line = `"late" waits in queue root.jobs: ${why}.\n`;
    expect(ganger("replay", path).stdout).toContain(line);
    expect(ganger("explain", "--state", path).stdout).toContain(`${line.trim()} No start forecast`);
    expect(ganger("explain", "--state", path, "late").stdout).toContain(why);
  });

  test("other commands ask a store, too, at any moment", () => {
    const ask = ["explain", "--state", store];
    expect(ganger(...ask, "--at", "1h").stdout).toBe("1 application running, 0 pending.\n");
    expect(ganger(...ask).stdout).toMatch(
      /^"late" waits in queue root\.a: .*\n1 application running/,
    );
  });
});
