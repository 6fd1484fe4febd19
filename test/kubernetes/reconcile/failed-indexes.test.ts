// An index that has used up `backoffLimitPerIndex` gets no further pod, while the others go on.
import { describe, expect, test } from "vitest";
import { kai } from "../support/group-trees.js";
import { annotated, gpu, inGang, pod, pods } from "../support/objects.js";
import * as make from "../support/operator-pods.js";

const { bound, clusterOf, group, inGroup, inPhase, job, ownedBy } = make;

const [second, hour] = [1000, 3_600_000];
const total = { spec: { minResources: { [gpu]: "40" } } };
const whole = annotated({ "ganger/disruption": "gang" });

describe.each([
  ["a PodGroup", [group("g", 5)], [inGroup("g")]],
  ["minResources", [group("g", 5, undefined, total)], [inGroup("g")]],
  ["disruption: gang", [group("g", 5)], [inGroup("g"), whole]],
  ["task groups", [], [inGang("g", 5)]],
  ["a subgroup", kai.declare({ children: [{ name: "a", size: 5 }] }), kai.member("a")],
])("an Indexed Job of five pods with %s", (_, groups, parts) => {
  const member = [ownedBy("Job", "w"), ...parts];
  const own = job("w", 5, { spec: { completions: 5, backoffLimitPerIndex: 1 } });
  const start = () => clusterOf("a1 a2 a3 a4 a5", [...groups, own, ...pods("w", 5, ...member)]);
  const fail = (cluster, ...indexes: number[]) => {
    for (const index of indexes) cluster.patch(`Pod/w-${index}`, inPhase("Failed"));
    return cluster.wait(second);
  };
  const giveUp = (cluster, failedIndexes: string) =>
    cluster.patch("Job/w", { status: { failedIndexes } }).wait(3 * second);

  test.each([false, true])("frees the nodes of failed indexes (new leader: %s)", (restarts) => {
    const cluster = giveUp(fail(start(), 0, 2, 3), "0,2-3");
    if (restarts) cluster.restart();
    expect(bound(cluster.add(...pods("later", 3)).wait(second), "later")).toBe(3);
    expect(cluster.wait(hour).evicted).toEqual([]);
  });

  test.each([false, true])("retries its other indexes together (new leader: %s)", (restarts) => {
    const cluster = giveUp(fail(start(), 0, 2, 3), "0,2-3").wait(hour);
    if (restarts) cluster.restart();
    fail(cluster, 1, 4).add(...pods("retry", 2, ...member));
    expect(bound(cluster.wait(3 * second), "retry")).toBe(2);
    expect(cluster.wait(hour).evicted).toEqual([]);
  });

  test.each([false, true])(
    "follows a status that arrives after the retries (new leader: %s)",
    (restarts) => {
      const cluster = fail(start(), 0, 1, 2, 3, 4).add(...pods("retry", 4, ...member));
      cluster.wait(10 * second).unseen(() => giveUp(cluster, "4"));
      if (restarts) cluster.restart();
      cluster.add(pod("later")).wait(3 * second);
      expect([bound(cluster, "retry"), bound(cluster, "later")]).toEqual([4, 1]);
      expect(cluster.wait(hour).evicted).toEqual([]);
    },
  );

  test("keeps the node of an index with retries left", () => {
    const cluster = fail(giveUp(fail(start(), 0), "0"), 1);
    expect(bound(cluster.add(...pods("later", 2)).wait(60 * second), "later")).toBe(1);
    expect(bound(cluster.add(pod("retry", ...member)).wait(3 * second), "retry")).toBe(1);
  });
});

test("of two placeholders, a late status leaves the one for an index with retries left", () => {
  const member = [ownedBy("Job", "w"), inGang("g", 3)];
  const own = job("w", 3, { spec: { completions: 3, backoffLimitPerIndex: 1 } });
  const cluster = clusterOf("a1 a2 a3", [own, pod("w-0", ...member)]).wait(10 * second);
  cluster.patch("Job/w", { status: { failedIndexes: "2" } });
  expect(bound(cluster.add(...pods("later", 2)).wait(60 * second), "later")).toBe(1);
  expect(bound(cluster.add(pod("retry", ...member)).wait(3 * second), "retry")).toBe(1);
});
