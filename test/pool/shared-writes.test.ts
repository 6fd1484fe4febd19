import { describe, expect, test } from "vitest";
import type { Store } from "../../src/host/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { delayed, each, killable, machinesOf, open, quiet } from "./machines.js";

/** Lets promises settle, within the current turn of the event loop. */
async function sameTurn(): Promise<void> {
  for (let i = 0; i < 200; i++) await null;
}

/** Runs a job for each id. `end` lets them exit one by one, in one turn of the event loop. */
async function running(ids: readonly string[], wrap = (store: Store): Store | undefined => store) {
  const memory = new MemoryStore();
  const exits = new Map<string, () => void>();
  const aborted: string[] = [];
  const store = wrap(memory);
  const failures: unknown[] = [];
  const { pool, clock } = await open({
    ...(store && { store }),
    machines: machinesOf(ids.length),
    fail: (error) => failures.push(error),
    start: ({ job, signal }) =>
      new Promise<void>((resolve) => {
        exits.set(job, resolve);
        signal.addEventListener("abort", () => resolve(void aborted.push(job)));
      }),
  });
  for (const id of ids) await pool.submit({ id, each, runTimeLimit: "1m" });
  await quiet();
  const calls = { count: 0 };
  pool.scheduler.on("response", () => calls.count++);
  const end = async (...ending: string[]) => {
    for (const id of ending) {
      exits.get(id)?.();
      await sameTurn();
    }
  };
  const states = () => pool.jobs.map(({ state }) => state);
  const storedStates = async () => {
    const reopened = await open({ store: memory, machines: machinesOf(ids.length) });
    return reopened.pool.jobs.map(({ state }) => state);
  };
  return { pool, clock, calls, aborted, failures, end, states, storedStates };
}

describe("exits in one turn of the event loop", () => {
  test("share a write to a synchronous store, after the first", async () => {
    const ids = Array.from({ length: 20 }, (_, i) => `j${i}`);
    const { pool, calls, end } = await running(ids);
    await end(...ids);
    await pool.idle();
    expect(calls.count).toBe(2);
  });

  test("are not reported if their write fails", async () => {
    let kill = (): void => undefined;
    const { end, states, storedStates, failures } = await running(["a", "b"], (memory) => {
      const store = killable(memory);
      kill = store.kill;
      return store;
    });
    await end("a", "b");
    kill();
    await quiet();
    expect([states(), failures.length]).toEqual([["succeeded", "running"], 1]);
    expect(await storedStates()).toEqual(["succeeded", "running"]);
  });

  test.each([
    ["without a store", () => undefined],
    ["with an asynchronous store", (store: Store) => delayed(store)],
  ])("do not wait for its end %s", async (_, wrap) => {
    const { end, states } = await running(["a", "b"], wrap);
    await end("a", "b");
    expect(states()).toEqual(["succeeded", "succeeded"]);
  });
});

describe("an exit that waits for a shared write", () => {
  test("precedes a later cancellation, and follows an earlier one", async () => {
    const { pool, aborted, calls, end, states } = await running(["a", "b", "c"]);
    await end("a", "b");
    await Promise.all([pool.job("b")?.cancel(), pool.job("c")?.cancel(), end("c")]);
    await pool.idle();
    expect(states()).toEqual(["succeeded", "succeeded", "cancelled"]);
    expect([aborted, calls.count]).toEqual([["c"], 3]);
  });

  test.each([false, true])("is persisted by close with wait: %s", async (wait) => {
    const { pool, end, storedStates } = await running(["a", "b"]);
    await end("a", "b");
    await pool.close({ wait });
    expect(await storedStates()).toEqual(["succeeded", "succeeded"]);
  });

  test("precedes the removal of its machine", async () => {
    const { pool, end, states } = await running(["a", "b"]);
    await end("a", "b");
    await Promise.all(["m1", "m2"].map((name) => pool.removeMachine(name)));
    expect(states()).toEqual(["succeeded", "succeeded"]);
  });

  test("delays neither a submission nor a timer", async () => {
    const { pool, clock, aborted, end, states } = await running(["a", "b", "c"]);
    await end("a", "b");
    void pool.submit({ each });
    clock.moveTo(clock.now() + 60_000);
    await sameTurn();
    expect([states().slice(0, 2), aborted]).toEqual([["succeeded", "succeeded"], ["c"]]);
    expect(states()[3]).toBe("running");
  });
});
