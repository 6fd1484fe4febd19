import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readRecording, replaySegment } from "../../src/cli/input/recording.js";
import { createScheduler, jobRequests } from "../../src/host/index.js";
import { advance, hash, listAllocations, type SchedulerState } from "../../src/index.js";
import { restore } from "../../src/protocol/index.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { readFixture, unpackRelease } from "./fixtures.js";

const expected = JSON.parse(readFixture("374d92d", "late.json"));
const runningIn = (state: SchedulerState) =>
  listAllocations(state).map((one) => `${one.applicationID}/${one.allocationKey} on ${one.nodeID}`);

function unpack(): string {
  const folder = mkdtempSync(join(tmpdir(), "ganger-late-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  unpackRelease("374d92d", folder);
  return join(folder, "late.db");
}

test("a store of 0.8 with a repeated release and a rejected user opens whole, and admits that user", () => {
  const { queues, now } = expected;
  const scheduler = createScheduler({
    queues,
    clock: { now: () => now },
    store: sqliteStore(unpack()),
  });
  expect(hash(scheduler.state)).toBe(expected.hash);
  scheduler.submit(jobRequests({ id: "new", queue: "root.dev", user: "1001", each: { gpu: 4 } }));
  expect(runningIn(scheduler.state)).toEqual([...expected.running, "new/0 on n2"]);
  scheduler.stop();
});

test("its history is replayed as it happened", () => {
  const read = readRecording(unpack(), { kind: "store" }, ({ until }) =>
    [...until(expected.now)].flatMap((segment) => runningIn(replaySegment(segment).state)),
  );
  expect(read).toEqual({ ok: true, answer: expected.running });
});

test.each([
  ["reported", 900, "allocations"],
  ["requeued", 4, "asks"],
])("a member that 0.8 stored as %s ends by its earlier effect", (allocationKey, arrival, table) => {
  const { state } = restore(readFixture("374d92d", "renumbered.jsonl"));
  const effect = { applicationID: "a", allocationKey, arrival };
  const requests = [{ ...effect, kind: "releaseAllocation", terminationType: "STOPPED_BY_RM" }];
  const sizes = [state, advance(state, { requests }, 0).state].map(
    ({ partitions }) => partitions[0].applications.get("a")[table].size,
  );
  expect(sizes).toEqual([1, 0]);
});
