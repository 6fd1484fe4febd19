import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import { createState } from "../../src/core/create-state.js";
import type { Obstacle } from "../../src/core/model/obstacle.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { obstacles } from "../../src/query/obstacles.js";
import { aConfig, aNode } from "../../src/testing/index.js";
import { World } from "../core/flow/queue/world.js";
import { obstacleCases, playCase, wants } from "../support/obstacle-cases.js";

const node = aNode("n1", "m=10");

describe("C-95, L-01, L-02, L-16 each pending reason, and what removes it", () => {
  test.each(Object.entries(obstacleCases))("%s", (_, { obstacle, remedy, ...played }) => {
    const state = playCase(played);
    expect(obstacleOf(state)).toEqual(obstacle);
    const { state: after } = advance(state, { requests: remedy }, state.now);
    expect(obstacleOf(after)).toBeUndefined();
  });
});

test("L-01, L-02 its queue or partition is stopped", () => {
  const world = new World(aConfig()).setQueue("root.a", "Stopped");
  world.at(1, node, ...wants("x", "k", "m=1"));
  expect(obstacleOf(world.state)).toEqual({ kind: "stopped", path: "root.a" });
  expect(obstacleOf(world.setPartition("Stopped").state)).toEqual({
    kind: "stopped",
    path: "root",
  });
  world.setQueue("root.a", "Active").setPartition("Active");
  expect(obstacleOf(world.at(2).state)).toBeUndefined();
});

test("C-56, C-91, L-01, L-02 the host refuses every node with free capacity", () => {
  const nodes = ["n1", "n2", "n3", "n4"].map((id) => aNode(id, id === "n4" ? "m=1" : "m=2"));
  const host: HostCallbacks = { predicate: (_, { id }) => (id === "n2" ? "a taint" : "too far") };
  const requests = [...nodes, ...wants("x", "k", "m=2")];
  const { state } = advance(createState({ config: aConfig() }), { requests }, 0, host);
  const reasons = [
    { reason: "too far", nodes: 2 },
    { reason: "a taint", nodes: 1 },
  ];
  expect(obstacleOf(state, host)).toEqual({ kind: "refused", reasons });
  expect(obstacleOf(advance(state, {}, 0).state)).toBeUndefined();
});

test("C-93, C-96 failed attempts do not change the state", () => {
  const start = createState({ config: aConfig() });
  const first = advance(start, { requests: [node, ...wants("x", "k", "m=12")] }, 0).state;
  const rowOf = ({ partitions }: SchedulerState) => partitions[0]?.applications.get("x");
  let state = first;
  for (const id of ["n2", "n3", "n4"]) {
    state = advance(state, { requests: [aNode(id, "m=9")] }, state.now + 1000).state;
    expect(obstacleOf(state)).toBeDefined();
  }
  expect(rowOf(state)).toBe(rowOf(first));
});

/** What the ask `k` waits for; undefined once it does not. */
function obstacleOf(state: SchedulerState, host: HostCallbacks = {}): Obstacle | undefined {
  return obstacles(state, host).find((ask) => ask.allocationKey === "k")?.obstacle;
}
