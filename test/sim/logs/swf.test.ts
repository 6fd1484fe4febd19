import { describe, expect, test } from "vitest";
import { parseNodes } from "../../../src/sim/logs/nodes.js";
import { isSwf, readSwf } from "../../../src/sim/logs/swf.js";
import { simulate } from "../../../src/sim/run/simulate.js";
import { defaultSettings } from "../../../src/sim/settings.js";
import type { WorkloadRead } from "../../../src/sim/workload-read.js";
import { slow } from "../../support/tiers.js";

const header = "; Installation: The Lab\n; MaxNodes: 4\n; MaxProcs: 32 (8 a node)\n;\n";

/** The line of a job: what is not named is not known, but for a width and a run time. */
function line(number: number, fields: Readonly<Record<number, number>> = {}): string {
  const known: Readonly<Record<number, number>> = { 1: number, 2: number, 4: 60, 8: 1, ...fields };
  return Array.from({ length: 18 }, (_, at) => known[at + 1] ?? -1).join(" ");
}

function workloadOf(read: WorkloadRead) {
  if (!read.ok) throw new Error(read.message);
  return read.workload;
}

/** The jobs of a log with these lines. */
function jobsOf(...lines: readonly string[]) {
  return workloadOf(readSwf(`${header}${lines.join("\n")}\n`)).jobs;
}

test("a job without a submission time runs from the start of the log, with a warning", () => {
  const lines = [line(1, { 2: -1, 3: 600, 4: 7200, 8: 4 }), line(2, { 2: -1, 17: 1, 18: 5 })];
  const read = readSwf(`${header}${lines.join("\n")}\n`);
  expect(read.ok && read.warnings).toEqual([
    expect.stringMatching(/^1 of 2 rows .* from the start of the log; this adds 8 core hours/),
  ]);
  expect(workloadOf(read).jobs[0]).not.toHaveProperty("recordedWaitMs");
});

test("a job that was cancelled in the queue is skipped", () => {
  const lines = [line(1, { 4: 0, 11: 5 }), line(2, { 4: 0, 11: 1 }), line(3, { 11: 5 })];
  expect(jobsOf(...lines).map(({ id }) => id)).toEqual(["job-2", "job-3"]);
});

describe("the header", () => {
  test("gives the installation, nodes and cores", () => {
    const { name, nodes } = workloadOf(readSwf(`${header}${line(1)}\n`));
    expect(name).toBe("1 job of The Lab on 4 servers");
    expect(nodes.map(({ id }) => id)).toEqual(["node-1", "node-2", "node-3", "node-4"]);
    expect(nodes.map(({ capacity }) => capacity)).toEqual(Array(4).fill({ vcore: 8000 }));
  });

  test.each([
    ["; MaxNodes: 3\n; MaxProcs: 7\n", [3000, 2000, 2000]],
    ["; MaxProcs: 2\n", [1000, 1000]],
    ["; MaxNodes: 2\n", [1000, 1000]],
  ])("%j", (text, cores) => {
    const { nodes } = workloadOf(readSwf(`${text}${line(1)}`));
    expect(nodes.map(({ capacity }) => capacity["vcore"])).toEqual(cores);
  });

  test("without one the nodes have to be given", () => {
    const nodes = parseNodes("2xvcore=4");
    if ("message" in nodes) throw new Error(nodes.message);
    expect(workloadOf(readSwf(line(1), { nodes })).nodes).toBe(nodes);
    expect(readSwf(line(1))).toEqual({
      ok: false,
      message: expect.stringContaining("add --nodes"),
    });
  });
});

