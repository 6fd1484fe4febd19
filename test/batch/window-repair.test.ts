import { describe, expect, test } from "vitest";
import { guaranteed, hour, minute, nodesOf, range } from "./support/cluster.js";
import { SharedCluster } from "./support/shared-cluster.js";

/** Its shim announces a replacement for every victim. A gang has run on all four nodes for an hour. */
class AnnouncingCluster extends SharedCluster {
  constructor(queues = { a: {}, b: {} }, queue = "a", options = {}) {
    super(nodesOf(4, 8), queues);
    this.gang("gang", queue, [[4, 8]], options);
    this.wait(hour);
  }

  override send(requests) {
    const isVictim = ({ terminationType }) => terminationType === "PREEMPTED_BY_SCHEDULER";
    super.send(requests.map((it) => (isVictim(it) ? { ...it, replacementExpected: true } : it)));
  }

  close(nodes: number[], window = {}) {
    const windows = [{ startAt: this.now, evict: true, ...window }];
    this.send(nodes.map((i) => ({ kind: "node", action: "UPDATE", nodeID: `n${i}`, windows })));
  }

  addBacklog() {
    for (const i of range(4)) this.tasks(`small${i}`, "b", 1, 8, { runs: 8 * hour });
  }
}

describe("K-14 a gang that a window evicts", () => {
  test.each(["gang", "member"])("takes the next node, with disruption: %s", (disruption) => {
    const cluster = new AnnouncingCluster(undefined, "a", { spec: { disruption } });
    cluster.addBacklog();
    cluster.close([1]);
    cluster.wait(2 * minute);
    cluster.loseNode(1);
    cluster.wait(minute);
    cluster.addNodes(nodesOf(1, 8));
    expect(cluster.nodesOf("gang")).toEqual(["n2", "n3", "n4", "n5"]);
  });

  test("keeps the place of a member that had failed before", () => {
    const cluster = new AnnouncingCluster();
    cluster.addBacklog();
    const askAgain = cluster.fail("gang");
    cluster.close([4]);
    cluster.wait(minute);
    askAgain();
    cluster.addNodes(nodesOf(1, 8));
    expect(cluster.running("gang")).toBe(4);
  });

  test("is in no crash loop after eight notices in a row", () => {
    const cluster = new AnnouncingCluster();
    cluster.addBacklog();
    for (const i of range(8)) {
      cluster.close([i === 0 ? 1 : 4 + i]);
      cluster.wait(minute);
      cluster.addNodes(nodesOf(1, 8));
    }
    expect([cluster.lost("gang"), cluster.running("gang")]).toEqual([32, 4]);
  });

  test("resumes after one node's reboot of ten minutes", () => {
    const cluster = new AnnouncingCluster();
    cluster.addBacklog();
    cluster.close([1], { endAt: hour + 10 * minute });
    cluster.wait(10 * minute);
    expect(cluster.running("gang")).toBe(4);
  });

  test("leaves its other nodes to the backlog if no node comes", () => {
    const cluster = new AnnouncingCluster();
    cluster.addBacklog();
    cluster.close([1]);
    cluster.wait(6 * minute);
    expect(cluster.waitOf("small0")).toBeGreaterThanOrEqual(5 * minute);
    expect(cluster.running("small0")).toBe(1);
  });

  test("does not pass another queue's holder after a maintenance of all its nodes", () => {
    const cluster = new AnnouncingCluster();
    cluster.close([1, 2, 3, 4], { startAt: 4 * hour, endAt: 6 * hour });
    cluster.gang("next", "b", [[4, 8]], { runs: hour, limit: hour });
    cluster.wait(6 * hour);
    expect(cluster.jobs.get("next").startedAt).toBe(6 * hour);
  });

  test("does not delay a booking under a shared maximum", () => {
    const queues = { d: { max: { gpu: 32 }, queues: { a: {}, b: {} } } };
    const cluster = new AnnouncingCluster(queues, "d.a");
    cluster.close([1, 2], { startAt: 4 * hour, endAt: 6 * hour, queues: ["root.d.b"] });
    cluster.gang("course", "d.b", [[3, 8]], { runs: hour, limit: hour });
    cluster.wait(6 * hour);
    expect(cluster.jobs.get("course").startedAt).toBeLessThan(4 * hour + minute);
  });
});

test("the victim of a reclaim keeps nothing, although its shim announces replacements", () => {
  const cluster = new AnnouncingCluster({ a: {}, b: {}, c: guaranteed(8) });
  cluster.tasks("small", "b", 1, 8, { runs: hour, limit: hour });
  cluster.tasks("owner", "c", 1, 8, { runs: 3 * hour, limit: 3 * hour });
  cluster.wait(minute);
  expect([cluster.running("owner"), cluster.running("small")]).toEqual([1, 1]);
});
