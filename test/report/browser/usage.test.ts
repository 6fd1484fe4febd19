import { expect, test } from "vitest";
import { alignSteps } from "../../../src/report/browser/charts/steps.js";
import { usageOf } from "../../../src/report/browser/charts/usage.js";
import type { PageData } from "../../../src/report/page/page-data.js";
import { Recorder } from "../../../src/report/page/recorder.js";
import { pageData } from "../../../src/report/page/run-page.js";
import { simulate } from "../../../src/sim/run/simulate.js";
import type { Job, Workload } from "../../../src/sim/workload.js";
import { aJob, aWorkload, minutes, promptly } from "../../sim/run/a-workload.js";
import { slow } from "../../support/tiers.js";

const hour = minutes(60);

function job(submitAt: number, runsForMs: number, gpu: number): Job {
  const groups = [{ name: "worker", members: 1, size: { gpu }, runsForMs }];
  return aJob(`job-${submitAt}`, { submitAt, groups, gang: false });
}

function pageOf(jobs: readonly Job[], rest: Partial<Workload> = {}): PageData {
  const workload = { ...aWorkload(jobs), nodes: [{ id: "n", capacity: { gpu: 8 } }], ...rest };
  const recorder = new Recorder(workload);
  return pageData(simulate(workload, promptly, recorder), recorder, []);
}

test("a quiet day is drawn as steps", () => {
  const { columns } = pageOf([job(0, 24 * hour, 1), job(20 * hour, hour, 7)]);
  const { at, values } = alignSteps([usageOf(columns).running], 0, 24 * hour);
  expect([...at].map((ms) => ms / hour)).toEqual([0, 20, 21, 24]);
  expect(values).toEqual([Float64Array.of(1, 8, 1, 0)]);
});

test("the area equals the resource hours when there are too many steps to draw", slow, () => {
  const jobs = Array.from({ length: 400 }, (_, i) => job(i * hour, 1000 * (i + 1), 1 + (i % 8)));
  const { head, columns } = pageOf(jobs);
  const { at, values } = alignSteps([usageOf(columns, 0).running], 0, 400 * hour);
  const area = at.reduce(
    (sum, from, i) => sum + (values[0]?.[i] ?? 0) * ((at[i + 1] ?? from) - from),
    0,
  );
  expect(at.length).toBeLessThan(800);
  expect(area / hour).toBeCloseTo(head.summary.total.hours, 2);
});

test("the capacity follows node failures exactly", () => {
  const faults = [{ nodeID: "n", at: 1000, backAfterMs: 500 }];
  const { capacityAt, capacity } = pageOf([job(0, hour, 1)], { faults }).columns;
  expect([[...capacityAt], [...capacity]]).toEqual([
    [0, 1000, 1500],
    [8, 0, 8],
  ]);
});

test("nodes are grouped by domain, and their bars move with them", () => {
  const nodes = ["r10", "", "r2", "r10", "r2"].map((rack, i) => ({
    id: `n${i}`,
    capacity: { gpu: i === 0 ? 8 : 4 },
    attributes: rack === "" ? {} : { rack },
  }));
  const partitions = aWorkload([]).config.partitions.map((each) => ({
    ...each,
    topologyLevels: ["rack"],
  }));
  const { head, columns } = pageOf([job(0, hour, 8)], { nodes, config: { partitions } });
  expect(head.nodes).toEqual(["n2", "n4", "n0", "n3", "n1"]);
  expect(head.domains).toEqual([
    { name: "r2", firstNode: 0 },
    { name: "r10", firstNode: 2 },
    { name: "no domain", firstNode: 4 },
  ]);
  expect([[...columns.barNode], [...columns.nodeCapacity]]).toEqual([[2], [4, 4, 8, 4, 4]]);
});
