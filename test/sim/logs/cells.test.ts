import { expect, test } from "vitest";
import { readLog } from "./read-log.js";

const hour = 3_600_000;

function submitTimes(cells: readonly string[], unit = ""): number[] {
  const text = `s;g\n${cells.map((cell) => `${cell};1`).join("\n")}`;
  const { jobs, calendarStartAt = 0 } = readLog(text, `submit=s${unit},run=1h,gpu=g`);
  return jobs.map(({ submitAt }) => calendarStartAt + submitAt);
}

function runTimes(cells: readonly string[], unit = ""): (number | undefined)[] {
  const text = `s;r\n${cells.map((cell) => `0;${cell}`).join("\n")}`;
  return readLog(text, `submit=s,run=r${unit},gpu=1`).jobs.map((job) => job.groups[0]?.runsForMs);
}

const evening = Date.UTC(2026, 2, 14, 18);

test.each([
  "2026-03-14T18:00:00.000Z",
  "2026-03-14 19:00+01",
  "2026-03-14T12:30:00-0530",
  "2026-03-14 18:00:00 +0000 UTC",
  "2026/03/14 18:00",
  "14.03.2026 18:00",
  "14/03/26 18:00",
  "3/14/2026 6:00:00 PM",
  "14-Mar-2026 18:00",
  "March 14, 2026, 6:00 pm",
  "Sat Mar 14 18:00:00 2026",
  `${evening / 1000}`,
  `${evening}`,
  `${evening}000000`,
])("the date %s", (cell) => {
  expect(submitTimes([cell])).toEqual([evening]);
});

test("spreadsheet days are calendar dates", () => {
  expect(submitTimes(["46095,75"], ":d")).toEqual([evening]);
});

test("another row or a suffix decides between day and month, never a guess", () => {
  expect(submitTimes(["02/03/2026", "14/03/2026"])[0]).toBe(Date.UTC(2026, 2, 2));
  expect(submitTimes(["02/03/2026"], ":mdy")).toEqual([Date.UTC(2026, 1, 3)]);
  expect(() => submitTimes(["02/03/2026"])).toThrow(/line 2: .*column "s".*submit=s:dmy/);
  expect(() => submitTimes(["14/03/2026", "03/14/2026"])).toThrow("unambiguous date");
});

test.each([
  ["1,5", ":h"],
  ["1.5h", ""],
  ["1h 30m", ""],
  ["90 min", ""],
  ["5\u00a0400,0", ""],
  ["5,400.0", ""],
  ["5.4e3", ""],
  ["0 days 01:30:00", ""],
  ["1:30", ":h"],
  ["90:00", ":m"],
])("the duration %s%s", (cell, unit) => {
  expect(runTimes([cell], unit)).toEqual([1.5 * hour]);
});

test("another row decides between a decimal mark and a thousands separator", () => {
  expect(runTimes(["1,200", "1.200", "2,5"])).toEqual([1200, 1_200_000, 2500]);
  expect(runTimes(["1,200", "1.200", "2.5"])).toEqual([1_200_000, 1200, 2500]);
  expect(() => runTimes(["1,200"])).toThrow(/line 2: .*column "r".*write 1200, or 1,2000 /);
  expect(() => runTimes(["1:30"])).toThrow("run=r:h for HH:MM");
});

test.each([
  ["16 GiB", 2 ** 34],
  ["16gb", 16e9],
  ["0,5Gi", 2 ** 29],
])("the amount %s", (cell, memory) => {
  const { jobs } = readLog(`s;m\n0;${cell}`, "submit=s,run=1h,memory=m");
  expect(jobs[0]?.groups[0]?.size).toEqual({ memory });
});

test("every row is simulated or skipped with a reason and its load", () => {
  const rows = "a,0,1,9\nb,0,2,99\nid,s,r,g\nc,0,,1\nd,0,1,0\na,0,4,0.5\nTotal,0,8,109";
  const read = readLog(`id,s,r,g\n${rows}`, "id=id,submit=s,run=r:h,gpu=g");
  expect(read.jobs.map(({ id }) => id)).toEqual(["a", "a#2"]);
  expect(read.rows).toMatchObject({
    read: 7,
    simulated: 2,
    skipped: [
      { reason: "not-a-job", rows: 2, first: "line 4" },
      { reason: "no-run-time", rows: 1 },
      { reason: "no-resources", rows: 1 },
      { reason: "too-large", rows: 1, resourceHours: -198 },
    ],
    adjusted: [
      { reason: "whole-nodes", resourceHours: 7 },
      { reason: "whole-units", resourceHours: 2 },
      { reason: "repeated-id", rows: 1 },
    ],
  });
});

test("different names stay different queues, and valid names are kept", () => {
  const names = ["R&D", "R D", "r-d", "Génomique", "Ge\u0301nomique", "研", "lab.Deep Learning"];
  const { jobs } = readLog(`s,q\n0,${names.join("\n0,")}`, "submit=s,run=1,gpu=1,queue=q");
  expect(jobs.map(({ queue }) => queue.slice(5)).join(" ")).toBe(
    "r-d-2 r-d-3 r-d genomique genomique _7814 lab.deep-learning",
  );
});

test("limits, waits and node counts have columns, unless the nodes have such a resource", () => {
  const text = "s,l,w,n\n0,2,30,3";
  expect(readLog(text, "submit=s,run=1,gpu=9,limit=l:h,wait=w,nodes=n").jobs).toMatchObject([
    {
      runTimeLimitMs: 2 * hour,
      recordedWaitMs: 30_000,
      groups: [{ members: 3, size: { gpu: 3 } }],
    },
  ]);
  const { jobs } = readLog(text, "submit=s,run=1,nodes=n", "1xnodes=4");
  expect(jobs[0]?.groups[0]?.size).toEqual({ nodes: 3 });
});
