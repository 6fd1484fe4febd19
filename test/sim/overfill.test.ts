import { expect, test } from "vitest";
import { overfill } from "../../src/sim/edits/overfill.js";
import type { Job, Workload } from "../../src/sim/workload.js";

function jobOf(id: string, gpu: number): Job {
  const groups = [{ name: "pod", members: 1, size: { gpu }, runsForMs: 5 }];
  return {
    id,
    queue: "root.a",
    user: "u",
    submitAt: 7,
    after: { jobs: ["x"], thinkMs: 1 },
    gang: false,
    groups,
    placeholderTimeoutMs: null,
    style: "Hard",
  };
}

const workload: Workload = {
  name: "w",
  config: { partitions: [] },
  nodes: [
    { id: "n1", capacity: { gpu: 10 } },
    { id: "n2", capacity: { vcore: 10 } },
  ],
  jobs: [jobOf("a", 1), jobOf("b", 2), jobOf("c", 3), jobOf("d", 0)],
  resource: "gpu",
};

const namesOf = ({ jobs }: Workload) => jobs.map(({ id }) => id.replace(/^[0-9]+-/, ""));
const wantedBy = ({ jobs }: Workload) =>
  jobs.reduce((sum, { groups }) => sum + (groups[0]?.size["gpu"] ?? 0), 0);

test("every job comes once before any comes again, until the next would be too much", () => {
  for (let seed = 0; seed < 50; seed++) {
    const filled = overfill(workload, { share: 2, seed });
    expect(namesOf(filled).slice(0, 4).sort()).toEqual(["a", "b", "c", "d"]);
    expect(wantedBy(filled)).toBeGreaterThan(20 - 3);
    expect(wantedBy(filled)).toBeLessThanOrEqual(20);
  }
});

test("where they want too much already, not all of them come", () => {
  const filled = overfill(workload, { share: 0.5, seed: 1 });
  expect(new Set(namesOf(filled)).size).toBe(filled.jobs.length);
  expect(wantedBy(filled)).toBeLessThanOrEqual(5);
});

test("all come at one instant, in the order of their names, and stay for an hour", () => {
  const { jobs, nodes } = overfill(workload, { share: 2, seed: 3 });
  expect(nodes.map(({ id }) => id)).toEqual(["n1"]);
  expect(jobs.map(({ id }) => id)).toEqual(jobs.map(({ id }) => id).sort());
  for (const { submitAt, after, groups } of jobs) {
    expect([submitAt, after, groups[0]?.runsForMs]).toEqual([0, undefined, 3_600_000]);
  }
});

test("equal seeds draw equal jobs, others do not", () => {
  const draw = (seed: number) => namesOf(overfill(workload, { share: 2, seed })).join("");
  expect(draw(1)).toBe(draw(1));
  expect(new Set([1, 2, 3, 4, 5].map(draw)).size).toBeGreaterThan(1);
});

test("jobs that want nothing fill nothing", () => {
  const idle = { ...workload, jobs: [jobOf("d", 0)] };
  expect(overfill(idle, { share: 1, seed: 1 }).jobs).toEqual([]);
});
