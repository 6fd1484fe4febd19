import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { openPool } from "../../src/host/index.js";
import { Scheduler } from "../../src/host/scheduler.js";
import { kindOf } from "../../src/report/page/page-data.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { aConfig, aNode, anApplication, anAsk, ManualClock } from "../../src/testing/index.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { pageIn } from "../support/pages.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const noon = Date.parse("2026-01-31T12:00:00Z");
const hour = 3_600_000;

/** A scheduler that has run something for two hours before its store was cleaned. */
function cleanedStore(name = "pool.db"): string {
  const path = join(folder.path, name);
  const clock = new ManualClock(noon);
  const open = () =>
    new Scheduler(
      { config: aConfig("root.a") },
      { clock, store: sqliteStore(path, { history: 0 }) },
    );
  const first = open();
  first.submit([aNode("n1", "gpu=4"), anApplication("early"), anAsk("early", "e-1", "gpu=3")]);
  first.stop();
  clock.setTo(noon + 2 * hour);
  const second = open();
  second.submit([anApplication("late"), anAsk("late", "l-1", "gpu=3")]);
  clock.setTo(noon + 3 * hour);
  const ended = { kind: "releaseAllocation", terminationType: "STOPPED_BY_RM" } as const;
  second.submit([{ ...ended, applicationID: "early", allocationKey: "e-1" }]);
  clock.setTo(noon + 5 * hour);
  second.submit([aNode("n2", "gpu=4")]);
  return path;
}

/** The store of a pool that has run some jobs on two devices. With `error`, they all fail. */
async function poolStore(name: string, jobs, type = "gpu", options = {}, error?: string) {
  const [path, clock] = [join(folder.path, name), new ManualClock(noon)];
  const start = ({ data }) =>
    new Promise((resolve, reject) =>
      clock.after(data * 60_000, () => (error ? reject(new Error(error)) : resolve(null))),
    );
  const machines = [{ name: "m1", capacity: { [type]: 2 } }];
  const pool = await openPool({ machines, clock, start, store: sqliteStore(path), ...options });
  for (const [at, amount, data] of jobs) {
    await clock.runTo(noon + at * 60_000);
    await pool.submit({ each: { [type]: amount }, data });
  }
  await clock.runTo(noon + 10 * hour);
  await pool.close();
  return path;
}

