// Questions to a running scheduler with a long backlog. Work is counted as changes of the index's
// sorted lists. The clock advances by work and by timers alone, so any machine gives the same result.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { OrderedList } from "../../src/core/base/ordered-list.js";
import { Forecaster } from "../../src/host/forecaster.js";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import { advance, createState, explain } from "../../src/index.js";
import { aConfig } from "../../src/testing/index.js";
import { explainJobs, listWaitingJobs } from "../../src/watch/status/waiting-jobs.js";
import { each, machinesOf, open } from "../pool/machines.js";
import { slow } from "../support/tiers.js";

const hour = 3_600_000;
const notReached = { likelyAt: null, reason: "not-reached" };
const { insert, remove } = OrderedList.prototype;
let work = 0;

beforeEach(() => {
  work = 0;
  for (const [name, change] of Object.entries({ insert, remove })) {
    OrderedList.prototype[name] = function (item) {
      work += 1;
      return change.call(this, item);
    };
  }
});

afterEach(() => {
  Object.assign(OrderedList.prototype, { insert, remove });
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

function workOf(act: () => unknown): number {
  const before = work;
  act();
  return work - before;
}

const range = (length: number) => Array.from({ length }, (_, i) => i);

/** Jobs of one GPU and one hour on one node. Unless `vary` says otherwise, one of 30 queues has all. */
function cluster(
  jobs: number,
  { gpu = 8, profile = "batch", workPerMs = 5, vary = (_: number) => ({}) } = {},
) {
  vi.useFakeTimers({ now: 0, toFake: ["setTimeout", "clearTimeout", "Date"] });
  vi.stubGlobal("performance", { now: () => Date.now() + work / workPerMs });
  const common = { queue: "root.q0", each: { gpu: 1 }, runTimeLimit: "1h", gang: false };
  const idOf = (i: number) => `j${String(i).padStart(5, "0")}`;
  const requests = [
    machineRequest({ name: "n", capacity: { gpu } }),
    ...range(jobs).flatMap((i) => jobRequests({ id: idOf(i), ...common, ...vary(i) })),
  ];
  const config = aConfig(...range(30).map((i) => `root.q${i}`));
  const { state } = advance(createState({ config, profile }), { requests, maxSteps: 10_000 }, 0);
  const callbacks = vi.fn(() => ({}));
  const onError = (error: unknown) => expect.unreachable(String(error));
  const forecaster = new Forecaster({ state: () => state, now: () => 0, callbacks, onError });
  const startOf = (i: number) => forecaster.startOf({ applicationID: idOf(i) });
  return {
    ...{ state, startOf, callbacks },
    workOfRestart: () => workOf(() => advance({ ...state }, {}, 0)),
    /** Computes a whole forecast, and returns the work of its longest slice. */
    forecast(): number {
      const slices = [workOf(() => startOf(jobs - 1))];
      while (vi.getTimerCount() > 0) slices.push(workOf(() => vi.advanceTimersToNextTimer()));
      return Math.max(...slices);
    },
  };
}

test.each([
  ["one long queue", 3000, {}],
  ["many short queues", 2400, { vary: (i: number) => ({ queue: `root.q${i % 30}` }) }],
])("no slice of a forecast costs as much as a restart: %s", slow, (_, jobs, options) => {
  const { forecast, workOfRestart } = cluster(jobs, options);
  expect(forecast() / workOfRestart()).toBeLessThan(0.4);
});

test.each([
  // Taking the due ends from their list counts 3,000, and releasing all would add 6,000.
  ["jobs that all end at once", 4500, { gpu: 3000 }],
  ["jobs of unknown length", 1500, { gpu: 3000, vary: () => ({ runTimeLimit: undefined }) }],
])("no slice of a forecast releases 3,000 running jobs: %s", slow, (_, limit, options) => {
  expect(cluster(3010, options).forecast()).toBeLessThan(limit);
});

test("the first jobs get a start although indexing all would spend the budget", slow, () => {
  const { workOfRestart } = cluster(4000);
  const { forecast, startOf } = cluster(6000, { workPerMs: workOfRestart() / 10_000 });
  forecast();
  expect(range(20).map((i) => startOf(8 + i)?.likelyAt)).toEqual(
    range(20).map((i) => (1 + (i >> 3)) * hour),
  );
});

test("twice the backlog adds no work, also in a profile without backfill", slow, () => {
  const [short, long] = [2100, 4200].map((jobs) => {
    const { forecast, startOf } = cluster(jobs, { profile: "modern", gpu: 100, workPerMs: 1000 });
    const total = workOf(forecast);
    expect(startOf(2099)?.likelyAt / hour).toBeCloseTo(20);
    return total;
  });
  expect(long).toBeLessThan(1.1 * short);
});

test("a queue beside idle ones is forecast far beyond its first 100 jobs", slow, () => {
  const { forecast, startOf } = cluster(308);
  forecast();
  expect(startOf(307)?.likelyAt).toBe(38 * hour);
});

test(
  "the last jobs in a queue's order are omitted, and asking about them starts no forecast",
  slow,
  () => {
    const vary = (i: number) => ({ priority: i < 100 ? 0 : 1 });
    const { forecast, startOf, callbacks } = cluster(2600, { gpu: 500, workPerMs: 1000, vary });
    forecast();
    vi.advanceTimersByTime(hour);
    expect(startOf(2599)?.likelyAt).toBe(4 * hour);
    expect(range(100).slice(10).map(startOf)).toEqual(Array(90).fill(notReached));
    expect(callbacks).toHaveBeenCalledOnce();
  },
);

test("the status page copies no large state to verify a remedy, but explain does", slow, () => {
  const { state, workOfRestart } = cluster(1100);
  const jobs = listWaitingJobs(state, "default").slice(0, 3);
  const page = () => explainJobs(state, "default", jobs, { callbacks: {}, now: state.now });
  expect(workOf(page) / workOfRestart()).toBeLessThan(0.4);
  expect(page()[2].explanation).toContain("2 applications ahead of it may take the capacity first");
  expect(explain(state, jobs[2])?.remedies[0].isEnough).toBe(true);
});

test("the pool copies no large state to verify a remedy", slow, async () => {
  const { pool } = await open({ machines: machinesOf(1) });
  const jobs = await Promise.all(range(1100).map(() => pool.submit({ each })));
  expect(jobs[2].explain()).toContain("1 application ahead of it may take the capacity first");
  await pool.close();
});
