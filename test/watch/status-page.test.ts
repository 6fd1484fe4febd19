import { describe, expect, test } from "vitest";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { poolDetails, statusHandler } from "../../src/watch/index.js";
import { minute, open, queuesOf } from "../pool/machines.js";
import { statusOf } from "../support/pages.js";

const machines = ["box1", "box10"].map((name) => ({ name, capacity: { gpu: 2 } }));

/** A notebook holds a GPU, a gang needs all four, and a summary waits for that gang. */
async function aPool(options = {}) {
  const { pool, clock, machines: executor } = await open({ machines, ...options });
  const submit = (id, name, more = {}) => pool.submit({ id, name, each: { gpu: 1 }, ...more });
  await submit("a1", "notebook", { user: "user1", runTimeLimit: "2h" });
  await submit("b2", "Train", { user: "user2", members: 4 });
  await submit("c3", "summary", { user: "user2", after: ["b2"] });
  await clock.runTo(clock.now() + minute);
  const page = (query = "") => statusOf(statusHandler(pool.scheduler, poolDetails(pool)), query);
  return { pool, clock, executor, submit, page };
}

describe("the status page of a pool", () => {
  test("shows what runs where", async () => {
    const { rows, nodes } = await (await aPool()).page();
    expect(rows("running")).toEqual([
      {
        Job: "notebook a1",
        User: "user1",
        Queue: "jobs",
        Nodes: "box1[0]",
        Resources: "1 gpu",
        Elapsed: "1m",
        Limit: "2h",
        note: "",
      },
    ]);
    expect(nodes).toEqual(["box1 open gpu 1 / 2", "box10 open gpu 0 / 2"]);
  });

  test("names jobs in reasons, and lists those that wait for another or for a retry", async () => {
    const { submit, executor, page } = await aPool();
    await submit("d4", "flaky", { retries: 2, retryDelay: "5m", priority: 1 });
    // The first retry has no delay.
    for (const _ of [1, 2]) await executor.end("d4", "out of memory");
    const [train, summary, flaky] = (await page()).rows("waiting");
    expect(train).toMatchObject({ Job: "1. Train b2", Resources: "4 gpu", Waited: "1m" });
    expect(train.Reason).toMatch(/^the cluster has insufficient .*Largest consumer: "notebook"/);
    expect(summary.Reason).toBe('waiting for "Train" to succeed');
    expect(flaky.Reason).toMatch(/out of memory .* next retry in 5m/);
  });

  test.each([
    ["job=train", "b2"],
    ["job=+NOTE+", "a1"],
    ["job=c3", "c3"],
    ["job=user2", "b2 c3"],
    ["job=box1", "a1"],
    ["job=BOX1", "a1"],
    ["job=box10", ""],
    ["job=jobs", "a1 b2 c3"],
    ["queue=jobs", "a1 b2 c3"],
    ["queue=root.Jobs&job=user1", "a1"],
    ["queue=job", ""],
  ])("with the filter %s lists %j", async (query, ids) => {
    const { rows } = await (await aPool()).page(query);
    const found = [...rows("running"), ...rows("waiting")].map(({ Job }) => Job.slice(-2));
    expect(found.join(" ")).toBe(ids);
  });

  test.each(["job=box1", "job=BOX1", "job=notebook"])(
    "with the filter %s shows one node",
    async (query) => {
      expect((await (await aPool()).page(query)).nodes).toEqual(["box1 open gpu 1 / 2"]);
    },
  );

  test.each([
    ["queue=dev", ["dev"]],
    ["queue=Lab.dev", ["lab.dev"]],
    ["queue=root", ["dev", "lab.dev"]],
    ["job=lab.dev", ["lab.dev"]],
    ["job=dev", ["dev", "lab.dev"]],
  ])("with the filter %s lists the jobs of %j", async (query, expected) => {
    const queues = queuesOf({ name: "dev" }, { name: "lab", queues: [{ name: "dev" }] });
    const { pool } = await open({ machines, queues });
    for (const queue of ["root.dev", "root.lab.dev"])
      await pool.submit({ queue, each: { gpu: 1 } });
    const { rows } = await statusOf(statusHandler(pool.scheduler, poolDetails(pool)), query);
    expect(rows("running").map(({ Queue }) => Queue)).toEqual(expected);
  });

  test("has withheld GPUs in the bar of the whole cluster", async () => {
    const { pool, page } = await aPool();
    pool.setOccupied("box10", [{ resource: "gpu", index: 1, cause: "occupied", why: "pid 7" }]);
    await pool.drainMachine("box1");
    const total = async () => /class="tile total".*?<section/s.exec((await page()).markup)[0];
    expect(await total()).toMatch(/"other" style="width: 50.0%.*"used" style="width: 25.0%/s);
    pool.setOccupied("box10", []);
    await pool.drainMachine("box10");
    expect(await total()).toMatch(/"other" style="width: 25.0%.*"used" style="width: 25.0%/s);
  });

  test.each(["nodes", "queues", "applications/active", "usage/users", "waiting"])(
    "has parts of a GPU as they were submitted in the record %s",
    async (path) => {
      const { pool } = await open({ machines });
      for (const vcore of [0, 1]) await pool.submit({ each: { gpu: 0.1, vcore } });
      const url = `/ws/v1/partition/default/${path}`;
      const request = { method: "GET", url, headers: { host: "localhost" } };
      const body = await new Promise((end) =>
        statusHandler(pool.scheduler)(request, { writeHead() {}, end }),
      );
      expect(body).toContain('"gpu":0.1');
      expect(body).not.toMatch(/\.\d{5}/);
    },
  );

  test("says why a machine or a GPU is withheld, and lists that machine first", async () => {
    const { pool, page } = await aPool();
    await pool.drainMachine("box10");
    expect((await page()).nodes[0]).toBe("box10 drained gpu 0 / 2");
    expect((await page()).rows("waiting")[0].Reason).toContain("capacity that is out of service");
    await pool.reopenMachine("box10");
    pool.setOccupied("box10", [{ resource: "gpu", index: 1, cause: "occupied", why: "pid 7" }]);
    await pool.drainMachine("box1");
    await pool.updateAgents({ left: [{ name: "box1", isPlanned: true }] });
    expect((await page()).nodes).toEqual([
      "box1 absent, drained",
      "box10 open gpu 1 / 2 gpu 1 is occupied: pid 7",
    ]);
  });

  test("keeps the remedies of a job that a drained machine does not stop", async () => {
    const { pool, submit, page } = await aPool();
    await pool.job("b2").cancel();
    await pool.drainMachine("box10");
    await submit("d4", "pair", { members: 2 });
    const [{ Reason }] = (await page()).rows("waiting");
    expect(Reason).toMatch(/Largest consumer: "notebook".*To unblock it/);
  });

  test("has one row for each state of an array, which leads to its runs", async () => {
    const { pool, submit, executor, page } = await aPool();
    await pool.job("b2").cancel();
    for (let i = 0; i < 9; i++) await submit(`0123456789_${i}`, "sweep");
    for (const i of [0, 1]) await executor.end(`0123456789_${i}`, `error ${i}`);
    const { rows, markup } = await page("job=sweep");
    expect(["running", "waiting", "failed"].flatMap(rows).map(({ Job }) => Job)).toEqual([
      "sweep 3 runs 0123456789",
      "1. sweep 4 runs 0123456789",
      "sweep 2 runs 0123456789",
    ]);
    const [, link] = /href="\?([^"]*)">2 runs/.exec(markup);
    expect((await page(link)).rows("failed").map((row) => row.Error)).toEqual([
      expect.stringMatching(/error 0$/),
      expect.stringMatching(/error 1$/),
    ]);
  });

  test("has a row of its own for the runs that wait for their turn", async () => {
    const { submit, page } = await aPool();
    const concurrency = { key: "sweep", limit: 2 };
    for (let i = 0; i < 5; i++) await submit(`0123456789_${i}`, "sweep", { concurrency });
    expect((await page("job=sweep")).rows("waiting")).toMatchObject([
      { Job: expect.stringContaining("2 runs") },
      { Job: expect.stringContaining("3 runs"), Reason: expect.stringContaining("limit of 2") },
    ]);
  });

  test("keeps the index of a run in a reason", async () => {
    const { submit, executor, page } = await aPool();
    const after = ["0123456789_0", "0123456789_1"];
    for (const id of after) await submit(id, "sweep", { priority: 1 });
    await submit("d4", "post", { after });
    const [{ Reason }] = (await page("job=post")).rows("waiting");
    expect(Reason).toBe('waiting for "sweep[0]", "sweep[1]" to succeed');
    await executor.end(after[1], "broken");
    const [failed] = (await page("job=post")).rows("failed");
    expect(failed.Error).toBe('it waited for job "sweep[1]", which failed');
  });

  test.each([
    [["/opt/env/bin/python", "src/eval.py", "--key", "secret"], "python eval.py"],
    [["./run.sh", "secret"], "run.sh"],
    [["python", "--key=secret.py"], "python"],
    [["curl", "https://host/secret.sh"], "curl"],
    [["sh", "-c", "secret.sh"], "sh"],
    [["sh", "login secret; ./a.sh"], "sh"],
    [["login --key a/secret"], ""],
    [["KEY=secret", "a.py"], ""],
    [{ key: "secret" }, ""],
    [[1, 2], ""],
  ])("shows the unnamed job %j as %j", async (data, name) => {
    const { submit, page } = await aPool();
    await submit("d4", undefined, { data, priority: 1 });
    const { rows, markup } = await page(`job=${name || "d4"}`);
    expect(rows("running").map(({ Job }) => Job)).toEqual([`${name} d4`.trim()]);
    expect(markup).not.toContain("secret");
  });

  test("ends the wait of a job at its first start, as `pool jobs` does", async () => {
    const { clock, submit, executor, page } = await aPool();
    await submit("d4", "flaky", { retries: 2, retryDelay: "5h", priority: 1 });
    for (const _ of [1, 2]) await executor.end("d4", "out of memory");
    await clock.runTo(clock.now() + 60 * minute);
    const [{ Waited }] = (await page("job=flaky")).rows("waiting");
    expect(Waited).toBe("0ms until its first start");
  });

  test("keeps names and errors as short text, and lists the latest failure first", async () => {
    const { pool, clock, submit, executor, page } = await aPool();
    await pool.job("b2").cancel();
    await clock.runTo(clock.now() + minute);
    await submit("e5", `<img src=x>"a1"`);
    await executor.end("e5", `<img src=y>${"&".repeat(16_000)}the cause`);
    const { rows, markup } = await page();
    expect(rows("failed")).toMatchObject([
      { Job: '<img src=x>"a1" e5', Error: expect.stringMatching(/<img src=y>.*the cause$/) },
      { Job: "summary c3", Error: 'it waited for job "Train", which was cancelled' },
    ]);
    expect([markup.includes("<img"), markup.length < 20_000]).toEqual([false, true]);
  });

  test("finds a run by the name that it has in a reason", async () => {
    const { submit, page } = await aPool();
    for (const i of [1, 10]) await submit(`0123456789_${i}`, "sweep", { priority: 1 });
    const { rows } = await page("job=sweep[1]");
    expect(rows("running").map(({ Job }) => Job)).toEqual(["sweep 0123456789_1"]);
  });

  test("has the unreachable machine of any run of an array, and advice that fits it", async () => {
    const { pool, submit, page } = await aPool();
    for (const i of [0, 1]) await submit(`0123456789_${i}`, "sweep", { priority: 1 });
    const { id } = pool.jobs.find(({ members }) => members[0].machine === "box10");
    await pool.updateAgents({ unreachable: ["box10"] });
    const { rows } = await page();
    expect(rows("running")[1].note).toContain(`"sweep[${id.at(-1)}]": ${pool.job(id).why}`);
    const advice = "To unblock it, restore the agents of the unreachable machines.";
    expect(rows("waiting")[0].Reason).toContain(advice);
    expect(pool.job("b2").explain()).toContain(advice);
  });

  test.each(["ann", "bob"])(
    "lists a preemption and its one cause for the user %s",
    async (user) => {
      const queues = queuesOf({ name: "a", properties: { "preemption.withinqueue": "newer" } });
      const { pool, clock } = await open({ machines, queues });
      const handler = statusHandler(pool.scheduler, poolDetails(pool));
      await pool.submit({ user: "ann", members: 2, each: { gpu: 2 } });
      await pool.submit({ user: "bob", each: { gpu: 2 }, priority: 1 });
      await clock.runTo(clock.now() + 30 * minute);
      const { rows } = await statusOf(handler, `job=${user}`);
      expect(rows("preemptions")).toMatchObject([{ Rule: "priority : it has a higher priority" }]);
    },
  );

  test("names the victims of a preemption", async () => {
    const queue = (name) => ({ name, resources: { guaranteed: { gpu: 2 } } });
    const queues = queuesOf(queue("a"), queue("b"));
    const { pool, clock } = await open({ machines, queues });
    const handler = statusHandler(pool.scheduler, poolDetails(pool));
    const each = { gpu: 2 };
    await pool.submit({ id: "a1", name: "greedy", queue: "root.a", members: 2, gang: false, each });
    await pool.submit({ id: "b2", name: "owed", queue: "root.b", each });
    await clock.runTo(clock.now() + 30 * minute);
    const { rows } = await statusOf(handler);
    expect(rows("preemptions")).toMatchObject([
      {
        Job: "greedy a1 root.a",
        Victims: expect.stringMatching(/^member \d$/),
        For: "owed b2 root.b",
      },
    ]);
    expect(rows("running")[0]).toMatchObject({
      Resources: "2 gpu of 4 gpu",
      note: expect.stringMatching(/^Some members wait: \w/),
    });
    expect(rows("waiting")).toEqual([]);
  });
});

test("the page of a shim follows its jobs from request to request, and pages long lists", async () => {
  const scheduler = createScheduler({ clock: new ManualClock() });
  const handler = statusHandler(scheduler, { jobNameOf: (id) => id.replace("id", "name") });
  const range = Array.from({ length: 25 }, (_, i) => i + 10);
  scheduler.submit(range.map((i) => machineRequest({ name: `n${i}`, capacity: { gpu: 1 } })));
  for (const i of range) scheduler.submit(jobRequests({ id: `id${i}`, each: { gpu: 1 } }));
  const first = await statusOf(handler);
  expect([first.nodes.length, first.rows("running").length]).toEqual([20, 20]);
  expect(first.text("failed")).toBe("");
  scheduler.submit([{ kind: "removeApplication", applicationID: "id10" }]);
  scheduler.submit(jobRequests({ id: "id99", each: { gpu: 1 } }));
  const { rows, nodes } = await statusOf(handler, "running=23&nodes=24");
  expect(rows("running").map(({ Job }) => Job)).toEqual(["name34 id34", "name99 id99"]);
  expect(nodes).toEqual(["n34 open gpu 1 / 1"]);
});
