import { describe, expect, test } from "vitest";
import { podTags } from "../../../src/constraints/index.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { fewerInCI, slow } from "../../support/tiers.js";
import { Cluster, day, dice, hour, minute, nodesOf, onEach, range } from "../support/cluster.js";

const patience = 10 * minute;
const factorOf = (cluster, id) => cluster.reservationOf(id).safetyFactor ?? 1;

/** Run times in seconds, of which the longest is `longestMs`. */
const streams = {
  "tasks of minutes": { longestMs: 5 * minute, meanMs: 4 * minute, draw: (r) => r.int(180, 300) },
  "jobs of which half crash": {
    longestMs: 2 * hour,
    meanMs: hour,
    draw: (r) => (r.oneIn(2) ? 60 : 7200),
  },
};

/**
 * Three users keep 32 GPUs nearly full with jobs of 2. Once they have a history, `submit` adds "wide".
 * Returns its wait beyond the starvation threshold, as a multiple of the longest job.
 */
function waitBeside({ longestMs, meanMs, draw }, { cluster, submit, optionsOf }, seed) {
  const random = dice(seed);
  const everyMs = Math.round(meanMs / 15);
  for (let i = 0; cluster.now < patience + 7 * longestMs; i++) {
    if (cluster.now >= 2 * longestMs && !cluster.jobs.has("wide")) submit(cluster);
    if (cluster.jobs.get("wide")?.startedAt !== undefined) break;
    const options = { runs: draw(random) * 1000, user: `user${i % 3}` };
    cluster.tasks(`small${i}`, "a", 1, 2, { ...options, ...optionsOf?.(i, longestMs) });
    cluster.wait(everyMs);
  }
  return (cluster.waitOf("wide") - patience) / longestMs;
}

// The priority puts the wide job at the head of its queue, and does not let it preempt.
const first = { priority: 1, policy: { allowPreemptOther: false } };
const gangOf = (count, options?) => (cluster) =>
  cluster.gang("wide", "a", [[count, 8]], { ...first, ...options });
const port = (hostPort) => podTags({ hostPorts: [{ hostPort }] });

/** Adds a job of 2 GPUs that never ends to each of the first nodes. */
function withNotebooks(cluster, count) {
  cluster.tasks("notebooks", "a", count, 2, { user: "nina", ...onEach(count) });
  return cluster;
}

const holders = {
  "a gang of three nodes": () => ({ cluster: new Cluster(nodesOf(4, 8)), submit: gangOf(3) }),
  "a gang of placeholders": () => ({
    cluster: new Cluster(nodesOf(4, 8)),
    submit: gangOf(4, { placeholders: true }),
  }),
  "a pod of a whole node": () => ({
    cluster: new Cluster(nodesOf(4, 8)),
    submit: (cluster) => cluster.tasks("wide", "a", 1, 8, first),
  }),
  "a gang that needs its queue's maximum": () => ({
    cluster: new Cluster(nodesOf(8, 8), { a: { max: { gpu: 32 } } }),
    submit: gangOf(4),
  }),
  "a gang that needs its user's limit": () => ({
    cluster: new Cluster(nodesOf(8, 8), {
      a: { limits: [{ users: ["*"], maxResources: { gpu: 32 } }] },
    }),
    submit: gangOf(4, { user: "user0" }),
    optionsOf: () => ({ user: "user0" }),
  }),
  "a gang beside jobs of which some have limits": () => ({
    cluster: new Cluster(nodesOf(4, 8)),
    submit: gangOf(4),
    optionsOf: (i, limit) => (i % 3 === 0 ? { limit } : {}),
  }),
  "a gang that fits beside a notebook on each node": () => ({
    cluster: withNotebooks(new Cluster(nodesOf(4, 10)), 4),
    submit: gangOf(4),
  }),
  "a gang that can avoid the node of a notebook": () => ({
    cluster: withNotebooks(new Cluster(nodesOf(5, 8)), 1),
    submit: gangOf(4),
  }),
  "a gang that fits its queue's maximum beside a notebook": () => ({
    cluster: withNotebooks(new Cluster(nodesOf(8, 8), { a: { max: { gpu: 34 } } }), 1),
    submit: gangOf(4),
  }),
  "a gang that lacks only a host port": () => ({
    cluster: new Cluster(nodesOf(16, 8), { a: {} }, { constraints: true }),
    submit: (cluster) => cluster.gang("wide", "a", [[12, 1, port(80)]], first),
    optionsOf: () => ({ tags: port(80) }),
  }),
};

describe.each(Object.keys(streams))("promise 8 beside %s without limits", (stream) => {
  test.each(fewerInCI(Object.keys(holders)))(
    "%s starts within four times the longest job",
    slow,
    (holder) => {
      for (const seed of range(4))
        expect(waitBeside(streams[stream], holders[holder](), seed)).toBeLessThanOrEqual(4);
    },
  );
});

