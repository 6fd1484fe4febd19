import { describe, expect, test, vi } from "vitest";
import { answerClient } from "../../src/pool/remote/answer-client.js";
import { MemoryStore } from "../../src/testing/index.js";
import { delayed, each, open, quiet } from "../pool/machines.js";

async function leader() {
  const { pool } = await open();
  const submit = (job: object) =>
    answerClient(pool, { kind: "submit", job }, () => Promise.reject());
  return { pool, submit };
}

test.each([{ each, members: 10_001 }, { taskGroups: [{ name: "worker", each, members: 10_001 }] }])(
  "the leader refuses a huge gang that does not fit, whatever the client's release: %j",
  async (job) => {
    const { pool, submit } = await leader();
    await expect(submit(job)).rejects.toThrow(/fit only 2 of 10001.*at most 10000 may wait/);
    expect(pool.jobs).toEqual([]);
  },
);

test("it still takes as many independent members, and a small gang that does not fit", async () => {
  const { pool, submit } = await leader();
  await submit({ id: "gang", each, members: 3 });
  await submit({ each, members: 10_001, gang: false, after: ["gang"] });
  expect(pool.jobs.map(({ state }) => state)).toEqual(["waiting", "waiting"]);
});

test("an array that is too large for one write is refused before any run is submitted", async () => {
  const { pool } = await leader();
  const job = { id: "a", each, data: ["x".repeat(600_000)] };
  const request = { kind: "array", job, indexes: [...Array(1000).keys()] };
  await expect(answerClient(pool, request, () => Promise.reject())).rejects.toThrow("128 MiB");
  expect(pool.jobs).toEqual([]);
});

describe.each([
  ["a synchronous", (store) => store],
  ["an asynchronous", delayed],
])("with %s store", (_, wrap) => {
  const indexes = [0, 1, 2, 3, 4];
  const ids = indexes.map((index) => `a_${index}`);

  async function withArray() {
    const store = new MemoryStore();
    const append = vi.spyOn(store, "append");
    const opened = await open({ store: wrap(store) });
    const ask = (request) => answerClient(opened.pool, request, () => Promise.reject());
    /** For each write so far that concerns the array, the number of runs in it. */
    const takeWrites = () =>
      append.mock.calls
        .splice(0)
        .map(
          ([{ requests }]) =>
            ids.filter((id) => JSON.stringify(requests).includes(`"${id}"`)).length,
        )
        .filter(Boolean);
    const askEach = (fields) =>
      ask({ kind: "each", requests: ids.map((id) => ({ id, ...fields })) });
    const array = { kind: "array", job: { id: "a", each, env: { WORD: "x" } }, indexes };
    // With an asynchronous store, the array then arrives during a write.
    void opened.pool.reopenMachine("m1");
    await null;
    await ask(array);
    await quiet();
    return { ...opened, ask, askEach, array, takeWrites };
  }

  test("an array is submitted in one write, starts in order, and a repeat adds nothing", async () => {
    const { pool, machines, ask, array, takeWrites } = await withArray();
    expect(takeWrites()).toEqual([5]);
    expect(machines.started).toEqual(["a_0/0.1@m1", "a_1/0.1@m2"]);
    expect(await ask(array)).toEqual(pool.jobs);
    expect([pool.jobs.map(({ id }) => id), takeWrites()]).toEqual([ids, []]);
  });

  test.each([
    { kind: "priority", priority: 3 },
    { kind: "time", limitMs: 60_000 },
    { kind: "cancel" },
  ])("$kind changes all runs in one write, and starts none", async (fields) => {
    const { machines, askEach, takeWrites } = await withArray();
    takeWrites();
    await askEach(fields);
    await quiet();
    expect([takeWrites()[0], machines.started.length]).toEqual([5, 2]);
  });

  test("a time limit that one run has passed changes no run", async () => {
    const { clock, askEach, takeWrites } = await withArray();
    await clock.runTo(clock.now() + 2000);
    takeWrites();
    await expect(askEach({ kind: "time", limitMs: 1000 })).rejects.toThrow("has already run");
    expect(takeWrites()).toEqual([]);
  });

  test("a request that fails does not stop the others", async () => {
    const { ask } = await withArray();
    const requests = ["typo", "a_4"].map((id) => ({ kind: "cancel", id }));
    expect(await ask({ kind: "each", requests })).toEqual([
      { error: 'there is no job "typo"' },
      { value: true },
    ]);
  });

  test("a rejected array leaves no run", async () => {
    const { pool, ask } = await withArray();
    const job = { id: "b", each, queue: "root.missing.leaf!" };
    await expect(ask({ kind: "array", job, indexes })).rejects.toMatchObject({
      code: "PLACEMENT_FAILED",
    });
    expect(pool.jobs.map(({ id }) => id)).toEqual(ids);
  });
});
