import { expect, test } from "vitest";
import { podTags } from "../../src/constraints/index.js";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { timeAverage } from "../../src/report/sample.js";
import { Sampler } from "../../src/report/sampler.js";
import { simulate } from "../../src/sim/run/simulate.js";
import type { Job, Workload } from "../../src/sim/workload.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";
import { aJob, aWorkload, minutes, promptly } from "../sim/run/a-workload.js";

const config = aConfig("root.a guaranteed vcore=6", "root.b");

/** A workload of which only the times of submission matter. */
function submittedFrom(first: number, last: number): Workload {
  const job: Job = {
    id: "x",
    queue: "root.a",
    user: "u",
    submitAt: first,
    gang: false,
    groups: [],
    placeholderTimeoutMs: null,
    style: "Soft",
  };
  return {
    name: "w",
    config,
    nodes: [],
    jobs: [job, { ...job, submitAt: last }],
    resource: "vcore",
  };
}

function stateAfter(requests: readonly Request[]) {
  return advance(createState({ profile: "classic", config }), { requests }, 0).state;
}

test("a sample has usage, demand, pending reasons and stranded capacity", () => {
  const sampler = new Sampler(submittedFrom(0, 0));
  const state = stateAfter([
    aNode("n1", "vcore=4"),
    aNode("n2", "vcore=4"),
    anApplication("x", { queueName: "root.a" }),
    anApplication("y", { queueName: "root.b" }),
    ...["1", "2", "3"].map((key) => anAsk("x", key, "vcore=3")),
    ...["1", "2"].map((key) => anAsk("y", key, "vcore=3")),
  ]);
  sampler.onProgress({ now: 5, state });
  const [sample] = sampler.samples;
  expect(sample).toEqual({
    at: 5,
    capacity: 8,
    clusterFull: new Map([["account-full", 3]]),
    used: 6,
    stranded: 2,
    queues: new Map([
      ["root.a", { used: 3, pending: 6, entitled: 7 }],
      ["root.b", { used: 3, pending: 3, entitled: 1 }],
    ]),
    waiting: new Map([["account-full", 3]]),
  });
});

test.each([
  ["a run as long as its submissions", 1_024_000],
  ["one that goes on for long after them", 100_000_000],
])("%s has a few hundred samples, equally far apart", (_, end) => {
  const sampler = new Sampler(submittedFrom(0, 1_024_000));
  const state = stateAfter([]);
  for (let now = 0; now <= end; now += 1000) sampler.onProgress({ now, state });
  const { samples } = sampler;
  expect(samples.length).toBeGreaterThan(200);
  expect(samples.length).toBeLessThanOrEqual(512);
  const gaps = new Set(samples.slice(1).map(({ at }, i) => at - (samples[i]?.at ?? 0)));
  expect(gaps.size).toBe(1);
});

test("C-91 an ask that no node's labels match counts as refused", () => {
  const tags = podTags({ constraints: { nodeSelector: { zone: "b" } } });
  const member = { name: "worker", members: 1, size: { gpu: 1 }, runsForMs: minutes(10), tags };
  const workload = aWorkload([aJob("x", { groups: [member] }), aJob("y", {})]);
  const sampler = new Sampler(workload);
  simulate(workload, promptly, sampler);
  expect(sampler.samples.at(-1)?.waiting).toEqual(new Map([["refused", 1]]));
});

test("a short burst is not stretched over the quiet time that follows it", () => {
  const groups = [{ name: "worker", members: 1, size: { gpu: 1 }, runsForMs: minutes(1) }];
  const workload = aWorkload(
    [0, 10_000].map((at) => aJob(`j${at}`, { groups, submitAt: minutes(at) })),
  );
  const sampler = new Sampler(workload);
  simulate(workload, promptly, sampler);
  expect(timeAverage(sampler.samples, ({ used }) => used)).toBeLessThan(0.001);
});
