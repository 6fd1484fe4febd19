import { assert, expect, test, vi } from "vitest";
import { podTags } from "../../../src/constraints/index.js";
import type { HostCallbacks } from "../../../src/core/contract/host.js";
import {
  defaultSettings,
  readScenario,
  simulate,
  startOf,
  stateAt,
} from "../../../src/sim/index.js";
import { aJob, aWorkload } from "./a-workload.js";

const scenario = {
  settings: { profile: "batch" },
  nodes: [{ name: "n", capacity: { gpu: 8 } }],
  applications: [
    { name: "a", count: 3, members: 2, size: { gpu: 4 }, runTime: { exponential: "1h" } },
  ],
};

test("missing settings take their defaults", () => {
  const read = readScenario({ ...scenario, settings: { profile: "modern" } });
  assert(read.ok);
  const { workload, settings } = read;
  expect(simulate(workload, settings)).toEqual(
    simulate(workload, { ...defaultSettings, profile: "modern" }),
  );
  expect(stateAt(workload, settings, 60_000).profile.name).toBe("modern");
  expect(startOf(read, {}).profile.name).toBe("modern");
});

test("a seed keeps the other settings and draws the run times again", () => {
  const run = simulate(readScenario(scenario), { seed: 7 });
  expect(run).toMatchObject({ profile: "batch", seed: 7 });
  expect(run).toEqual(simulate(readScenario(JSON.stringify(scenario), { seed: 7 })));
  expect(run.makespan).not.toBe(simulate(readScenario(scenario)).makespan);
});

test("a scenario can be sent to a worker thread", () => {
  const read = readScenario(scenario);
  expect(simulate(structuredClone(read))).toEqual(simulate(read));
});

test("an invalid scenario throws its error", () => {
  expect(() => simulate(readScenario({ ...scenario, nods: [] }))).toThrow(/simulated: nods: /);
});

test("a misspelled setting is named once", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  for (const seed of [1, 2]) {
    const settings = { ...defaultSettings, seed, startgate: "off" };
    simulate(readScenario(scenario), settings);
  }
  const printed = warn.mock.calls.flat();
  warn.mockRestore();
  expect(printed).toEqual([expect.stringMatching(/"startgate".*mean startGate/)]);
});

test("the core's options reach the state, and the shim follows a gate among them", () => {
  const workload = aWorkload([aJob("gang", { members: 2 })]);
  const settings = {
    profile: "batch",
    choices: { backfill: false, startGate: "quota" },
    timing: { gangPatienceMs: 1234 },
    evictions: { perCall: 3 },
  } as const;
  const { profile: name, ...options } = settings;
  expect(stateAt(workload, settings, 0).profile).toMatchObject({ name, ...options });
  // Two placeholders and two members.
  expect(simulate(workload, settings).placements).toBe(4);
});

test("a user's filter applies together with the constraints of the workload", () => {
  const tags = podTags({ constraints: { nodeSelector: { pool: "x" } } });
  const groups = [{ name: "worker", members: 1, size: { gpu: 1 }, runsForMs: 1000, tags }];
  const nodes = ["y", "x", "x"].map((pool, i) => ({
    id: `n${i}`,
    capacity: { gpu: 1 },
    attributes: { pool },
  }));
  const callbacks: HostCallbacks = {
    conditionsOf: () => ({ key: "own", refuse: ({ id }) => (id === "n1" ? "no" : undefined) }),
  };
  const used: string[] = [];
  const workload = aWorkload([aJob("a", { groups }), aJob("b", { groups })], { nodes });
  simulate(workload, { callbacks }, { onStay: ({ nodeID }) => used.push(nodeID) });
  expect(used).toEqual(["n2", "n2"]);
});
