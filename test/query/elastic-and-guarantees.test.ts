import { describe, expect, test } from "vitest";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import {
  explain,
  forecastStarts,
  obstacles,
  renderExplanation,
  renderForecast,
  renderObstacle,
} from "../../src/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { batch, gang, hour, rack, submit } from "./gang-cluster.js";

describe("an elastic job whose minimum runs", () => {
  const rl = { applicationID: "rl" };
  const started = submit(batch(), [
    rack("r", 8),
    gang("rigid", [4], { runTimeLimitMs: 2 * hour }),
    gang("rl", [1, 1, 1, 2, 2, 4], { minMember: 2, runTimeLimitMs: hour }),
  ]);
  const state = submit(started, [], hour / 2);

  test("says that it runs, and how many surplus members wait", () => {
    const explanation = explain(state, rl);
    expect(explanation.obstacle.surplus).toEqual({ running: 3, pending: 3 });
    expect(renderExplanation(explanation)).toContain(
      "its job runs with 3 of 6 members, and only 3 surplus members wait",
    );
  });

  test("never waits for itself", () => {
    const reasons = obstacles(state).map(({ obstacle }) => renderObstacle(obstacle));
    expect(reasons.filter((reason) => reason.includes("it holds a reservation"))).not.toEqual([]);
    expect(reasons.filter((reason) => reason.includes('"rl"'))).toEqual([]);
  });

  test("has a forecast for its surplus members, not for its start", () => {
    expect(renderForecast(forecastStarts(state)(rl), state.now)).toMatch(
      /^Its surplus members are likely to start in /,
    );
  });

  test("differs from one that waits for its minimum", () => {
    const waiting = submit(state, [gang("next", [4, 4, 4], { minMember: 2 })]);
    const next = { applicationID: "next" };
    expect(explain(waiting, next).obstacle).not.toHaveProperty("surplus");
    expect(forecastStarts(waiting)(next)).not.toHaveProperty("isSurplus");
  });
});

describe("a job that would exceed a guarantee", () => {
  const guarantee = "resources: { guaranteed: { gpu: 8, vcore: 32, memory: 64Gi } }";
  const leaf = `{ name: team, ${guarantee} }`;

  /** Another queue borrows all GPUs, and the team runs 30 cores. */
  function explainTrain(team, each, { queue = "root.team", gpusInUse = 0, flavors = "" } = {}) {
    const queues = `partitions: [{ name: default, ${flavors} queues: [{ name: root, submitacl: "*", queues: [${team}, { name: other }] }] }]`;
    const scheduler = createScheduler({ queues, clock: new ManualClock() });
    const capacity = { gpu: 8, vcore: 128, memory: "512Gi" };
    const attributes = (model) => ({ attributes: { model } });
    scheduler.submit([
      { ...machineRequest({ name: "n1", capacity }), ...attributes("slow") },
      { ...machineRequest({ name: "n2", capacity }), ...attributes("fast") },
      ...jobRequests({ id: "cpu", queue, each: { vcore: 30, gpu: gpusInUse } }),
    ]);
    const members = 16 - gpusInUse;
    scheduler.submit(
      jobRequests({ id: "borrower", queue: "root.other", members, gang: false, each: { gpu: 1 } }),
    );
    scheduler.submit(jobRequests({ id: "train", queue, each }));
    return explain(scheduler.state, { applicationID: "train" });
  }

  test("names the resource and the queue", () => {
    expect(renderExplanation(explainTrain(leaf, { gpu: 4, vcore: 8 }))).toContain(
      "It cannot reclaim, because queue root.team would then exceed its guarantee of vcore.",
    );
  });

  test("names all resources that it would exceed", () => {
    const { exceededGuarantee } = explainTrain(leaf, { gpu: 4, vcore: 8, memory: "100Gi" });
    expect(exceededGuarantee.resources).toEqual(["memory", "vcore"]);
  });

  test("names the parent that has the guarantee", () => {
    const parent = `{ name: team, ${guarantee}, queues: [{ name: a }] }`;
    const { exceededGuarantee } = explainTrain(
      parent,
      { gpu: 4, vcore: 8 },
      { queue: "root.team.a" },
    );
    expect(exceededGuarantee).toEqual({ queuePath: "root.team", resources: ["vcore"] });
  });

  test("is judged in the flavor that its queue is guaranteed", () => {
    const flavors =
      "flavorresources: [gpu], flavors: [{ name: slow, nodelabels: { model: slow } }, { name: fast, nodelabels: { model: fast } }],";
    const team =
      "{ name: team, resources: { guaranteed: { gpu@slow: 0, gpu@fast: 8, vcore: 32 } } }";
    const { exceededGuarantee } = explainTrain(team, { gpu: 4, vcore: 8 }, { flavors });
    expect(exceededGuarantee.resources).toEqual(["vcore"]);
  });

  test.each([
    ["within the guarantee", leaf, { gpu: 4, vcore: 2 }, 0],
    ["without a guarantee", "{ name: team }", { gpu: 4, vcore: 8 }, 0],
    ["whose guarantee is used up", leaf, { gpu: 4 }, 8],
  ])("is not said of a job %s", (_, team, each, gpusInUse) => {
    expect(explainTrain(team, each, { gpusInUse })).not.toHaveProperty("exceededGuarantee");
  });
});
