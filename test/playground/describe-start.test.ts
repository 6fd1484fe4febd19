import { afterEach, expect, test, vi } from "vitest";
import { presets } from "../../src/playground/presets.js";
import { describeStart } from "../../src/playground/worker/describe-start.js";
import { simulate, stateAt } from "../../src/sim/run/simulate.js";
import { readScenario } from "../../src/sim/scenario/read-scenario.js";

afterEach(() => vi.restoreAllMocks());

/** From now on, a second passes between any two readings of the clock. */
function slowDown(): void {
  let now = 0;
  vi.spyOn(performance, "now").mockImplementation(() => (now += 1000));
}

test.each(presets)("$title has the same forecasts on a slow device", ({ text, job }) => {
  const states = [];
  simulate(readScenario(text), {}, { onProgress: ({ state }) => states.push(state) });
  const forecasts = () => states.flatMap((state) => describeStart(state, {}, job) ?? []);
  const expected = forecasts();
  expect(expected).not.toEqual([]);
  slowDown();
  expect(forecasts()).toEqual(expected);
});

test("the page does not wait long for the forecast of a job far back in its queue", () => {
  const scenario = readScenario(`
nodes: [{ name: n, capacity: { gpu: 8 } }]
applications: [{ name: a, count: 200, members: 1, size: { gpu: 8 }, runTime: 1h, runTimeLimit: 1h }]`);
  const state = stateAt(scenario, {}, 0);
  slowDown();
  expect(describeStart(state, {}, "a-200")).toMatch(/too far back/);
});
