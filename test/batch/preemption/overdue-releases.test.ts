import { expect, test } from "vitest";
import { advance } from "../../../src/index.js";
import { describeBothForms, expectStart } from "../support/both-forms.js";
import { day, hour, minute, nodesOf, owner } from "../support/cluster.js";

const grace = (seconds) => ({ "ganger/terminationGracePeriodSeconds": `${seconds}` });
const stuck = { stopsAfter: 9 * day, tags: grace(30) };
const retry = true;

describeBothForms("B-13 overdue releases", (newCluster) => {
  /** Also checks each call against a copy of its state, which has no index. */
  function clusterOf(nodes, queues) {
    const cluster = newCluster(nodes, queues);
    cluster.observe = ([before, ...rest], { response }) =>
      expect(advance({ ...before }, ...rest).response).toEqual(response);
    return cluster;
  }

  test.each([
    [grace(30), 3],
    [grace(1110), 21],
    [grace("soon"), 12.5],
    [{}, 12.5],
  ])("a stuck victim with the tags %j is replaced after %d minutes", (tags, minutes) => {
    const cluster = clusterOf(nodesOf(2, 8), owner(8));
    cluster.tasks("old", "b", 1, 8, { stopsAfter: 0 });
    cluster.tasks("stuck", "b", 1, 8, { ...stuck, tags });
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(day);
    expect([cluster.waitOf("g"), cluster.evicted]).toEqual([minutes * minute, ["stuck", "old"]]);
  });

  test.each([1, 5])("a victim may use a grace period of %i hours", (hours) => {
    const cluster = clusterOf(nodesOf(3, 8), owner(16));
    cluster.tasks("quick", "b", 1, 8, { retry });
    cluster.tasks("safe", "b", 1, 8, { policy: { neverPreempt: true } });
    cluster.tasks("slow", "b", 1, 8, { stopsAfter: hours * hour, tags: grace(hours * 3600) });
    cluster.gang("g", "a", [[2, 8]]);
    expectStart(cluster, "g", hours * hour + minute);
    expect(cluster.evicted.sort()).toEqual(["quick", "slow"]);
  });

  test("a gang keeps the capacity that its other victims have freed", () => {
    const cluster = clusterOf(nodesOf(1, 8), owner(4));
    cluster.tasks("quick", "b", 7, 1, { retry });
    cluster.tasks("stuck", "b", 1, 1, stuck);
    cluster.gang("g", "a", [[2, 2]]);
    expectStart(cluster, "g", 4 * minute);
    expect(cluster.evicted).toHaveLength(5);
  });

  test("only the tasks that counted on the stuck victim preempt again", () => {
    const cluster = clusterOf(nodesOf(4, 8), owner(16));
    cluster.tasks("old", "b", 2, 8);
    cluster.tasks("slow", "b", 1, 8, { stopsAfter: 9 * minute });
    cluster.tasks("stuck", "b", 1, 8, stuck);
    cluster.tasks("t", "a", 4, 4);
    expectStart(cluster, "t", 10 * minute);
    expect(cluster.evicted).toEqual(["stuck", "slow", "old"]);
  });

  test("a stuck victim that holds headroom is replaced", () => {
    const cluster = clusterOf(nodesOf(4, 8), { p: { max: { gpu: 16 }, queues: owner(8) } });
    cluster.tasks("old", "p.b", 1, 8);
    cluster.tasks("stuck", "p.b", 1, 8, stuck);
    cluster.gang("g", "p.a", [[2, 4]]);
    expectStart(cluster, "g", 4 * minute);
  });

  test("without another victim, freed nodes are used until the stuck one stops", () => {
    const cluster = clusterOf(nodesOf(2, 8), owner(16));
    cluster.tasks("quick", "b", 1, 8, { retry });
    cluster.tasks("stuck", "b", 1, 8, { ...stuck, stopsAfter: hour });
    cluster.gang("g", "a", [[2, 8]]);
    cluster.wait(30 * minute);
    expect([cluster.running("quick"), cluster.evicted.length]).toEqual([1, 2]);
    expectStart(cluster, "g", 31 * minute);
  });

  test.each([
    [1, 4 * minute],
    [2, 6 * minute],
    [3, 3 * hour],
    [5, 15 * hour],
  ])("%i victims in a row hang, and the preemptor starts within %i ms", (count, withinMs) => {
    const cluster = clusterOf(nodesOf(10, 8), owner(8));
    cluster.tasks("old", "b", 10 - count, 8, { retry });
    cluster.tasks("stuck", "b", count, 8, stuck);
    cluster.gang("g", "a", [[1, 8]]);
    expectStart(cluster, "g", withinMs);
  });

  test("a week in which all victims hang costs few of them", () => {
    const cluster = newCluster(nodesOf(40, 8), owner(8));
    cluster.tasks("stuck", "b", 40, 8, stuck);
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(7 * day);
    expect(cluster.evicted.length).toBeLessThanOrEqual(12);
  });

  test.each([
    [1, 3, 10],
    [6, 3, 10],
    [1, 24, 96],
  ])("on %i nodes, victims take %i hours, and the owner waits under %i", (nodes, hours, most) => {
    const cluster = clusterOf(nodesOf(nodes, 8), owner(8));
    for (let i = 0; i < 2 * nodes; i++)
      cluster.tasks(`v${i}`, "b", 1, 4, { stopsAfter: hours * hour, retry });
    cluster.gang("g", "a", [[1, 8]]);
    cluster.wait(7 * day);
    expect(cluster.waitOf("g")).toBeLessThan(most * hour);
    expect(cluster.evicted.length).toBeLessThanOrEqual(8);
  });

  test.each([
    [20, [20, 20, 20, 20], 8, 90],
    [100, [20, 20, 20, 20], 8, 90],
    [20, [1, Infinity], 2, 15],
  ])("%i pods that hang elsewhere cost no evictions: %j", (hung, stopMinutes, most, minutes) => {
    const cluster = newCluster([...nodesOf(2, 8), { size: { disk: 100 } }], owner(8));
    cluster.tasks("hung", "b", hung, { disk: 1 }, { on: Array(hung).fill(3), ask: { stopsAt: 1 } });
    for (const [i, each] of stopMinutes.entries())
      cluster.tasks(`v${i}`, "b", 1, 16 / stopMinutes.length, { stopsAfter: each * minute, retry });
    cluster.wait(3 * hour);
    cluster.gang("g", "a", [[1, 8]]);
    expectStart(cluster, "g", minutes * minute);
    expect(cluster.evicted.length).toBeLessThanOrEqual(most);
  });

  const gangOf8 = (cluster) => cluster.gang("g", "a", [[1, 8]]);
  test.each([
    ["a gang", 2, 20, gangOf8],
    ["a gang on a larger cluster", 6, 30, gangOf8],
    ["a task", 2, 20, (cluster) => cluster.tasks("g", "a", 1, 8)],
    ["a higher priority", 2, 20, (cluster) => cluster.gang("g", "b", [[1, 8]], { priority: 5 })],
  ])("%s does not exchange slow victims without end", (_, nodes, minutes, submit) => {
    const b = { properties: { "preemption.withinqueue": "enabled" } };
    const cluster = clusterOf(nodesOf(nodes, 8), { ...owner(8), b });
    // Each victim restarts on its half of a node before the other half is free.
    for (let i = 0; i < 2 * nodes; i++)
      cluster.tasks(`v${i}`, "b", 1, 4, { stopsAfter: minutes * minute, retry });
    submit(cluster);
    cluster.wait(day);
    expect(cluster.waitOf("g")).toBeLessThan(90 * minute);
    expect(cluster.evicted.length).toBeLessThanOrEqual(8);
  });

  test.each([
    [4, 3 * minute],
    [8, hour],
  ])("a required-node ask of %i starts within %i ms", (size, withinMs) => {
    const cluster = clusterOf(nodesOf(1, 8), owner(8));
    cluster.tasks("old", "b", 1, 4, { retry });
    cluster.tasks("stuck", "b", 1, 4, { ...stuck, stopsAfter: hour });
    cluster.tasks("daemon", "a", 1, size, { tags: { "yunikorn.apache.org/requiredNode": "n1" } });
    expectStart(cluster, "daemon", withinMs);
    expect(cluster.evicted.sort()).toEqual(["old", "stuck"]);
  });
});
