// What `wait`, `--after` and `rerun` learn of an array or a name, also once the pool forgets jobs.
import { expect, test } from "vitest";
import { openPool } from "../../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../../src/testing/index.js";
import { each, Machines, machinesOf, minute, pass } from "./machines.js";

const [array, copy] = ["0123456789", "abcdefabcd"];

/** Each step takes a second. A job has the name `prep`, and its id as its command. */
async function lab(keepEnded = 100) {
  const [store, clock, machines] = [new MemoryStore(), new ManualClock(), new Machines()];
  const options = { store, clock, keepEnded, quarantine: false, machines: machinesOf(8) };
  const open = () => openPool({ ...options, start: machines.start, attach: machines.attach });
  const it = {
    pool: await open(),
    pass: (ms = 1000) => pass(clock, ms),
    async submit(id: string, more = {}) {
      await it.pool.submit({ id, name: "prep", data: id, each, ...more });
      await it.pass();
    },
    async end(id: string, fault?: string) {
      await machines.end(id, fault);
      await it.pass();
    },
    async run(id: string, fault?: string, more = {}) {
      await it.submit(id, more);
      await it.end(id, fault);
    },
    async runOthers() {
      for (let i = 0; i <= keepEnded; i++)
        await it.run(`x${clock.now()}`, undefined, { name: "x" });
    },
    async reopen() {
      await it.pool.close();
      it.pool = await open();
      await it.pass();
    },
    awaited: () => it.pool.awaited("prep", "somebody").map(({ id, state }) => `${id} ${state}`),
    kept: () => it.pool.jobs.map(({ id }) => id).filter((id) => !id.startsWith("x")),
  };
  return it;
}

test("a name covers the jobs that ran beside each other, but no cancelled one", async () => {
  const { submit, end, awaited, pool } = await lab();
  for (const id of ["long", "bad", "mistake"]) await submit(id);
  await end("bad", "exit 3");
  await pool.job("mistake").cancel();
  await submit("last");
  expect(awaited()).toEqual(["long running", "bad failed", "last running"]);
  for (const id of ["long", "last"]) await end(id);
  expect(awaited()).toEqual(["long succeeded", "bad failed", "last succeeded"]);
});

test.each([
  ["another command", {}],
  ["another directory", { data: "a", cwd: "/b" }],
  ["other variables", { data: "a", env: { SHARD: "b" } }],
])("a failure shortly before a job with %s makes the name ambiguous", async (_, more) => {
  const { run, awaited, pass } = await lab();
  await run("a", "exit 3");
  await run("b", undefined, more);
  await pass(50 * minute);
  await run("c");
  expect(awaited).toThrow('"prep" is ambiguous: a failed before you submitted c');
  await pass(61 * minute);
  await run("d");
  expect(awaited()).toEqual(["d succeeded"]);
});

test("a colleague's failure, and a cancelled try, do not count", async () => {
  const { run, submit, awaited, pool, pass } = await lab();
  await run("theirs", "exit 3", { user: "bob" });
  await submit("try");
  await pool.job("try").cancel();
  await pass();
  expect(awaited()).toEqual(["try cancelled"]);
  await run("mine");
  expect(awaited()).toEqual(["mine succeeded"]);
});

test("a repeat replaces only its own failure, even a day later, unless it is cancelled", async () => {
  const { run, submit, end, awaited, pool, pass } = await lab();
  for (const id of ["a", "b"]) await submit(id);
  for (const id of ["a", "b"]) await end(id, "exit 3");
  await pass(24 * 60 * minute);
  await submit("b2", { data: "b" });
  await pool.job("b2").cancel();
  await run("a2", undefined, { data: "a" });
  expect(awaited()).toEqual(["b failed", "a2 succeeded"]);
  await run("b3", undefined, { data: "b" });
  expect(awaited()).toEqual(["a2 succeeded", "b3 succeeded"]);
});

test("after a rerun, the name still covers the runs that fail later in the first array", async () => {
  const { run, submit, end, awaited, pool, pass } = await lab();
  await run(`${array}_0`, "exit 3");
  await submit(`${array}_1`);
  await pool.rerun(`${array}_0`, `${copy}_0`);
  await pass();
  await end(`${copy}_0`);
  await end(`${array}_1`, "exit 4");
  expect(awaited()).toEqual([`${array}_1 failed`, `${copy}_0 succeeded`]);
});

test.each([{}, { name: undefined }])("an array is forgotten as a whole: %j", async (more) => {
  const { run, submit, end, runOthers, reopen, kept } = await lab(2);
  const runs = [0, 1, 2].map((index) => `${array}_${index}`);
  await run(runs[0], "exit 3", more);
  await run(runs[1], undefined, more);
  await submit(runs[2], more);
  await expect(submit(`${array}_3`, { ...more, queue: "root.none" })).rejects.toThrow("root.none");
  await runOthers();
  await reopen();
  await end(runs[2]);
  expect(kept()).toEqual(runs);
  await runOthers();
  await reopen();
  expect(kept()).toEqual([]);
});

test("a failure stays while its name may mean it, and so does its repeat", async () => {
  const { run, submit, end, runOthers, reopen, kept, awaited } = await lab(2);
  await submit("long");
  await run("good");
  await run("a", "exit 3");
  await run("b", "exit 3");
  await run("a2", undefined, { data: "a" });
  await runOthers();
  await reopen();
  expect(awaited()).toEqual(["long running", "b failed", "a2 succeeded"]);
  await end("long");
  await runOthers();
  expect(kept()).toEqual([]);
});

test("a rerun is refused if a job that it waited for in vain is forgotten", async () => {
  const { run, submit, end, pool } = await lab(2);
  await run("data", "exit 3", { name: "data" });
  await submit("report", { after: ["data"] });
  await run("good", undefined, { name: "good" });
  await expect(pool.rerun("report", "again")).rejects.toThrow('"data", which this pool no longer');

  await submit("plot", { name: "plot", after: ["good"] });
  await run("other");
  await end("plot", "exit 3");
  expect(pool.job("good")).toBeUndefined();
  expect((await pool.rerun("plot", "again"))?.state).toBe("running");
});
