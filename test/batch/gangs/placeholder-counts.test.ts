import { describe, expect, test } from "vitest";
import * as timeline from "../support/timeline.js";

const { asks, declared, ends, play, refusing, runs } = timeline;
const announced = { placeholderAsk: { gpu: 3 } };
const soft = { ...announced, gangSchedulingStyle: "Soft" };
const hard = { ...announced, gangSchedulingStyle: "Hard" };
const small = (keys, group?, more?) => runs(keys.replaceAll(/\w+/g, "$&@n1"), 1, group, more);
const withdraws = (keys) => ends(keys, undefined, { kind: "releaseAsk" });
const gated = { profile: "modern", choices: { startGate: "fit" } };
const loseNode = { kind: "node", action: "DECOMMISSION", nodeID: "n1" };

describe("B-05, G-87 the minimum of an undeclared gang", () => {
  const lost = [small("p1 p2"), ends("p1 p2")];
  const timedOut = [901, ends("p3", "TIMEOUT")];
  const refused = [small("a b p3"), asks("c", 1), timedOut];
  const late = [900, small("a b", "w", { placedAt: 0 }), small("p3")];
  test.each([
    ["leaves out reported members beyond placeholderAsk", hard, [small("a b c d")], [3]],
    ["is not used up by a driver outside the groups", hard, [small("d", ""), small("a b c")], [3]],
    ["stays 0 after its timeout", soft, [small("d", ""), small("p3"), timedOut, small("a")], []],
    ["counts each task group", hard, [asks("p1 p2", 1), asks("p3", 1, "x")], [2, 1]],
    ["starts anew with a reported placeholder", hard, [lost, small("p3")], [1]],
    ["starts anew with new placeholders", hard, [lost, asks("p3", 3)], [1]],
    ["stays for members whose placeholders are lost", hard, [lost, asks("a b", 1)], [2]],
    ["keeps a Hard member that cannot take its placeholder", hard, refused, [3]],
    ["drops a Soft member that cannot take its placeholder", soft, refused, [2]],
    ["keeps a late member that is larger", soft, [late, asks("c", 2)], [3]],
    ["keeps a late member that replaces its placeholder", soft, [late, asks("d", 1)], [3]],
  ])("%s", (_, job, steps, minimums) => {
    const { gang } = play({ job, host: refusing("c", "n1") }, steps).application;
    expect(gang.minimums.map(({ minMember }) => minMember)).toEqual(minimums);
  });
});

test("placeholders do not raise a declared minimum", () => {
  const { gang } = play({ job: declared(2) }, asks("p1 p2 p3", 1)).application;
  expect(gang?.minimums[0].minMember ?? 2).toBe(2);
});

test.each([
  ["Accepted below its declared minimum", declared(3), [small("p1 p2")], "Accepted"],
  ["Resuming after its timeout", soft, [small("p1 p2"), 901, small("p3")], "Resuming"],
])("G-25 a gang stays %s", (_, job, steps, state) => {
  expect(play({ job }, steps).application.state).toBe(state);
});

test.each([
  ["in batch outlasts it after a node loss", "batch", loseNode, 1],
  ["in modern ends with it after a node loss", "modern", loseNode, 0],
  ["ends with it after releases", "batch", ends("p1 p2 p3"), 0],
])("L-12 a placeholder ask that meets the timeout %s", (_, profile, loss, count) => {
  const steps = [small("p1 p2 p3"), asks("p4", 9), 1, loss, 901];
  const { application } = play({ profile, job: { ...soft, ...declared(3) } }, steps);
  expect(application?.asks.size ?? 0).toBe(count);
});

test.each([
  ["one of its placeholders", { placeholderAsk: { gpu: 24 } }, "p3", true],
  ["all its placeholders", { placeholderAsk: { gpu: 24 } }, "p1 p2 p3", false],
  ["the placeholders beside its declared members", declared(1), "p1 p2 p3", true],
])("L-15 a starving gang withdraws %s", (_, job, keys, isStarving) => {
  const waiting = [runs("r@n1"), asks("p1 p2 p3 a"), 3600];
  const { impatientSince } = play({ job, ...gated }, waiting, withdraws(keys)).application;
  expect(impatientSince !== null).toBe(isStarving);
});

test("B-28 aging pauses for three times the run of an aged gang, up to its last member", () => {
  const [start, run] = [90_000, 7200];
  const started = [runs("r@n1"), asks("a b", 4), start, ends("r")];
  const ended = [start + 60, ends("a"), start + run, ends("b"), start + run + 600];
  const { state } = play({ job: declared(2, { disruption: "member" }) }, started, ended);
  expect(state.partitions[0].queues.get("root.a").served.at).toBe((start + 3 * run) * 1000);
});
