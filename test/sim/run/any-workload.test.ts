import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import { checkInvariants } from "../../../src/core/model/invariants.js";
import { amountOf } from "../../../src/core/model/resources/resources.js";
import { checkStep } from "../../../src/query/check-step.js";
import type { Policy } from "../../../src/sim/policy.js";
import { callbacksFor } from "../../../src/sim/run/callbacks.js";
import type { RunRecord } from "../../../src/sim/run/run-record.js";
import { simulate, startOf } from "../../../src/sim/run/simulate.js";
import type { SimulationSettings } from "../../../src/sim/settings.js";
import type { Job, Workload } from "../../../src/sim/workload.js";
import { aConfig } from "../../../src/testing/a-config.js";
import { dice, range } from "../../batch/support/cluster.js";
import { checkProperty, sampled, slow } from "../../support/tiers.js";

const second = 1000;
const minute = 60 * second;
const leaves = ["root.p.a", "root.p.b", "root.c"] as const;

const bound = (word: string) =>
  fc.constantFrom("", "", ` ${word} gpu=1`, ` ${word} gpu=2`, ` ${word} gpu=4`, ` ${word} gpu=6`);

const someQueues = fc
  .record({
    guaranteed: fc.array(bound("guaranteed"), { minLength: 4, maxLength: 4 }),
    max: fc.array(bound("max"), { minLength: 4, maxLength: 4 }),
    more: fc.array(
      fc.constantFrom("", " sort=fair", " sort=due", " fence", " offset=5", " backoff=2 pause=30s"),
      {
        minLength: 4,
        maxLength: 4,
      },
    ),
  })
  .map(({ guaranteed, max, more }) =>
    ["root.p", ...leaves].map((path, i) => `${path}${max[i]}${guaranteed[i]}${more[i]}`),
  );

const span = (...choices: readonly number[]) => fc.constantFrom(...choices);

const someGroup = fc.record({
  members: fc.integer({ min: 1, max: 4 }),
  minMember: fc.constantFrom(undefined, undefined, undefined, 0, 1, 2),
  size: fc.constantFrom({ gpu: 1 }, { gpu: 2 }, { gpu: 1, vcore: 2 }, { vcore: 1 }, { gpu: 3 }),
  runsForMs: span(1, second, 10 * second, minute, 7 * minute, 60 * minute),
});

const someJob = fc.record({
  queue: fc.constantFrom(...leaves),
  user: fc.constantFrom("ann", "bob"),
  priority: fc.constantFrom(0, 0, 5, -3),
  submitAt: span(0, 0, minute, 5 * minute, 90 * minute),
  gang: fc.boolean(),
  groups: fc.array(someGroup, { minLength: 1, maxLength: 2 }),
  placeholderTimeoutMs: fc.constantFrom(null, 500, 5 * second, 3 * minute),
  style: fc.constantFrom("Hard" as const, "Soft" as const),
  extras: fc.record(
    {
      runTimeLimitMs: span(second, 7 * minute, 120 * minute),
      disruption: fc.constantFrom("gang" as const, "member" as const),
      topology: fc.constantFrom({ required: "rack" }, { preferred: "rack" }),
    },
    { requiredKeys: [] },
  ),
  after: fc.option(
    fc.record({
      jobs: fc.array(fc.nat(7), { minLength: 1, maxLength: 2 }),
      thinkMs: span(0, minute),
    }),
    { freq: 4 },
  ),
});

