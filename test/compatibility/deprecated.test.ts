import { expect, test, vi } from "vitest";
import { Scheduler } from "../../src/host/index.js";
import { notEnforced } from "../../src/index.js";
import { percentile, renderSpan, utilisationOf, waitingOf } from "../../src/report/index.js";
import {
  defaultSettings,
  EventQueue,
  phillyCluster,
  Random,
  readPhilly,
  simulate,
} from "../../src/sim/index.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";

const config = aConfig("root.a");
const requests = [
  aNode("n1", "m=2"),
  aNode("n2", "m=2"),
  anApplication("app"),
  anAsk("app", "k", "m=1"),
];

test("submit(requests, now) and tick(now) return responses and set no timer", () => {
  const setTimer = vi.spyOn(globalThis, "setTimeout");
  const scheduler = new Scheduler({ config }, { predicate: (_, { id }) => id === "n2" || "no" });
  const responses = scheduler.submit(requests, 1000);
  const timers = setTimer.mock.calls.length;
  setTimer.mockRestore();
  expect(responses).toMatchObject([{ newAllocations: [{ nodeID: "n2" }] }]);
  expect([timers, scheduler.wakeAt]).toEqual([0, 301_000]);
  expect(scheduler.tick(301_000)).toMatchObject([{ updatedApplications: [{ state: "Running" }] }]);
  expect(() => scheduler.tick(5)).toThrow("now");
});

test("a listener that submits with a time gets its responses, and effects stay in order", () => {
  const scheduler = new Scheduler({ config });
  const seen: string[] = [];
  scheduler.on("acceptedApplication", () => {
    const [response] = scheduler.submit([anAsk("app", "inner", "m=1")], 7);
    seen.push(`returned ${response?.newAllocations[0]?.allocationKey}`);
  });
  scheduler.on("newAllocation", ({ allocationKey }) => seen.push(allocationKey));
  expect(scheduler.submit(requests, 7)).toHaveLength(1);
  expect(seen).toEqual(["returned inner", "k", "inner"]);
});

test("readPhilly takes a cluster size, and simulate the settings of the first release", () => {
  const log = "submit_s,duration_s,gpus,virtual_cluster\n0,3600,1,a\n";
  const read = readPhilly(log, { ...phillyCluster, servers: 2, gpusPerServer: 1 });
  if (!read.ok) throw new Error(read.message);
  const old = { ...defaultSettings, memberFailures: undefined, lostConfirmations: undefined };
  expect(utilisationOf(simulate(read.workload, JSON.parse(JSON.stringify(old)))).busy).toBe(0.5);
});

test("the other exports of the first release give their results", () => {
  expect(notEnforced(config)).toEqual([]);
  expect(waitingOf([])).toEqual({ mean: 0, p50: 0, p95: 0, max: 0 });
  expect([percentile([1, 2, 3, 4], 50), renderSpan(90_061_000)]).toEqual([2, "1 d 01:01:01"]);
  const queue = new EventQueue<number>();
  queue.push(5, new Random(1).within({ min: 3, max: 3 }));
  expect([queue.nextAt, queue.pop(), queue.size]).toEqual([5, 3, 0]);
});
