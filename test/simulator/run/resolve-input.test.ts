import { assert, expect, test, vi } from "vitest";
import {
  defaultSettings,
  readScenario,
  simulate,
  startOf,
  stateAt,
} from "../../../src/sim/index.js";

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