describe("the fields of a line", () => {
  test("jobs of more cores than a node has are gangs of whole nodes", () => {
    const jobs = jobsOf(line(1, { 8: 8 }), line(2, { 8: 9 }), line(3, { 8: 32 }));
    const parts = jobs.map(({ gang, groups }) => [gang, groups[0]?.members, groups[0]?.size]);
    expect(parts).toEqual([
      [false, 1, { vcore: 8000 }],
      [true, 2, { vcore: 8000 }],
      [true, 4, { vcore: 8000 }],
    ]);
  });

  test("requested processors override allocated ones", () => {
    const jobs = jobsOf(line(1, { 5: 8, 8: 2 }), line(2, { 5: 3, 8: -1 }));
    expect(jobs.map(({ groups }) => groups[0]?.size["vcore"])).toEqual([2000, 3000]);
  });

  test("a run time of 0 is less than half a second, an unknown one the CPU time", () => {
    const jobs = jobsOf(line(1, { 4: 0 }), line(2, { 4: -1, 6: 90 }), line(3, { 4: 1.5 }));
    expect(jobs.map(({ groups }) => groups[0]?.runsForMs)).toEqual([500, 90_000, 1500]);
  });

  test("a job that never ran is skipped, and counted in the name", () => {
    const read = readSwf(`${header}${line(1)}\n${line(2, { 4: -1 })}\n${line(3, { 8: -1 })}\n`);
    const { name, jobs } = workloadOf(read);
    expect(jobs.map(({ id }) => id)).toEqual(["job-1"]);
    expect(name).toMatch(/^1 job .*, 2 rows skipped$/);
  });

  test("the parts of a job that was interrupted are left to the line for all of it", () => {
    const parts = [2, 3, 4].map((status) => line(1, { 11: status }));
    expect(jobsOf(line(1, { 11: 1 }), ...parts, line(2, { 11: 5 })).length).toBe(2);
  });

  test("user, group, queue and partition have numbers, so they get names", () => {
    const jobs = jobsOf(line(1, { 12: 7, 13: 3, 15: 0, 16: 1 }), line(2, { 16: 1 }), line(3));
    expect(jobs.map(({ user, userGroups, queue }) => [user, userGroups, queue])).toEqual([
      ["user-7", ["group-3"], "root.queue-0"],
      ["somebody", [], "root.partition-1"],
      ["somebody", [], "root.batch"],
    ]);
  });

  test("memory counts where the nodes have some", () => {
    const nodes = parseNodes("4xvcore=8,memory=1Gi");
    if ("message" in nodes) throw new Error(nodes.message);
    const text = line(1, { 8: 2, 10: 1024 });
    const [job] = workloadOf(readSwf(text, { nodes })).jobs;
    expect(job?.groups[0]?.size).toEqual({ vcore: 2000, memory: 2 * 2 ** 20 });
    expect(jobsOf(text)[0]?.groups[0]?.size).toEqual({ vcore: 2000 });
  });

  test("a dependent job is submitted a think time after its predecessor", () => {
    const jobs = jobsOf(
      line(1, { 2: 100 }),
      line(2, { 2: 900, 17: 1, 18: 30 }),
      line(3, { 2: 950, 17: 1 }),
      line(4, { 2: 960, 17: 99, 18: 5 }),
    );
    expect(jobs.map(({ submitAt, after }) => [submitAt, after])).toEqual([
      [100_000, undefined],
      [100_000, { jobs: ["job-1"], thinkMs: 30_000 }],
      [950_000, { jobs: ["job-1"], thinkMs: 0 }],
      [960_000, undefined],
    ]);
  });

  test("limits, recorded waits and the calendar start are read", () => {
    const text = `; UnixStartTime: 900000000\n${header}${line(1, { 3: 7, 9: 90 })}\n${line(2)}`;
    const { jobs, calendarStartAt } = workloadOf(readSwf(text));
    expect(calendarStartAt).toBe(9e11);
    expect(jobs.map((job) => job.runTimeLimitMs)).toEqual([90_000, undefined]);
    expect(jobs.map((job) => job.recordedWaitMs)).toEqual([7000, undefined]);
  });

  test("a repeated number and an oversized job do not stop the log", () => {
    const jobs = jobsOf(line(1), line(1), line(2, { 8: 33 }));
    expect(jobs.map(({ id }) => id)).toEqual(["job-1", "job-1#2"]);
  });

  test("equal jobs share their members, and numbers in names are of equal length", () => {
    const [first, second, last] = jobsOf(line(9), line(10), line(100));
    expect([first?.id, second?.id, last?.id]).toEqual(["job-009", "job-010", "job-100"]);
    expect(second?.groups).toBe(first?.groups);
  });
});

test("a log is simulated without delays, and every job is done", slow, () => {
  const lines = Array.from({ length: 40 }, (_, at) => line(at + 1, { 8: (at % 32) + 1 }));
  const read = readSwf(`${header}${lines.join("\n")}`);
  const settings = { ...defaultSettings, ...(read.ok ? read.settings : {}) };
  expect(settings).toMatchObject({ startGate: "fit", confirmDelay: { max: 0 } });
  const run = simulate(workloadOf(read), settings);
  expect(run.jobs.filter(({ outcome }) => outcome !== "done")).toEqual([]);
  expect(run.jobs[0]).toMatchObject({ startedAt: 1000, endedAt: 61_000 });
});

describe("L-25 an invalid log gives a one-line error", () => {
  test.each([
    ["no jobs", header, "there are no jobs"],
    ["a field too few", `${header}1 2 3\n`, "line 5: has 3 numbers, a job has 18"],
    ["a field too many", `${header}${line(1)} 7\n`, "line 5: has more than 18 fields"],
    ["a word", `${header}${line(1).replace("60", "6x")}\n`, "line 5: has 3 numbers"],
    [
      "a job that never fits",
      `${header}${line(1, { 8: 33 })}\n`,
      "line 5: job-1 requests vcore=33000",
    ],
    [
      "a time without end",
      `${header}${line(1, { 2: 1e300 })}\n`,
      "line 5: the submit time is out of range",
    ],
    ["nodes without end", `; MaxNodes: 999999999\n${line(1)}\n`, "999999999 nodes, too many"],
  ])("%s", (_, text, message) => {
    const read = readSwf(text);
    expect(read.ok ? "" : read.message).toContain(message);
    expect(read.ok ? "" : read.message).not.toContain("\n");
  });
});

test("a log is known by its first line", () => {
  expect([header, line(1), `  ${line(1)}\r\n`].map(isSwf)).toEqual([true, true, true]);
  expect(["", "a,b", "queues: []", "1 2 3"].map(isSwf)).toEqual([false, false, false, false]);
});
