// Up to 0.12, a new group limit missed the submitted jobs, which then started above it.
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Store } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { delayed, open } from "../pool/machines.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { readFixture, releases, unpackRelease } from "./fixtures.js";

const folder = new Folder();
const { at, jobs, ...options } = JSON.parse(readFixture("2da90b8", "limit.json"));

/** The first releases stored only requests and effects, so their calls are applied by today's rules. */
function withoutChanges(store: Store): Store {
  const kept = store.load();
  const calls = kept.calls.map(({ changes: _, ...call }) => call);
  return { ...delayed(store), load: () => ({ ...kept, calls }) };
}

test.each([
  ["as it was written", (store) => store],
  ["without the changes of its calls", withoutChanges],
])("such a store loses no job, %s", async (_, wrap) => {
  const copy = mkdtempSync(join(folder.path, "store"));
  unpackRelease("2da90b8", copy);
  const store = wrap(sqliteStore(join(copy, "limit.db")));
  const { pool, machines } = await open({ ...options, store, clock: new ManualClock(at) });
  expect(Object.fromEntries(pool.jobs.map(({ id, state }) => [id, state]))).toEqual(jobs);
  expect(checkInvariants(pool.scheduler.state)).toEqual([]);
  for (const id of Object.keys(jobs)) await machines.end(id);
  expect(pool.jobs.map(({ state }) => state)).toEqual(Array(9).fill("succeeded"));
  await pool.close();
});

test("such a recording is replayed whole, and reported to differ", () => {
  const { code, stdout, stderr } = ganger("replay", join(releases, "2da90b8/recording-limit"));
  expect(stdout.match(/newAllocation/g)).toHaveLength(6);
  expect(code).toBe(1);
  expect(stderr).toMatch(/recorded by another version.*job4.*would emit no further effect/);
});
