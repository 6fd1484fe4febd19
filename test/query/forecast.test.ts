import { describe, expect, test } from "vitest";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import {
  advance,
  createState,
  estimateStart,
  forecastStarts,
  hash,
  whatIf,
} from "../../src/index.js";
import { renderForecast } from "../../src/query/forecast/render-forecast.js";
import { Forecast } from "../../src/query/forecast.js";
import { slow } from "../support/tiers.js";

const [minute, hour] = [60_000, 3_600_000];
const root = { name: "root", submitAcl: "*", queues: [{ name: "default" }] };
const each = { gpu: 8 };

/** A cluster of 8-GPU nodes on which time passes. */
class Cluster {
  state;
  private finished = 0;

  constructor(nodes = 1, profile = "batch") {
    this.state = createState({ config: { partitions: [{ name: "default", root }] }, profile });
    for (let i = 0; i < nodes; i++) this.send([machineRequest({ name: `n${i}`, capacity: each })]);
  }

  send(requests, afterMs = 0): this {
    this.state = advance(this.state, { requests }, this.state.now + afterMs).state;
    return this;
  }

  submit(id, options = {}): this {
    return this.send(jobRequests({ id, each, user: "ada", ...options }));
  }

  /** Runs jobs of these durations to their end. */
  finish(runTimes, options = {}): this {
    for (const runMs of runTimes) {
      const applicationID = `past-${this.finished++}`;
      this.submit(applicationID, options);
      this.send([{ kind: "removeApplication", applicationID }], runMs);
    }
    return this;
  }

  /** The likely wait of each job in minutes, or why there is none. */
  waits(ids, options = {}) {
    const forecast = new Forecast(this.state, {}, options);
    forecast.run();
    return ids.map((applicationID) => {
      const start = forecast.starts.of({ applicationID });
      return start?.likelyAt == null ? start?.reason : (start.likelyAt - this.state.now) / minute;
    });
  }
}

const hours = (...counts) => counts.map((count) => count * hour);

describe("the run time of the job ahead", () => {
  const day = { runTimeLimit: "24h" };

  test.each([
    ["is its user's median", hours(1, 1, 9), {}, {}, 10, 50],
    ["ignores a generous limit", hours(1, 1, 1), day, day, 10, 50],
    ["counts only longer runs once it is old", hours(1, 1, 1, 1, 5, 5, 5), {}, {}, 120, 180],
    ["is twice its age beyond all runs", hours(1, 1, 1), {}, {}, 120, 120],
    ["is that of other users for a new one", hours(1, 1, 1), { user: "bob" }, {}, 10, 50],
    ["is its limit without any history", [], {}, { runTimeLimit: "2h" }, 10, 110],
    ["is as long again past its limit", [], {}, { runTimeLimit: "1h" }, 90, 30],
    ["is unknown without a limit or any history", [], {}, {}, 10, "unknown-run-times"],
  ])("%s", (_, history, past, ahead, age, wait) => {
    const cluster = new Cluster().finish(history, past).submit("ahead", ahead);
    expect(
      cluster
        .send([], age * minute)
        .submit("mine")
        .waits(["mine"]),
    ).toEqual([wait]);
  });

  test("is not that of other users if its own has a history", () => {
    const cluster = new Cluster().finish(hours(9, 9, 9, 9), { user: "bob" }).finish(hours(1, 1, 1));
    expect(cluster.submit("ahead").submit("mine").waits(["mine"])).toEqual([60]);
  });
});

test("one forecast has all waiting jobs, and a gang starts whole", () => {
  const cluster = new Cluster(2)
    .finish(hours(1, 1, 1))
    .submit("a")
    .send([], 20 * minute);
  cluster
    .submit("b")
    .submit("gang", { members: 2 })
    .send([], 15 * minute);
  cluster.submit("last", { members: 2 }).submit("huge", { each: { gpu: 9 } });
  expect(cluster.waits(["a", "gang", "last", "huge"])).toEqual([undefined, 45, 105, "never"]);
});

test("independent members start with their last, or on request with their first", () => {
  const cluster = new Cluster().finish(hours(1, 1, 1)).submit("a");
  cluster.submit("array", { members: 3, gang: false });
  expect(cluster.waits(["array"])).toEqual([180]);
  expect(cluster.waits(["array"], { isFirstEnough: true })).toEqual([60]);
});

test("a job that fits no node never starts, even behind work of unknown length", () => {
  const cluster = new Cluster().submit("a").submit("huge", { each: { gpu: 9 } });
  expect(cluster.waits(["huge"])).toEqual(["never"]);
});