const someWorkload = fc
  .record({
    lines: someQueues,
    nodes: fc.array(fc.constantFrom({ gpu: 4, vcore: 8 }, { gpu: 2, vcore: 2 }, { vcore: 4 }, {}), {
      minLength: 1,
      maxLength: 4,
    }),
    jobs: fc.array(someJob, { minLength: 1, maxLength: 8 }),
    faults: fc.array(
      fc.record({
        node: fc.nat(5),
        at: span(0, second, minute, 6 * minute, 95 * minute),
        backAfterMs: fc.constantFrom(null, 0, second, 10 * minute),
      }),
      { maxLength: 3 },
    ),
    autoscaler: fc.option(
      fc.record({
        capacity: fc.constantFrom({ gpu: 2, vcore: 4 }, { vcore: 1 }, { gpu: 4 }),
        most: fc.integer({ min: 1, max: 3 }),
        startUpMs: span(0, 2 * minute),
        idleMs: span(1, 5 * minute),
      }),
    ),
  })
  .map(({ lines, nodes, jobs, faults, autoscaler }): Workload => {
    const idOf = (place: number) => `job-${place}`;
    return {
      name: "any",
      config: aConfig(...lines),
      resource: "gpu",
      nodes: nodes.map((capacity, at) => ({
        id: `n-${at}`,
        capacity,
        attributes: { rack: `r${at % 2}` },
      })),
      jobs: jobs.map(
        ({ after, groups, extras, ...job }, place): Job => ({
          ...job,
          ...extras,
          id: idOf(place),
          groups: groups.map((group, at) => ({ ...group, name: `g${at}` })),
          ...(after === null
            ? {}
            : {
                after: {
                  thinkMs: after.thinkMs,
                  jobs: after.jobs.filter((one) => one < jobs.length).map(idOf),
                },
              }),
        }),
      ),
      faults: faults.map(({ node, ...fault }) => ({
        ...fault,
        nodeID: node === 5 ? "extra-1" : `n-${node}`,
      })),
      ...(autoscaler === null ? {} : { autoscaler: { name: "extra", ...autoscaler } }),
    };
  });

const delay = fc.constantFrom(
  { min: 0, max: 0 },
  { min: second, max: 5 * second },
  { min: 0, max: 3 * minute },
  { min: 24 * 60 * minute, max: 48 * 60 * minute },
);

const someSettings: fc.Arbitrary<SimulationSettings> = fc.record({
  profile: fc.constantFrom(
    "classic" as const,
    "modern" as const,
    "batch" as const,
    "batch" as const,
  ),
  startGate: fc.constantFrom(null, "off" as const, "quota" as const, "fit" as const),
  seed: fc.nat(1000),
  confirmDelay: delay,
  createDelay: delay,
  backOff: delay,
  maxAttempts: fc.constantFrom(1, 3, 20),
  placeholderTimeoutMs: fc.constantFrom(null, minute),
  memberFailures: fc.constantFrom(0, 0, 0.3, 1),
  lostConfirmations: fc.constantFrom(0, 0, 0.3, 1),
});

/** Far more than any of these needs. */
const mostCalls = 20_000;

/**
 * A holder is checked once a minute while it waits for a release, and 20 attempts with
 * confirmations that take two days last for months. Such calls have a limit of their own.
 */
const mostRechecks = 365 * 24 * 60;

function playChecked(workload: Workload, settings: SimulationSettings): RunRecord {
  let state = startOf(workload, settings);
  let [calls, rechecks, lastAt] = [0, 0, 0];
  const host = callbacksFor(workload);
  return simulate(workload, settings, {
    onCall(at, requests, response) {
      if (at - lastAt === minute && requests.length + response.effects.length === 0) rechecks += 1;
      else calls += 1;
      lastAt = at;
      if (calls > mostCalls || rechecks > mostRechecks)
        throw new Error(`no end is in sight at ${at}`);
      const next = advance(state, { requests }, at, host);
      expect(next.response).toEqual(response);
      const complaints = [
        ...checkInvariants(next.state),
        ...checkStep(state, response, next.state),
      ];
      if (complaints.length > 0) throw new Error(`at ${at}: ${complaints.join("; ")}`);
      state = next.state;
    },
  });
}

function workOf({ groups }: Job): number {
  return groups.reduce(
    (sum, { members, runsForMs, size }) => sum + members * runsForMs * amountOf(size, "gpu"),
    0,
  );
}

/** `RUNS=3000` looks for longer. */
const numRuns = Number(process.env["RUNS"] ?? 20);

test("any workload comes to an end, and every step on the way is sound", {
  ...sampled,
  timeout: 3_600_000,
}, async () => {
  await checkProperty(
    fc.property(someWorkload, someSettings, (workload, settings) => {
      const run = playChecked(workload, settings);
      expect(run.jobs.map((job) => job.id)).toEqual(workload.jobs.map((job) => job.id));
      for (const [place, { outcome, worked, reason }] of run.jobs.entries()) {
        const job = workload.jobs[place];
        if (outcome !== "done") expect(reason).not.toBeNull();
        else expect(worked).toBe(job && workOf(job));
      }
      for (const { waitSplit = {}, submittedAt, startedAt } of run.jobs) {
        const parts = Object.values<number>(waitSplit);
        expect(Math.min(...parts)).toBeGreaterThanOrEqual(0);
        expect(parts.reduce((sum, part) => sum + part, submittedAt)).toBe(startedAt ?? submittedAt);
      }
      expect(simulate(workload, settings)).toEqual(run);
    }),
    { numRuns },
  );
});

