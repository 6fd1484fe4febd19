import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createScheduler } from "../../src/host/index.js";
import { advance, checkInvariants, hash, type SchedulerState } from "../../src/index.js";
import { configureRequest } from "../../src/protocol/config/index.js";
import { restore, snapshot } from "../../src/protocol/index.js";
import { restoreAsStored } from "../../src/protocol/restore.js";
import { upgradeState } from "../../src/protocol/snapshot/upgrade-state.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { readFixture, unpackRelease } from "./fixtures.js";

const storedAt = 14 * 3_600_000;
const largerTemplate = configureRequest(`partitions: [{ queues: [{ name: root, submitacl: "*",
  childtemplate: { resources: { max: { gpu: 16, fpga: 6 } } } }] }]`);

function expectUpgraded(state: SchedulerState): void {
  expect(checkInvariants(state)).toEqual([]);
  expect(state.partitions[0].applications.get("wide").postponement.safetyFactor).toBe(4);
  const [reloaded] = advance(state, { requests: [largerTemplate] }, storedAt).state.partitions;
  const maximumOf = (path: string) => reloaded.queues.get(path).settings.max.max.fpga;
  expect(["root.tagged", "root.stale"].map(maximumOf)).toEqual([3, 6]);
  expect(reloaded.reservations).toMatchObject([{ applicationID: "wide", safetyFactor: 4 }]);
}

test("a snapshot of 0.14 gets its safety factors and tagged bounds, and only once", () => {
  const { state } = restore(readFixture("fe09f20", "derived.jsonl"));
  expectUpgraded(state);
  const later = restoreAsStored(snapshot(advance(state, {}, 2 * storedAt).state)).state;
  expect(upgradeState(later)).toBe(later);
});

test("a store of 0.14 is upgraded as of its last call, and opens the same way again", () => {
  const folder = mkdtempSync(join(tmpdir(), "ganger-upgrade-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  unpackRelease("fe09f20", folder);
  const [first, second] = [1, 2].map(() => {
    const store = sqliteStore(join(folder, "derived.db"));
    const scheduler = createScheduler({ clock: new ManualClock(storedAt), store });
    const { state } = scheduler;
    scheduler.stop();
    return state;
  });
  expectUpgraded(first);
  expect(hash(second)).toBe(hash(first));
});

test.each(["core.jsonl", "snapshot.jsonl"])("nothing is converted in %s of 0.15", (name) => {
  const { state } = restoreAsStored(readFixture("7b95612", name));
  expect(upgradeState(state)).toBe(state);
});
