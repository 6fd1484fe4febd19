import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Forecaster } from "../../src/host/forecaster.js";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import { advance, createState } from "../../src/index.js";
import { aConfig } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";

const hour = 3_600_000;
const job = (id: string, priority = 0) =>
  jobRequests({ id, priority, each: { gpu: 1 }, runTimeLimit: "1h" });

/** The time that computations have taken, which passes without any timer firing. */
let spentMs = 0;

beforeEach(() => {
  vi.useFakeTimers({ now: 0, toFake: ["setTimeout", "clearTimeout", "Date"] });
  spentMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => Date.now() + spentMs);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** Jobs of an hour on one GPU. Each scheduling attempt of a forecast takes `attemptMs`. */
function backlog(count: number, attemptMs = 0) {
  const requests = [
    machineRequest({ name: "n", capacity: { gpu: 1 } }),
    ...Array.from({ length: count }, (_, i) => job(`j${i}`)).flat(),
  ];
  let { state } = advance(
    createState({ config: aConfig("root.default"), profile: "batch" }),
    { requests },
    0,
  );
  const conditionsOf = vi.fn(() => {
    spentMs += attemptMs;
    return null;
  });
  const [callbacks, onError] = [vi.fn(() => ({ conditionsOf })), vi.fn()];
  const forecaster = new Forecaster({ state: () => state, now: Date.now, callbacks, onError });
  return {
    ...{ forecaster, callbacks, conditionsOf, onError },
    startOf: (applicationID: string) => forecaster.startOf({ applicationID }),
    send(requests) {
      ({ state } = advance(state, { requests }, Date.now()));
    },
  };
}

test("a short backlog is answered at once, and the answer is kept for ten seconds", () => {
  const { startOf, send, callbacks } = backlog(3);
  expect([startOf("j0"), startOf("j2")?.likelyAt]).toEqual([undefined, 2 * hour]);
  send([{ kind: "removeApplication", applicationID: "j1" }]);
  expect([startOf("j2")?.likelyAt, callbacks.mock.calls.length]).toEqual([2 * hour, 1]);
  vi.advanceTimersByTime(10_000);
  expect(startOf("j2")?.likelyAt).toBe(hour);
});

test("a new job does not wait for the next refresh", () => {
  const { startOf, send } = backlog(2);
  startOf("j1");
  send(job("new"));
  expect(startOf("new")?.likelyAt).toBe(2 * hour);
});

test("a long backlog gets its first starts early, and the rest within the budget", slow, () => {
  const { startOf } = backlog(45, 5);
  expect(startOf("j44")).toEqual({ likelyAt: null, reason: "not-reached" });
  vi.advanceTimersByTime(1000);
  expect(startOf("j1")?.likelyAt).toBe(hour);
  for (let second = 0; second < 600; second++) {
    startOf("j44");
    vi.advanceTimersByTime(1000);
  }
  expect(startOf("j44")?.likelyAt).toBe(44 * hour);
  expect(spentMs / performance.now()).toBeLessThan(0.05);
});

test("a new job at the head of the queue does not wait for the forecast in progress", slow, () => {
  const { startOf, send } = backlog(200, 5);
  startOf("j1");
  for (const priority of [1, 2]) {
    vi.advanceTimersByTime(20_000);
    send(job(`urgent${priority}`, priority));
    expect(startOf(`urgent${priority}`)?.likelyAt).toBe(hour);
  }
  expect(startOf("j199")?.likelyAt).toBeNull();
});

test("a stream of new jobs delays the forecast in progress only a little", slow, () => {
  const [quiet, busy] = [false, true].map((hasArrivals) => {
    const { startOf, send, forecaster } = backlog(30, 5);
    let seconds = 0;
    for (; seconds < 600 && startOf("j29")?.likelyAt === null; seconds++) {
      if (hasArrivals) send(job(`new${seconds}`));
      startOf(`new${seconds}`);
      vi.advanceTimersByTime(1000);
    }
    forecaster.clear();
    return seconds;
  });
  expect(busy).toBeGreaterThan(quiet);
  expect(busy).toBeLessThan(1.4 * quiet);
});

test("a forecast that is too long ends, and keeps the starts that it has found", () => {
  const { startOf } = backlog(45, 100);
  startOf("j1");
  vi.runAllTimers();
  expect(spentMs).toBeLessThan(15_000);
  expect([startOf("j1")?.likelyAt, startOf("j44")?.likelyAt]).toEqual([hour, null]);
});

test("a callback that throws is reported, and costs only the forecast", () => {
  const { startOf, conditionsOf, onError } = backlog(2);
  conditionsOf.mockImplementation(() => {
    throw new Error("no such pod");
  });
  expect(startOf("j1")).toEqual({ likelyAt: null, reason: "not-reached" });
  expect(onError).toHaveBeenCalledOnce();
});

test("nothing is computed after clear", () => {
  const { startOf, forecaster } = backlog(45, 5);
  startOf("j44");
  forecaster.clear();
  expect(vi.getTimerCount()).toBe(0);
});