/** Two nodes. "long" runs on the first, and the user "ada" is known for jobs of five minutes. */
function behindLongJob(runs) {
  const cluster = new Cluster(nodesOf(2, 8));
  cluster.tasks("long", "a", 1, 8, { runs, user: "cy" });
  for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, 4, { runs: 5 * minute });
  cluster.gang("wide", "a", [[2, 8]]);
  cluster.wait(30 * minute);
  return cluster;
}

/** How many jobs of five minutes have to wait, of one every ten minutes. */
function countHeldBack(cluster, durationMs) {
  return range(durationMs / (10 * minute)).filter((i) => {
    cluster.tasks(`short${i}`, "a", 1, 4, { runs: 5 * minute, user: "ada" });
    const isHeldBack = cluster.running(`short${i}`) === 0;
    cluster.wait(10 * minute);
    return isHeldBack;
  }).length;
}

test("B-31 time alone raises no safety factor", () => {
  const cluster = behindLongJob(20 * hour);
  expect(countHeldBack(cluster, 19 * hour)).toBe(0);
  expect(factorOf(cluster, "wide")).toBe(1);
  cluster.wait(hour);
  expect(cluster.waitOf("wide")).toBe(20 * hour);
});

test("B-31 the factor grows as soon as a holder waits only for backfilled work", () => {
  const cluster = behindLongJob(hour);
  cluster.tasks("outlasts", "a", 1, 8, { runs: 2 * hour });
  cluster.wait(29 * minute);
  expect(factorOf(cluster, "wide")).toBe(1);
  cluster.wait(minute);
  expect(factorOf(cluster, "wide")).toBeGreaterThan(1);
  cluster.wait(hour);
  cluster.tasks("outlasts-too", "a", 1, 8, { runs: 2 * hour });
  cluster.wait(30 * minute);
  expect(factorOf(cluster, "wide")).toBe(128);
  expect(countHeldBack(cluster, 90 * minute)).toBe(9);
  expect(cluster.waitOf("wide")).toBe(4 * hour);
});

test("B-31 one wrong prediction does not end backfill", () => {
  const cluster = behindLongJob(hour);
  for (const id of ["third", "fourth"])
    cluster.tasks(id, "a", 1, 4, { runs: 5 * minute, user: "bob", limit: 5 * minute });
  cluster.wait(10 * minute);
  cluster.tasks("outlasts", "a", 1, 8, { runs: 10 * hour, user: "bob" });
  cluster.wait(20 * minute);
  expect(countHeldBack(cluster, 9 * hour)).toBeLessThan(5);
});

test("B-31 a holder keeps its plan if the newer work is predicted to end after it", () => {
  const cluster = new Cluster(nodesOf(3, 8));
  const histories = { ada: 5 * minute, cy: 3 * hour, lou: 10 * hour };
  for (const [user, runs] of Object.entries(histories))
    for (const i of range(2)) cluster.tasks(`${user}${i}`, "a", 1, 4, { runs, user });
  cluster.wait(11 * hour);
  cluster.tasks("early", "a", 1, 4, { runs: hour, user: "cy" });
  cluster.tasks("on-time", "a", 1, 8, { runs: 3 * hour, user: "cy" });
  cluster.gang("wide", "a", [[2, 8]]);
  cluster.wait(30 * minute);
  // The holder can spare this node, until "early" ends two hours before its prediction.
  cluster.tasks("spared", "a", 1, 8, { runs: 10 * hour, user: "lou" });
  cluster.wait(28 * minute);
  cluster.tasks("short", "a", 1, 4, { runs: 5 * minute, user: "ada" });
  cluster.wait(3 * minute);
  expect(cluster.running("spared") + cluster.running("short")).toBe(2);
  expect(factorOf(cluster, "wide")).toBe(1);
  cluster.wait(2 * hour);
  expect(cluster.waitOf("wide")).toBe(3 * hour);
});

test("B-31 work that overtakes a holder does not end backfill", () => {
  const cluster = behindLongJob(hour);
  const urgent = (id, limit) =>
    cluster.tasks(id, "a", 1, 8, { limit, runs: limit, user: "uma", ...first });
  urgent("urgent", hour);
  cluster.wait(40 * minute);
  urgent("urgent-too", 10 * hour);
  cluster.wait(3 * hour);
  expect(countHeldBack(cluster, 5 * hour)).toBe(0);
});

test("B-31 a larger safety factor does not give up a start that rests on limits", () => {
  const cluster = new Cluster(nodesOf(4, 8));
  const limited = (id, node, limit) =>
    cluster.tasks(id, "a", 1, 8, { limit, runs: limit, user: "cy", on: [node] });
  limited("until-1h", 1, hour);
  limited("until-2h", 2, 2 * hour);
  limited("until-9h", 3, 9 * hour);
  for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, 4, { runs: 5 * minute });
  cluster.gang("wide", "a", [[2, 8]]);
  cluster.wait(30 * minute);
  cluster.tasks("outlasts", "a", 1, 8, { runs: 20 * hour });
  cluster.wait(40 * minute);
  cluster.tasks("long", "a", 1, 8, { limit: 8 * hour, runs: 8 * hour, user: "cy" });
  cluster.wait(day);
  expect([cluster.waitOf("outlasts"), cluster.waitOf("wide")]).toEqual([0, 2 * hour]);
});

