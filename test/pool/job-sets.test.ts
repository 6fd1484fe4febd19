// What `wait`, `--after` and `rerun` learn of an array or a name, also once the pool forgets jobs.
import { expect, test } from "vitest";
import { openPool, type Store } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { each, hang, killable, Machines, machinesOf, minute, open } from "./machines.js";

const [array, copy] = ["0123456789", "abcdefabcd"];
const hosts = machinesOf(8).map((machine) => ({ ...machine, labels: { host: "b" } }));

/** Each step takes a second. A job has the name `prep`, and its id as its command. */
async function lab(keepEnded = 100) {
  const [store, clock, machines] = [new MemoryStore(), new ManualClock(), new Machines()];
  const options = { store, clock, keepEnded, quarantine: false, machines: hosts };
  const open = () => openPool({ ...options, start: machines.start, attach: machines.attach });
  const it = {
    store,
    pool: await open(),
    pass: (ms = 1000) => clock.runTo(clock.now() + ms),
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
    async rerun(id: string, as: string) {
      await it.pool.rerun(id, as);
      await it.pass();
      await it.end(as);
    },
    async report(id: string, user = "somebody") {
      await it.pool.noteReported([id], user);
      await it.pass();
    },
    async runOthers() {
      for (let i = 0; i <= keepEnded; i++)
        await it.run(`x${clock.now()}`, undefined, { name: "x" });
    },
    async reopen(kept: Store = store) {
      await it.pool.close();
      options.store = kept;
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
  for (const id of ["long", "bad", "mistake", "last"]) await submit(id);
  await end("bad", "exit 3");
  await pool.job("mistake").cancel();
  expect(awaited()).toEqual(["long running", "bad failed", "last running"]);
  for (const id of ["long", "last"]) await end(id);
  expect(awaited()).toEqual(["long succeeded", "bad failed", "last succeeded"]);
});

const commands = test.each([
  ["another command", {}],
  ["the same command", { data: "a" }],
]);

commands(
  "an unreported failure before %s makes the name ambiguous for an hour",
  async (_, more) => {
    const { run, report, awaited, pass } = await lab();
    await run("a", "exit 3");
    await report("a", "bob");
    await run("b", undefined, more);
    await pass(50 * minute);
    await run("c", undefined, more);
    expect(awaited).toThrow('"prep" is ambiguous: a failed before you submitted c');
    await run("unseen", "exit 3");
    await pass(61 * minute);
    await run("d");
    expect(awaited()).toEqual(["d succeeded"]);
  },
);

commands("%s corrects a reported failure, also after a restart", async (_, more) => {
  const { run, submit, report, reopen, awaited } = await lab();
  await submit("long");
  await run("a", "exit 3");
  await report("a");
  expect(awaited()).toEqual(["long running", "a failed"]);
  await reopen();
  await run("b", undefined, more);
  await report("a");
  expect(awaited()).toEqual(["long running", "b succeeded"]);
});

test("a report corrects nothing that was submitted before it, and a refusal is a report", async () => {
  const { run, awaited, pass } = await lab();
  await run("a", "exit 3");
  await run("b");
  for (let i = 0; i < 2; i++) expect(awaited).toThrow("a failed before you submitted b");
  await pass();
  await run("c");
  expect(awaited()).toEqual(["c succeeded"]);
});

test("a refusal reports every failure of a loop, so that the corrected loop is accepted", async () => {
  const { run, awaited, pass } = await lab();
  for (const id of ["a", "b", "c"]) await run(id, "exit 3");
  expect(awaited).toThrow("a, b failed before you submitted c, and c failed too;");
  await pass();
  await run("d");
  expect(awaited()).toEqual(["d succeeded"]);
});

test("after the report of one run, the other failed runs count until they are submitted again", async () => {
  const { run, report, awaited } = await lab();
  for (const index of [0, 1, 2]) await run(`${array}_${index}`, "exit 3");
  await report(`${array}_0`);
  await run(`${copy}_1`);
  expect(awaited()).toEqual([`${array}_2 failed`, `${copy}_1 succeeded`]);
});

test("an array that was cancelled after its first failure can be corrected", async () => {
  const { run, submit, awaited, pool, pass } = await lab();
  await run(`${array}_0`, "exit 3");
  await submit(`${array}_1`);
  await pool.job(`${array}_1`).cancel();
  await pass();
  for (const index of [0, 1]) await run(`${copy}_${index}`);
  expect(awaited()).toEqual([`${copy}_0 succeeded`, `${copy}_1 succeeded`]);
});

test.each(["a", "plot", undefined])(
  "a failure and its dependents share the report of %s",
  async (id) => {
    const { run, submit, report, pool } = await lab();
    await run("a", "exit 3");
    await submit("train", { name: "train", after: ["a"] });
    await submit("plot", { name: "plot", after: ["train"] });
    if (id) await report(id);
    const names = ["prep", "train", "plot"];
    for (const name of names) await run(`${name}2`, undefined, { name });
    for (const name of names) {
      const awaited = () => pool.awaited(name, "somebody").map((job) => job.id);
      if (id) expect(awaited()).toEqual([`${name}2`]);
      else expect(awaited).toThrow("ambiguous");
    }
  },
);

test("reported failures do not fill a name's group", async () => {
  const { pool, pass, awaited, run } = await lab(10_000);
  await run("bad", "exit 3", { name: "bad" });
  for (let i = 0; i < 3000; i++) await pool.submit({ name: "prep", each, after: ["bad"] });
  await pool.noteReported(
    pool.jobs.map(({ id }) => id),
    "somebody",
  );
  await pass();
  await run("fixed");
  expect(awaited()).toEqual(["fixed succeeded"]);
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

test("a rerun replaces only its own failure, unless it is cancelled", async () => {
  const { rerun, submit, end, awaited, pool, pass } = await lab();
  for (const id of ["a", "b"]) await submit(id);
  for (const id of ["a", "b"]) await end(id, "exit 3");
  await pass(30 * minute);
  await pool.rerun("b", "b2");
  await pool.job("b2").cancel();
  await rerun("a", "a2");
  expect(awaited()).toEqual(["b failed", "a2 succeeded"]);
  await rerun("b", "b3");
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

test("a group is forgotten as a whole", async () => {
  const { rerun, submit, end, runOthers, reopen, kept, awaited, pass } = await lab(2);
  for (const id of ["long", "a", "b"]) await submit(id);
  for (const id of ["a", "b"]) await end(id, "exit 3");
  await rerun("a", "a2");
  await runOthers();
  await reopen();
  expect(awaited()).toEqual(["long running", "b failed", "a2 succeeded"]);
  await pass(120 * minute);
  await submit("late");
  await end("long");
  await runOthers();
  expect(awaited).toThrow("b failed before you submitted late");
  await end("late");
  await runOthers();
  expect(kept()).toEqual([]);
});

test("a name that is always in use is refused and not retained, until it pauses", async () => {
  const { pool, submit, end, run, runOthers, kept, awaited } = await lab(2);
  await submit("long");
  for (let i = 0; i < 3100; i++) await (await pool.submit({ name: "prep", each })).cancel();
  await run("bad", "exit 3");
  expect(awaited).toThrow("3000 jobs or more");
  await runOthers();
  expect(kept()).toHaveLength(3000);
  expect(awaited).toThrow("3000 jobs or more");
  await end("long");
  await run("next");
  expect(awaited()).toEqual(["next succeeded"]);
});

test("a cancelled run counts unless its whole array was cancelled, even a day later", async () => {
  const { submit, end, awaited, pool, pass } = await lab();
  for (const index of [0, 1, 2]) await submit(`${array}_${index}`);
  await end(`${array}_0`);
  await end(`${array}_1`, "exit 3");
  await pool.job(`${array}_2`).cancel();
  await pass(24 * 60 * minute);
  await pool.rerun(`${array}_1`, `${copy}_1`);
  await pass();
  await end(`${copy}_1`);
  expect(awaited()).toEqual([
    `${array}_0 succeeded`,
    `${array}_2 cancelled`,
    `${copy}_1 succeeded`,
  ]);
});

test("old failures do not return with later uses of a name, or of their command", async () => {
  const { run, submit, end, awaited, pass } = await lab();
  await run("typo", "exit 127");
  await submit("fixed");
  await pass(120 * minute);
  await end("fixed");
  await run("next");
  expect(awaited()).toEqual(["next succeeded"]);
  await run("again", undefined, { data: "typo" });
  expect(awaited()).toEqual(["again succeeded"]);
});

test("a cancelled job that is still stopping does not count", async () => {
  const { pool } = await open({ start: hang });
  await (await pool.submit({ name: "prep", each })).cancel();
  const next = await pool.submit({ name: "prep", each });
  expect(pool.jobs.map(({ state }) => state)).toEqual(["running", "running"]);
  expect(pool.awaited("prep", "somebody")).toEqual([next]);
});

test("jobs that were stored without groups get them", async () => {
  const it = await lab();
  await it.run("old", "exit 3");
  await it.pass(120 * minute);
  for (const id of ["a", "b"]) await it.submit(id);
  for (const id of ["a", "b"]) await it.end(id, "exit 3");
  await it.pass(120 * minute);
  await it.pool.rerun("a", "a2");
  const load = () => {
    const stored = it.store.load();
    const notes = [...stored.notes].map(([key, text]) => [key, text.replace(/,"group":\d+/, "")]);
    expect(notes).not.toEqual([...stored.notes]);
    return { ...stored, notes: new Map(notes) };
  };
  await it.reopen({ ...killable(it.store), load });
  expect(it.awaited()).toEqual(["b failed", "a2 running"]);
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
