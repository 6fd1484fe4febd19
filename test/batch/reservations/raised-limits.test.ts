import { describe, expect, test } from "vitest";
import { advance } from "../../../src/index.js";
import { Cluster, day, hour, minute, nodesOf, range } from "../support/cluster.js";

const update = (applicationID, runTimeLimitMs) => ({
  kind: "updateApplication",
  applicationID,
  runTimeLimitMs,
});

/** "wide" needs all three nodes, and the job "first" has one until hour 4. */
function withHolder(runs = 4 * hour) {
  const cluster = new Cluster(nodesOf(3, 8), { a: {}, b: {} });
  cluster.tasks("first", "a", 1, 8, { limit: 4 * hour, runs });
  cluster.wait(minute);
  cluster.gang("wide", "b", [[3, 8]], { limit: hour, runs: hour });
  cluster.wait(minute);
  return cluster;
}

describe("B-27 a raised time limit", () => {
  test.each([
    ["at once", (id) => update(id, 4 * hour)],
    ["in small steps", (id, ranMs) => update(id, ranMs + hour)],
    ["by removing the limit", (id) => update(id, 0)],
    ["with updateGang", (id) => ({ ...update(id, 4 * hour), kind: "updateGang", gang: null })],
  ])("starves no holder if backfilled jobs are extended %s", (_, extend) => {
    const cluster = withHolder();
    for (const step of range(144)) {
      if (step % 12 === 0)
        cluster.tasks(`small${step}`, "a", 1, 8, { limit: hour, runs: 4 * hour });
      cluster.wait(10 * minute);
      for (const { id, live, startedAt } of cluster.jobs.values())
        if (id.startsWith("small") && live.size > 0)
          cluster.send([extend(id, cluster.now - startedAt)]);
    }
    expect(cluster.waitOf("wide")).toBeLessThan(9 * hour);
    cluster.wait(day);
    expect([...cluster.jobs.values()].filter(({ hasEnded }) => !hasEnded)).toEqual([]);
  });

  test("of a job that is older than the holder opens a longer gap, also to its own user", () => {
    const cluster = withHolder(12 * hour);
    cluster.tasks("filler", "a", 1, 8, { limit: 8 * hour, runs: 8 * hour });
    expect(cluster.running("filler")).toBe(0);
    cluster.send([update("first", 12 * hour)]);
    expect(cluster.running("filler")).toBe(1);
    expect(cluster.reservationOf("wide").startAt).toBe(12 * hour);
  });

  test("costs its user no backfill if the job still ends in time", () => {
    const cluster = withHolder();
    cluster.tasks("one", "a", 1, 8, { limit: hour });
    cluster.send([update("one", 3 * hour)]);
    cluster.tasks("two", "a", 1, 8, { limit: hour });
    expect(cluster.running("two")).toBe(1);
  });
});

describe("K-31 updateApplication with a time limit", () => {
  test("backfills a waiting job whose limit is lowered", () => {
    const cluster = withHolder();
    cluster.gang("filler", "a", [[2, 8]], { limit: 8 * hour });
    expect(cluster.running("filler")).toBe(0);
    cluster.send([update("filler", hour)]);
    expect(cluster.running("filler")).toBe(2);
  });

  test("remembers the members that have succeeded", () => {
    const cluster = new Cluster(nodesOf(3, 8));
    cluster.gang("train", "a", [[3, 8]], { limit: hour });
    const member = {
      applicationID: "train",
      allocationKey: "train-0",
      terminationType: "STOPPED_BY_RM",
    };
    cluster.send([{ kind: "releaseAllocation", ...member, succeeded: true }, update("train", day)]);
    cluster.fail("train")();
    cluster.wait(hour);
    expect([cluster.running("train"), cluster.evicted]).toEqual([2, []]);
    expect(cluster.partition.applications.get("train").submission.runTimeLimitMs).toBe(day);
  });

  test.each([
    [4 * hour, "NO_CHANGE"],
    ...[-1, 1.5, "1h", null, Infinity].map((limit) => [limit, "INVALID_UPDATE"]),
  ])("ignores %s as %s", (limit, code) => {
    const { state, now } = withHolder();
    const { response } = advance(state, { requests: [update("first", limit)] }, now);
    expect(response.ignored).toMatchObject([{ code }]);
  });
});