test("B-31 a holder that loses a node waits for the earlier work again", () => {
  const cluster = new Cluster(nodesOf(3, 8));
  cluster.tasks("long", "a", 1, 8, { runs: 20 * hour, user: "cy", on: [1] });
  cluster.tasks("brief", "a", 1, 8, { runs: hour, user: "cy", on: [2] });
  for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, 4, { runs: 5 * minute });
  cluster.gang("wide", "a", [[2, 8]]);
  cluster.wait(30 * minute);
  cluster.tasks("outlasts", "a", 1, 8, { runs: 2 * day });
  cluster.wait(hour);
  cluster.tasks("outlasts-too", "a", 1, 8, { runs: 2 * day });
  cluster.wait(patience);
  cluster.send([]);
  expect(cluster.reservationOf("wide").nodes.toSorted()).toEqual(["n2", "n3"]);
  cluster.loseNode(3);
  cluster.wait(patience);
  expect(cluster.reservationOf("wide").nodes.toSorted()).toEqual(["n1", "n2"]);
});

test("B-31 work that started between two reservations raises no safety factor", () => {
  const cluster = behindLongJob(hour);
  // On one node the gang can never fit, so its reservation ends.
  cluster.loseNode(2);
  cluster.wait(40 * minute);
  expect(cluster.reservationOf("wide")).toBeUndefined();
  cluster.tasks("unhindered", "a", 1, 8, { runs: 5 * hour });
  cluster.wait(minute);
  cluster.addNodes(nodesOf(1, 8));
  cluster.wait(patience);
  expect(countHeldBack(cluster, 4 * hour)).toBe(0);
  expect(factorOf(cluster, "wide")).toBe(1);
  cluster.wait(hour);
  expect(cluster.waitOf("wide")).toBe(6 * hour + 10 * minute);
});

test("B-31 a holder that a higher priority displaces for a while continues its step", () => {
  const cluster = behindLongJob(hour);
  cluster.tasks("outlasts", "a", 1, 8, { runs: 4 * hour });
  cluster.wait(10 * minute);
  cluster.tasks("urgent", "a", 1, 8, { runs: 2 * minute, user: "uma", ...first });
  cluster.wait(15 * minute);
  expect(cluster.reservationOf("wide")).toBeUndefined();
  cluster.wait(15 * minute);
  expect(factorOf(cluster, "wide")).toBeGreaterThan(1);
});

test("B-31 a holder that waits for the end of a window keeps trusting predictions", () => {
  const cluster = new Cluster(nodesOf(2, 8));
  for (const id of ["first", "second"]) cluster.tasks(id, "a", 1, 4, { runs: 5 * minute });
  cluster.wait(5 * minute);
  const windows = [{ startAt: 10 * hour, endAt: 11 * hour, evict: true }];
  cluster.send(["n1", "n2"].map((nodeID) => ({ kind: "node", action: "UPDATE", nodeID, windows })));
  cluster.tasks("third", "a", 1, 4, { runs: 15 * minute });
  cluster.gang("wide", "a", [[2, 8]], { limit: day, user: "bob" });
  cluster.wait(20 * minute);
  expect(countHeldBack(cluster, 8 * hour)).toBe(0);
  expect(factorOf(cluster, "wide")).toBe(1);
  cluster.wait(3 * hour);
  expect(cluster.waitOf("wide")).toBe(11 * hour - 5 * minute);
});

test.each([
  [11, 1],
  [13, 4],
  [25, 128],
])("a holder that 0.14 stored after %i hours of guesses has the factor %i", (hours, factor) => {
  const cluster = new Cluster(nodesOf(2, 8));
  cluster.tasks("long", "a", 1, 8, { limit: 3 * day });
  cluster.tasks("unknown", "a", 1, 8, { runs: hour });
  cluster.gang("wide", "a", [[2, 8]]);
  cluster.wait(hours * hour);
  // A snapshot has the time of the last call.
  cluster.send([]);
  const stored = [...snapshot(cluster.state)].join("\n");
  expect(stored).toContain('"safetyFactor":1,');
  cluster.state = restore([stored.replace('"safetyFactor":1,', "")]).state;
  cluster.addNodes(nodesOf(1, 1));
  expect(factorOf(cluster, "wide")).toBe(factor);
  cluster.wait(day);
  cluster.addNodes(nodesOf(1, 1));
  expect(factorOf(cluster, "wide")).toBe(factor);
});
