import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Millis } from "../../src/core/base/time.js";
import type { Request } from "../../src/core/contract/input.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { estimateStart } from "../../src/query/estimate-start.js";
import { hash } from "../../src/query/hash.js";
import { simulate, startOf } from "../../src/sim/run/simulate.js";
import { defaultSettings, type SimulationSettings } from "../../src/sim/settings.js";
import type { Job, Workload } from "../../src/sim/workload.js";
import { aConfig } from "../../src/testing/index.js";
import { costly } from "../support/tiers.js";

const minute = 60_000;
const atOnce = { min: 0, max: 0 };

const job = fc.record({
  members: fc.integer({ min: 1, max: 5 }),
  gpu: fc.integer({ min: 1, max: 2 }),
  queue: fc.constantFrom("root.a", "root.b"),
  submitAt: fc.integer({ min: 0, max: 10 }),
  runsFor: fc.integer({ min: 1, max: 30 }),
});

/** Gangs, and jobs of one member, on a few nodes. */
const workloads: fc.Arbitrary<Workload> = fc
  .record({
    nodes: fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 4 }),
    jobs: fc.array(job, { minLength: 2, maxLength: 12, size: "max" }),
    bound: fc.constantFrom("", " max gpu=4"),
  })
  .map(({ nodes, jobs, bound }) => ({
    name: "closed",
    resource: "gpu",
    config: aConfig("root.a", `root.b${bound}`),
    nodes: nodes.map((gpu, i) => ({ id: `n${i}`, capacity: { gpu } })),
    jobs: jobs.map(
      ({ members, gpu, queue, submitAt, runsFor }, i): Job => ({
        id: `j${i}`,
        queue,
        user: "u",
        submitAt: submitAt * minute,
        gang: members > 1,
        groups: [{ name: "tg", members, size: { gpu }, runsForMs: runsFor * minute }],
        placeholderTimeoutMs: null,
        style: "Soft",
      }),
    ),
  }));

const settings: fc.Arbitrary<SimulationSettings> = fc
  .constantFrom("classic" as const, "modern" as const, "batch" as const)
  .map((profile) => ({
    ...defaultSettings,
    profile,
    startGate: "fit",
    confirmDelay: atOnce,
    createDelay: atOnce,
  }));

/** What a run came to, and the state in which nobody submitted anything more. */
function play(workload: Workload, settings: SimulationSettings) {
  const closedAt = Math.max(...workload.jobs.map(({ submitAt }) => submitAt));
  let state = startOf(workload, settings);
  const onCall = (at: Millis, requests: readonly Request[]) => {
    if (at <= closedAt) state = advance(state, { requests }, at).state;
  };
  const { jobs } = simulate(workload, settings, { onCall });
  return { state, jobs };
}

test(
  "L-02 with true run times each start is foretold, and nothing has been asked",
  costly,
  async () => {
    let foretold = 0;
    await fc.assert(
      fc.property(workloads, settings, (workload, settings) => {
        const { state, jobs } = play(workload, settings);
        const before = hash(state);
        for (const { id, startedAt } of jobs) {
          const estimate = estimateStart(state, { applicationID: id }, { runtimes: of(workload) });
          if (estimate === undefined) continue;
          expect([id, estimate]).toEqual([id, exactly(startedAt)]);
          foretold += Number(startedAt !== null);
        }
        expect(hash(state)).toBe(before);
      }),
      { numRuns: 60, seed: 1014 },
    );
    expect(foretold).toBeGreaterThan(60);
  },
);

function of({ jobs }: Workload) {
  const times = new Map(jobs.map(({ id, groups }) => [id, groups[0]?.runsForMs]));
  return ({ applicationID }: { readonly applicationID: string }) => times.get(applicationID);
}

function exactly(at: SchedulerState["now"] | null) {
  return { best: at, likely: at, worst: at, endless: [], overdue: [] };
}
