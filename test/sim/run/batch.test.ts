import { expect, test } from "vitest";
import { orderJobs } from "../../../src/sim/edits/order-jobs.js";
import { type Job, type Stay, simulate, type Workload } from "../../../src/sim/index.js";
import { aJob, aWorkload, minutes, promptly } from "./a-workload.js";

const batch = { ...promptly, profile: "batch" } as const;

function startsOf(workload: Workload): (number | null)[] {
  return simulate(workload, batch).jobs.map(({ startedAt }) => startedAt && startedAt / minutes(1));
}

function limited(id: string, members: number, limit: number, submitAt = 0): Job {
  return aJob(id, { members, submitAt, runsForMs: minutes(limit), runTimeLimitMs: minutes(limit) });
}

test("B-02 gangs start whole without placeholders", () => {
  const workload = aWorkload([aJob("a", { members: 3 }), aJob("b", { members: 3 })]);
  expect(startsOf(workload)).toEqual([0, 10]);
  expect(simulate(workload, batch)).toMatchObject({ placements: 6, usage: { reserved: 0 } });
});

test("without a start gate, gangs still use placeholders and can be placed in part", () => {
  const workload = aWorkload([aJob("a", { members: 3 }), aJob("b", { members: 3 })]);
  const { jobs } = simulate(workload, { ...batch, startGate: "off" });
  expect(jobs[1]).toMatchObject({ outcome: "done", partlyPlaced: 1 });
});

test("B-05 a task group that finishes early does not degrade its gang", () => {
  const group = { members: 2, size: { gpu: 1 } };
  const groups = [1, 60].map((time) => ({ ...group, name: `g${time}`, runsForMs: minutes(time) }));
  const [job] = simulate(aWorkload([aJob("a", { gang: true, groups })]), batch).jobs;
  expect(job).toMatchObject({ attempts: 1, endedAt: minutes(60) });
});

test.each([
  [{}, 2, 2],
  [{ disruption: "member" }, 1, 1],
  [{ style: "Soft" }, 1, 1],
] as const)("B-04 a gang with %j that loses a node needs %i attempts", (kind, attempts, lost) => {
  const job = aJob("a", { members: 2, size: { gpu: 2 }, ...kind });
  const faults = [{ nodeID: "n1", at: minutes(5), backAfterMs: minutes(1) }];
  const [record] = simulate(aWorkload([job], { faults }), batch).jobs;
  expect(record).toMatchObject({ attempts, endedAt: minutes(16), lost: lost * 2 * minutes(5) });
});

test("B-31 only a job that ends before the reserved start is backfilled", () => {
  const jobs = [limited("a", 3, 60), limited("b", 4, 10), limited("c", 1, 90), limited("d", 1, 30)];
  expect(startsOf(aWorkload(jobs))).toEqual([0, 60, 70, 0]);
});

test("B-30 a job may overrun its limit", () => {
  const [job] = simulate(aWorkload([aJob("a", { runTimeLimitMs: minutes(1) })]), batch).jobs;
  expect(job).toMatchObject({ outcome: "done", endedAt: minutes(10) });
});

test("B-32 the due order starts a short job before an older long one", () => {
  const workload = aWorkload([limited("a", 4, 10), limited("b", 4, 60, 1), limited("c", 4, 5, 2)]);
  expect(startsOf(workload)).toEqual([0, 10, 70]);
  expect(startsOf(orderJobs(workload, "due"))).toEqual([0, 15, 10]);
});

test("B-33 a sort key replaces the submission time", () => {
  const jobs = [aJob("a", { members: 4, sortKey: 2 }), aJob("b", { members: 4, sortKey: 1 })];
  expect(startsOf(aWorkload(jobs))).toEqual([10, 0]);
});

test.each(["batch", "classic"] as const)("B-41 %s keeps a gang in one rack", (profile) => {
  const nodes = ["r1", "r2", "r3", "r2"].map((rack, i) => ({
    id: `n${i}`,
    capacity: { gpu: 1 },
    attributes: { rack },
  }));
  const job = aJob("a", { members: 2, topology: { required: "rack" } });
  const stays: Stay[] = [];
  simulate(aWorkload([job], { nodes }), { ...promptly, profile }, { onStay: (s) => stays.push(s) });
  expect(stays.map(({ nodeID }) => nodeID).sort()).toEqual(["n1", "n3"]);
});
