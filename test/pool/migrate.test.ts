import { expect, test } from "vitest";
import { Scheduler } from "../../src/host/index.js";
import { decodeQueues } from "../../src/host/queues.js";
import { checkInvariants, type Request } from "../../src/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, machinesOf, minute, open, queuesOf } from "./machines.js";

const owner = { name: "a", resources: { guaranteed: { vcore: 2 } } };
const queues = queuesOf(owner, { name: "b" });
const size = { vcore: 2000 };

/** A store from before the `batch` profile, with a placeholder gang of two in queue `b`. */
function oldStore(stage: "waiting" | "placed" | "running", options: object = {}) {
  const store = new MemoryStore();
  const choices = { startGate: "fit", realAsksWaitForPlaceholders: true } as const;
  const start = { config: decodeQueues(queues).config, profile: "modern", choices } as const;
  const scheduler = new Scheduler(start, { store, clock: new ManualClock() });
  scheduler.on("releasedAllocations", ({ releases }) => {
    if (stage === "placed") return;
    for (const { applicationID, allocationKey, terminationType } of releases) {
      scheduler.submit([
        { kind: "releaseAllocation", applicationID, allocationKey, terminationType },
      ]);
    }
  });
  const nodes = machinesOf(stage === "waiting" ? 1 : 2).map(
    ({ name }): Request => ({
      kind: "node",
      action: "CREATE",
      nodeID: name,
      schedulableResource: size,
    }),
  );
  const app: Request = {
    kind: "addApplication",
    applicationID: "old",
    queueName: "root.b",
    ugi: { user: "ann" },
    placeholderAsk: { vcore: 4000 },
    gangSchedulingStyle: "Hard",
  };
  const asks = ["p0.1", "0.1.1", "p1.1", "1.1.1"].map(
    (key): Request => ({
      kind: "ask",
      applicationID: "old",
      allocationKey: key,
      resourceAsk: size,
      taskGroupName: "members",
      placeholder: key.startsWith("p"),
    }),
  );
  const plan = {
    id: "old",
    number: 1,
    queue: "root.b",
    user: "ann",
    groups: [],
    members: 2,
    each: size,
    gang: true,
    retries: 0,
    restart: "all",
    submittedAt: 0,
    deadlineAt: null,
    priority: 0,
    evictable: true,
    data: null,
    ...options,
  };
  scheduler.submit([...nodes, app, ...asks], new Map([["plan/old", JSON.stringify(plan)]]));
  return { store, scheduler };
}

test.each(["waiting", "placed", "running"] as const)("a %s gang moves to batch", async (stage) => {
  const { pool, machines } = await open({ store: oldStore(stage).store, queues });
  expect(pool.scheduler.state.profile.name).toBe("batch");
  expect(checkInvariants(pool.scheduler.state)).toEqual([]);
  expect([...machines.runningKeys].sort()).toEqual(["old.0.1.1.1", "old.1.1.1.1"]);
  await machines.end("old");
  await machines.end("old");
  expect(pool.job("old")?.state).toBe("succeeded");
});

test("running members keep their age", async () => {
  const { pool } = await open({ store: oldStore("running").store, queues });
  const app = pool.scheduler.state.partitions[0].applications.get("old");
  expect([...app.allocations.rows()].map(({ placedAt }) => placedAt)).toEqual([0, 0]);
});

test("the caller can keep the modern profile", async () => {
  const { pool } = await open({ store: oldStore("running").store, queues, profile: "modern" });
  expect([pool.scheduler.state.profile.name, pool.job("old")?.state]).toEqual([
    "modern",
    "running",
  ]);
});

test("placeholders that lost a machine start no part of their gang", async () => {
  const { store } = oldStore("placed");
  const { machines, clock } = await open({ store, queues, machines: machinesOf(1) });
  await clock.runTo(clock.now() + 60 * minute);
  expect(machines.started).toEqual([]);
});

test.each([
  [{ restart: "all" }, 0],
  [{ restart: "member" }, 1],
  [{ evictable: false }, 2],
])("B-04 preemption of a stored gang with %j leaves %i members", async (options, left) => {
  const { store } = oldStore("running", options);
  const { pool, machines, clock } = await open({ store, queues });
  await pool.submit({ queue: "root.a", each });
  await clock.runTo(clock.now() + 20 * minute);
  expect(machines.runningKeys.filter((key) => key.startsWith("old"))).toHaveLength(left);
});

test.each(["waiting", "running"] as const)(
  "a %s gang in a removed queue finishes",
  async (stage) => {
    const { store, scheduler } = oldStore(stage);
    scheduler.submit([decodeQueues(queuesOf(owner))]);
    const { pool, machines } = await open({ store, queues: queuesOf(owner) });
    await machines.end("old");
    await machines.end("old");
    expect(pool.job("old")?.state).toBe("succeeded");
  },
);
