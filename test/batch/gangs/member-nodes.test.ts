import { describe, expect, test } from "vitest";
import { applyRecorded } from "../../../src/core/apply-recorded.js";
import { explain, listAllocations } from "../../../src/index.js";
import * as timeline from "../support/timeline.js";

const { adds, asks, closes, declared, drain, ends, fails, play, refusing, runs, update } = timeline;
const two = { models: ["fast", "fast"] };
const replaces = [runs("p@n1"), asks("a"), 1, ends("p", "PLACEHOLDER_REPLACED")];
const relabel = (model) => update("n1", { attributes: { model } });
const conditions = (of) => ({
  conditionsOf: (...all) => ({ key: all[0].key, refuse() {}, ...of(...all) }),
});

describe("G-36 a member that its placeholder's node refuses", () => {
  const racks = ["r1", "r2", "r1"].map((rack, i) => update(`n${i + 1}`, { attributes: { rack } }));
  const inRack = declared(1, { topology: { required: "rack" } });
  test.each([
    ["stays in its flavor", ["fast", "slow", "fast"], {}, 8, "n3"],
    ["stays in its required domain", ["fast", "fast", "fast"], inRack, 8, "n3"],
    ["may go anywhere if it has no flavor", ["fast", "slow"], {}, { vcore: 1 }, "n2"],
  ])("%s", (_, models, job, size, nodeID) => {
    const steps = [job.gang ? racks : [], runs("p@n1", size), asks("a", size)];
    const { application } = play({ models, job, host: refusing("a", "n1") }, steps);
    expect(application.asks.get("a").claim).toMatchObject({ kind: "takeover", nodeID });
  });

  test("gets the recorded node in a replay without the host", () => {
    const options = { ...two, profile: "classic", host: refusing("a", "n1") };
    const { state } = play(options, replaces.slice(0, -1));
    const { effects } = play(options, replaces).response;
    const replayed = applyRecorded(state, { at: 1000, requests: replaces.at(-1), effects });
    expect(listAllocations(replayed.state)).toMatchObject([{ nodeID: "n2" }]);
  });
});

test.each([
  ["accepts its flavor", ["fast", "slow"], "slow", { gpu: 1 }, true],
  ["refuses its flavor", ["fast", "slow"], "fast", { gpu: 1 }, false],
  ["needs no flavor", ["fast", "slow"], "fast", { vcore: 1 }, true],
  ["is relabelled with it", ["slow"], "fast", { gpu: 1 }, true],
])("G-35 a placeholder meets a member that %s", (_, flavors, model, size, isReplaced) => {
  const placed = [asks("p", { gpu: 1, vcore: 1 }, "w", { flavors }), 1, relabel(model)];
  const ask = asks("a", size, "w", { flavors: ["slow"] });
  const [release] = play({ models: ["slow"] }, placed, ask).response.releasedAllocations;
  expect(release.terminationType).toBe(isReplaced ? "PLACEHOLDER_REPLACED" : "TIMEOUT");
});

describe("C-88 a predicate that refuses all new allocations", () => {
  const host = { predicate: (_ask, _node, allocate) => !allocate || "full" };
  const tags = { "yunikorn.apache.org/requiredNode": "n1" };

  test("lets a member replace its placeholder", () => {
    expect(play({ host }, replaces).layout).toBe("a@n1");
  });

  test("stops a required-node ask that fits", () => {
    expect(play({ host }, asks("a", 8, "w", { tags })).layout).toBe("");
  });
});

describe("a member is placed if the host", () => {
  const queue = { properties: { "preemption.withinqueue": "enabled" } };
  const only = (accepts) => ({ refuse: (site) => (accepts(site) ? undefined : "refused") });
  test.each([
    ["accepts only a replacement", (_a, _s, own) => only((site) => site === own?.site), replaces],
    ["gives each node the lowest score", () => ({ score: () => -Infinity }), asks("a")],
  ])("%s", (_, of, steps) => {
    expect(play({ host: conditions(of) }, steps).layout).toBe("a@n1");
  });

  test("accepts its node only without the victim", () => {
    const host = conditions(() => only(({ members }) => members.every(({ key }) => key !== "r")));
    const busy = [runs("r@n1"), runs("r2@n2", 8, "w", { priority: 1 })];
    const { application } = play(
      { ...two, host, queue },
      busy,
      asks("a", 8, "w", { priority: 5 }),
      60,
    );
    expect(application.asks.get("a").claim?.nodeID).toBe("n1");
  });
});

test("a refusal is counted only on nodes that take work", () => {
  const host = refusing("a", "n1", "n2");
  const { state } = play({ ...two, host }, drain("n2"), asks("a"));
  const { reasons } = explain(state, { applicationID: "job" }, host).obstacle;
  expect(reasons).toMatchObject([{ nodes: 1 }]);
});

test("a recovered allocation gets devices with the next member that has some", () => {
  const chosen = { a: { gpu: [0] }, d: { gpu: [1] } };
  const host = conditions(({ key }) => ({ assign: () => chosen[key] }));
  const devicesWith = (key) =>
    play({ host }, runs("a@n1", 2), asks(key, 2)).application.allocations.get("a").devices;
  expect(["c", "d"].map(devicesWith)).toEqual([undefined, { gpu: [0] }]);
});

test("the host does not choose devices for a held place", () => {
  const assigned = new Set();
  const host = conditions(({ key }) => ({ assign: () => assigned.add(key) && { gpu: [0] } }));
  play({ host }, runs("a@n1", 2), fails("a"), asks("r", 2));
  expect([...assigned]).toEqual(["r"]);
});

describe("K-11 before a window", () => {
  test("a predicate that refuses one ask does not stop an equal one", () => {
    const host = refusing("a", "n1", "n2");
    expect(play({ ...two, host }, closes("n2", 60), asks("a b")).layout).toBe("b@n1");
  });

  test("a member can replace its placeholder, but not once it has started", () => {
    const releasesAt = (at) =>
      play({}, runs("p@n1"), closes("n1", 60), at, asks("a")).response.releasedAllocations.length;
    expect([59, 60].map(releasesAt)).toEqual([1, 0]);
  });

  test.each([
    ["without a limit", {}, "c@n1"],
    ["with a limit", { runTimeLimitMs: 7_200_000 }, ""],
  ])("a short prediction counts only %s", (_, more, layout) => {
    const again = [{ kind: "removeApplication", applicationID: "job" }, adds("job", more)];
    const history = [10, 20, 30].flatMap((at) => [runs("a@n1"), at, ends("a"), at, ...again]);
    const options = { job: more, queue: { properties: { "application.sort.policy": "due" } } };
    expect(play(options, history, closes("n1", 3600, true), asks("r c")).layout).toBe(layout);
  });
});
