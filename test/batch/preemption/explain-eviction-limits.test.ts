import { expect, test } from "vitest";
import { explain, renderExplanation } from "../../../src/index.js";
import { Cluster, minute, nodesOf, owner, second } from "../support/cluster.js";

function borrowed(options = {}) {
  const cluster = new Cluster(nodesOf(3, 8), owner(24), { evictions: { perQueueAndMinute: 2 } });
  cluster.tasks("borrower", "b", 3, 8, options);
  return cluster;
}

const reasonOf = ({ state }, applicationID) => explain(state, { applicationID });

test("explain names the eviction limit that a gang's victims exceed", () => {
  const cluster = borrowed();
  cluster.gang("wide", "a", [[3, 8]]);
  cluster.wait(minute);
  const reason = reasonOf(cluster, "wide");
  expect(reason).toMatchObject({ noPreemption: "no-victims", exceedsEvictionLimit: true });
  expect(renderExplanation(reason)).toContain("more victims at once than an eviction limit allows");
});

test("explain does not blame the limit for work that is protected", () => {
  const cluster = borrowed({ priority: 9 });
  cluster.gang("wide", "a", [[3, 8]]);
  cluster.wait(minute);
  const { noPreemption, exceedsEvictionLimit } = reasonOf(cluster, "wide");
  expect([noPreemption, exceedsEvictionLimit]).toEqual(["no-victims", undefined]);
});

test("explain says when the eviction limit allows the next victim", () => {
  const cluster = borrowed();
  cluster.tasks("third", "a", 3, 8);
  cluster.wait(40 * second);
  expect(cluster.evicted).toHaveLength(2);
  expect(reasonOf(cluster, "third")).toMatchObject({
    preemptsAt: 90 * second,
    preemptsBy: "eviction-limit",
  });
  cluster.wait(65 * second);
  expect(cluster.evicted).toHaveLength(3);
});