test(
  "a preemptor with a short limit does not wake the scheduler while its victims stop",
  slow,
  () => {
    const aJob = (id, queue, members) => ({
      id,
      queue,
      user: "ann",
      priority: 0,
      submitAt: 0,
      gang: true,
      placeholderTimeoutMs: null,
      style: "Hard",
      topology: { required: "rack" },
      groups: [{ name: "g", members, size: { gpu: 1 }, runsForMs: 1 }],
    });
    const workload = {
      name: "slow victims",
      config: aConfig("root.p max gpu=6", "root.p.a", "root.p.b guaranteed gpu=6"),
      resource: "gpu",
      nodes: [{ id: "n", capacity: { gpu: 4 }, attributes: { rack: "r" } }],
      jobs: [
        { ...aJob("job-0", "root.p.b", 3), runTimeLimitMs: second },
        aJob("job-1", "root.p.a", 4),
      ],
      faults: [],
    };
    const settings = {
      profile: "classic",
      startGate: null,
      seed: 579,
      confirmDelay: { min: 24 * 60 * minute, max: 48 * 60 * minute },
      createDelay: { min: 0, max: 3 * minute },
      backOff: { min: 0, max: 0 },
      maxAttempts: 1,
      placeholderTimeoutMs: minute,
      memberFailures: 0,
      lostConfirmations: 0,
    };
    const times = [];
    const run = simulate(workload, settings, { onCall: (at) => times.push(at) });
    expect(run.jobs.map(({ outcome }) => outcome)).toEqual(["done", "done"]);
    expect(times.length).toBeLessThan(times.at(-1) / minute);
  },
);

const policySettings = someSettings.map(
  (settings): SimulationSettings => ({
    ...settings,
    profile: "batch",
    startGate: settings.startGate && "fit",
  }),
);

test("a policy that returns the waiting jobs changes no request", {
  ...sampled,
  timeout: 3_600_000,
}, async () => {
  const traceOf = (workload: Workload, settings: SimulationSettings) => {
    const calls: unknown[] = [];
    const onCall = (at, requests) => calls.push([at, requests]);
    return [simulate(workload, settings, { onCall }), calls];
  };
  await checkProperty(
    fc.property(someWorkload, policySettings, (workload, settings) => {
      const policy: Policy = ({ waiting }) => waiting;
      expect(traceOf(workload, { ...settings, policy })).toEqual(traceOf(workload, settings));
    }),
    { numRuns },
  );
});

test("any policy comes to an end, and only the jobs that it returned start", {
  ...sampled,
  timeout: 3_600_000,
}, async () => {
  await checkProperty(
    fc.property(someWorkload, policySettings, fc.nat(), (workload, settings, seed) => {
      const { int } = dice(seed);
      let held: string[] = [];
      const policy: Policy = ({ waiting, running }) => {
        expect(running.filter(({ job }) => held.includes(job.id))).toEqual([]);
        const listed = range(int(0, waiting.length + 1)).flatMap(() =>
          waiting.splice(int(0, Math.max(0, waiting.length - 1)), 1),
        );
        held = waiting.map(({ id }) => id);
        return listed;
      };
      const { jobs } = playChecked(workload, { ...settings, policy });
      const named = jobs.filter(({ reason }) => reason?.endsWith("the policy holds the job"));
      expect(named.map(({ id }) => id)).toEqual(held.sort());
      for (const [place, { outcome, worked, reason, waitSplit = {} }] of jobs.entries()) {
        if (outcome === "done") expect(worked).toBe(workOf(workload.jobs[place]));
        else expect(reason).not.toMatch(/still running|placed: \d+ of \d+$/);
        expect(Math.min(...Object.values<number>(waitSplit))).toBeGreaterThanOrEqual(0);
      }
    }),
    { numRuns },
  );
});