describe("ganger report", () => {
  test("of a trace has the causes that the simulation gave, also with node selectors", () => {
    const scenario = folder.file(
      "models.yaml",
      `nodes:
  - { name: h, count: 2, capacity: { gpu: 8 }, attributes: { model: h100 } }
  - { name: a, count: 2, capacity: { gpu: 8 }, attributes: { model: a100 } }
applications:
  - { name: train, count: 8, every: 10m, members: 1, size: { gpu: 8 }, runTime: 2h, constraints: { nodeSelector: { model: h100 } } }
`,
    );
    const [trace, page] = ["models.jsonl", "models.html"].map((name) => join(folder.path, name));
    const causesIn = ({ stdout }) => /^why jobs waited.*\n.*/m.exec(stdout)[0];
    const simulated = causesIn(ganger("simulate", scenario, "--trace", trace));
    // All of the wait is in the fourth column, "cluster full".
    expect(simulated).toMatch(/( +-){3} +100(\.0)? %( +-){3}$/);
    expect(causesIn(ganger("report", trace, "--out", page))).toEqual(simulated);
  });

  test("of a workload is the page that `simulate --report` writes", slow, () => {
    const [one, other] = ["one.html", "other.html"].map((name) => join(folder.path, name));
    if (one === undefined || other === undefined) throw new Error("two names");
    const report = ganger("report", "knavigator", "--seed", "3", "--out", one);
    const simulated = ganger("simulate", "knavigator", "--seed", "3", "--report", other);
    expect(report.stdout.replace(one, other)).toBe(simulated.stdout);
    expect(readFileSync(one, "utf8")).toBe(readFileSync(other, "utf8"));
  });

  test("of a trace shows what was simulated", slow, () => {
    const [trace, page] = ["run.jsonl", "run.html"].map((name) => join(folder.path, name));
    if (trace === undefined || page === undefined) throw new Error("two names");
    const { stdout } = ganger("simulate", "knavigator", "--trace", trace);
    const { code, stdout: told } = ganger("report", trace, "--out", page);
    expect(code).toBe(0);
    expect(told).toContain("53 done, 0 rejected, 0 unfinished");
    const makespan = /makespan .*/.exec(stdout)?.[0] ?? "";
    expect(told).toContain(makespan);
    expect(pageIn(page).head.jobs).toHaveLength(53);
  });

  test("of a store follows a change of profile", () => {
    const path = join(folder.path, "upgraded.db");
    for (const profile of ["classic", "batch"] as const) {
      const options = { clock: new ManualClock(noon), store: sqliteStore(path) };
      const scheduler = new Scheduler({ config: aConfig("root.a"), profile }, options);
      scheduler.submit([aNode(profile, "gpu=4")]);
      if (profile === "batch") scheduler.submit([anApplication("a"), anAsk("a", "a-1", "gpu=1")]);
      scheduler.stop();
    }
    const { code, stdout } = ganger("report", path, "--out", `${path}.html`);
    expect([code, stdout]).toEqual([0, expect.stringContaining("profile batch")]);
  });

  test.each(["all", "member"] as const)("of a pool that retries %s", slow, async (restart) => {
    const path = join(folder.path, `${restart}.db`);
    const pool = await openPool<number>({
      machines: ["m1", "m2"].map((name) => ({ name, capacity: { gpu: 4 } })),
      store: sqliteStore(path),
      start: async ({ index, attempt, data }) => {
        if (index === 0 && attempt <= data) throw new Error("failed");
      },
    });
    const job = { members: 2, each: { gpu: 1 }, restart, retries: 2, retryDelay: 1 };
    for (const failures of [2, 3]) await pool.submit({ ...job, data: failures });
    await pool.idle();
    await pool.close();
    const { code, stdout, stderr } = ganger("report", path, "--out", `${path}.html`);
    expect([code, stderr]).toEqual([0, ""]);
    expect(stdout).toContain("1 done, 0 rejected, 1 failed");
  });

  test("of a pruned store counts existing allocations from its first call", () => {
    const page = join(folder.path, "pool.html");
    const { code, stderr } = ganger("report", cleanedStore(), "--out", page);
    expect([code, stderr]).toEqual([0, ""]);
    const { head, columns } = pageIn(page);
    expect(head.jobs).toEqual(["early", "late"]);
    expect(head.beginsAt).toBe(noon + 2 * hour);
    expect([...columns.barFrom]).toEqual([0, hour]);
    expect([...columns.barLasts]).toEqual([hour, 2 * hour]);
    expect([...columns.barKind]).toEqual([kindOf("ended", false), kindOf("standing", false)]);
    expect([...columns.jobSubmitted]).toEqual([-2 * hour, 0]);
    expect([...columns.jobWait]).toEqual([0, hour]);
    expect(head.nodes.map((_, node) => columns.awayNode.indexOf(node))).toEqual([-1, 0]);
  });

  test("of a pruned store ends although a waiting gang's minimums are all 0", () => {
    const [path, page] = ["zero.db", "zero.html"].map((name) => join(folder.path, name));
    const clock = new ManualClock(noon);
    const open = () =>
      new Scheduler(
        { config: aConfig("root.a") },
        { clock, store: sqliteStore(path, { history: 0 }) },
      );
    const gang = { taskGroups: [{ name: "worker", minMember: 0 }] };
    const worker = anAsk("elastic", "e-1", "gpu=8", { taskGroupName: "worker" });
    const first = open();
    first.submit([aNode("n1", "gpu=4"), anApplication("elastic", { gang }), worker]);
    first.stop();
    clock.setTo(noon + 2 * hour);
    open().submit([aNode("n2", "gpu=4")]);
    expect(ganger("report", path, "--out", page).code).toBe(0);
    const { columns } = pageIn(page);
    expect([[...columns.jobSubmitted], [...columns.jobWait]]).toEqual([[-2 * hour], [0]]);
  });

  test("says when it begins, but only if the store has dropped calls", async () => {
    const page = join(folder.path, "begins.html");
    const warningsOf = (path) => [
      ganger("report", path, "--out", page, "--force").stdout,
      pageIn(page).head.summary.historyWarning ?? "",
    ];
    for (const text of warningsOf(cleanedStore("begins.db")))
      expect(text).toMatch(/^This report begins at 2026-01-31T14:00/);
    for (const text of warningsOf(await poolStore("whole.db", [[0, 1, 10]])))
      expect(text).not.toContain("begins at");
  });

  // Each job has the minute of its submission, its GPUs, and the minutes that it runs.
  const mix = [
    [0, 1, 10],
    [1, 1, 30],
    [15, 0.6, 45],
    [35, 0.6, 120],
    [40, 0.3, 120],
    [45, 1, 10],
  ];
  test.each([
    ["gpu", {}],
    ["amd.com/gpu", { devices: ["amd.com/gpu"], keepEnded: 0 }],
  ])("and replay accept a pool with whole and shared units of %s", async (type, options) => {
    const path = await poolStore(`${type.length}.db`, mix, type, options);
    const results = [ganger("report", path, "--out", `${path}.html`), ganger("replay", path)];
    expect(results).toMatchObject([0, 0].map((code) => ({ code, stderr: "" })));
  });

  test("of a pool names the exception of a long error, and has no zero for a short run", async () => {
    const exception = `torch.OutOfMemoryError: CUDA out of memory. ${"Tried to allocate. ".repeat(28)}`;
    const error = `exit 1: ${" 10%|#|\r".repeat(20)}\nTraceback\n\x1b[1;31m${exception}\x1b[0m`;
    const path = await poolStore("error.db", [[0, 1, 6]], "gpu", {}, error);
    const { stdout } = ganger("report", path, "--out", `${path}.html`);
    expect(pageIn(`${path}.html`).head.reasons[0]).toMatch(/\| … torch.OutOfMemoryError: CUDA out/);
    expect(stdout).toContain("lost          0.1 gpu hours");
  });

  test.each([
    [["src"], "holds no store or recording"],
    [[], "missing required argument 'file'"],
    [["a", "b"], "too many arguments"],
    [["none.db"], "cannot read none.db: there is no such file"],
  ])("%j is a usage error", (args, message) => {
    const { code, stderr } = ganger("report", ...args);
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
  });
});