test("a full cluster does not hide that a gang would not fit the empty one", () => {
  const cluster = new Cluster(2).submit("a", { members: 2 }).submit("fits", { members: 2 });
  cluster.submit("unpackable", { members: 3, each: { gpu: 5 } });
  expect(cluster.waits(["fits", "unpackable"])).toEqual(["unknown-run-times", "never"]);
});

test.each(["classic", "modern"])("%s keeps no history, and is forecast by limits", (profile) => {
  const cluster = new Cluster(1, profile).finish(hours(1, 1, 1), { gang: false });
  cluster.submit("a", { gang: false, runTimeLimit: "3h" });
  cluster.submit("b", { gang: false }).submit("c", { gang: false });
  expect(cluster.waits(["b", "c"])).toEqual([180, "unknown-run-times"]);
});

test("the steps of a long backlog do not delay its first starts", slow, () => {
  const cluster = new Cluster().finish(hours(9, 9, 9)).submit("a");
  const ids = Array.from({ length: 60 }, (_, i) => `j${i}`);
  for (const id of ids) cluster.submit(id);
  const waits = cluster.send([], 9 * hour - 8 * minute).waits(ids);
  expect(waits[0]).toBeLessThan(9.1);
  expect(waits[59] / (59 * 540)).toBeCloseTo(1, 1);
});

test("a forecast in pieces gives the same starts, and leaves the state as it was", () => {
  const cluster = new Cluster(4).finish(hours(1, 2, 3));
  const ids = Array.from({ length: 20 }, (_, i) => `j${i}`);
  for (const [i, id] of ids.entries()) cluster.submit(id, { each: { gpu: 1 + (i % 8) } });
  const before = hash(cluster.state);
  const budget = { maxSteps: 1, maxAttempts: 1 };
  expect(cluster.waits(ids, { budget })).toEqual(cluster.waits(ids));
  const paused = new Forecast(cluster.state, {});
  expect(paused.run(() => true)).toBe(false);
  expect(paused.starts.of({ applicationID: "j15" })).toMatchObject({ reason: "not-reached" });
  expect(hash(cluster.state)).toEqual(before);
});

test.each([
  [{ runTimeLimit: "24h" }, "Likely to start in 1h (17m to 3h 10m)."],
  [{}, "Likely to start in 1h (6m to 6h 30m)."],
])("the range behind %j is %s", (options, text) => {
  const { state } = new Cluster()
    .finish(hours(1, 1, 1), options)
    .submit("a", options)
    .submit("b", options);
  const forecast = new Forecast(state, {});
  forecast.run();
  expect(renderForecast(forecast.starts.of({ applicationID: "b" }), state.now)).toBe(text);
});

test("whatIf uses the learned run times, and estimateStart does not", () => {
  const day = { runTimeLimit: "24h" };
  const { state } = new Cluster(2)
    .finish(hours(1, 1, 1), day)
    .submit("a", { members: 2, ...day })
    .submit("b", day)
    .submit("c", day);
  const { delayed } = whatIf(state, {
    requests: [{ kind: "node", nodeID: "n1", action: "DRAIN_NODE" }],
  });
  expect(delayed).toMatchObject([{ applicationID: "c", otherwiseAt: 4 * hour, at: 5 * hour }]);
  expect(estimateStart(state, { applicationID: "c" })?.likely).toBe(27 * hour);
});

describe("forecastStarts", () => {
  const { state } = new Cluster()
    .submit("first", { runTimeLimit: "10h" })
    .submit("second", { runTimeLimit: "1h" })
    .submit("third", { runTimeLimit: "1h" });
  const [first, second, third] = ["first", "second", "third"].map((applicationID) => ({
    applicationID,
  }));

  test("answers for all waiting jobs, with a range that narrows as time passes", () => {
    const [early, late] = [0, 7 * hour].map((now) => forecastStarts(state, { now }));
    expect(late(first)).toBeUndefined();
    expect(late(second).likelyAt / hour).toBeCloseTo(10, 0);
    expect(late(third).likelyAt / hour).toBeCloseTo(11, 0);
    expect(early(second).range[0]).toBeLessThan(7 * hour);
    expect(late(second).range[0]).toBeGreaterThan(7 * hour);
  });

  test("covers only the jobs in question, and only until it is stopped", () => {
    expect(forecastStarts(state, { questions: [second] })(third)).toBeUndefined();
    expect(forecastStarts(state, { shouldStop: () => true })(third).reason).toBe("not-reached");
  });
});
