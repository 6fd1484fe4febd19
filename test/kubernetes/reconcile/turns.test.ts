import { describe, expect, test } from "vitest";
import { readHistory } from "../../../src/kubernetes/objects/read-history.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import { listTurns } from "../../../src/kubernetes/reconcile/turns.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";

/** Replaces the leader by one that starts with its history. */
function upgrade(cluster, meanwhile = () => {}) {
  const { state, book } = cluster.shim;
  const text = JSON.stringify({ format: 1, ...historyOf(state), turns: listTurns(book) });
  cluster.changeLeader();
  meanwhile();
  cluster.shim.history = readHistory(JSON.parse(text));
}

/** The gang's team also runs a long job, so that the backlog has the smaller share. */
async function besideBacklog(cluster, options = {}) {
  cluster.submit("a", "long");
  const due = cluster.submit("z", "due");
  await cluster.wait(minute);
  cluster.admit = (_, namespace) =>
    namespace === "a" && options.isSlow && new Promise((done) => setTimeout(done, minute));
  const train = cluster.submit("a", "train", { members: 3, ...options });
  await cluster.wait(5000);
  const backlog = [0, 1, 2, 3].map((i) => cluster.submit("b", `small${i}`, { runMs: 10 * hour }));
  await cluster.wait(5000);
  cluster.admit = () => {};
  const running = (job = train) => [
    cluster.running(job),
    backlog.filter(({ work }) => work).length,
  ];
  return { train, due, running };
}

test.each([
  [3, 1],
  [3, 2],
  [10, 1],
])("%i minutes into its restart, a gang keeps its nodes through %i upgrades", (minutes, upgrades) =>
  SimulatedCluster.run(5, async (cluster) => {
    const { train, due, running } = await besideBacklog(cluster, { peerTimeoutMs: 10 * minute });
    await cluster.wait(hour);
    cluster.removeNode([...train.pods][0].spec.nodeName);
    await cluster.wait(minutes * minute);
    for (let i = 0; i < upgrades; i++) {
      upgrade(cluster);
      await cluster.wait(5 * minute);
    }
    cluster.end(due, "succeeded");
    await cluster.wait(minute);
    expect(running()).toEqual([3, 0]);
    expect(listTurns(cluster.shim.book)).toEqual([]);
  }),
);

describe("a gang that is placed and not bound yet", () => {
  test.each([
    {},
    { kind: null },
    { hasDriver: true },
    { hasDriver: true, minMember: 1, statesTotal: true },
  ])("keeps its nodes under a new leader: %j", (options) =>
    SimulatedCluster.run(5, async (cluster) => {
      const { running } = await besideBacklog(cluster, { isSlow: true, ...options });
      expect(running()).toEqual([0, 0]);
      upgrade(cluster);
      await cluster.wait(minute);
      expect(running()).toEqual([3, 0]);
    }),
  );

  test.each([
    ["another Job with its name", () => ({ members: 3 })],
    ["more pods that name its owner", ({ uid }) => ({ members: 4, uid })],
  ])("does not pass its turn to %s", (_, optionsOf) =>
    SimulatedCluster.run(5, async (cluster) => {
      const { train, due, running } = await besideBacklog(cluster, { isSlow: true });
      const options = optionsOf(train);
      upgrade(cluster, () => {
        cluster.end(train, "deleted");
        if (options.members > 3) cluster.end(due, "succeeded");
        cluster.submit("a", "train", options);
      });
      await cluster.wait(minute);
      expect(running(cluster.jobs.at(-1))).toEqual([0, options.members]);
    }),
  );
});

test("a restarting gang stays behind a holder of higher priority", () =>
  SimulatedCluster.run(6, async (cluster) => {
    const put = cluster.put.bind(cluster);
    cluster.put = (object, type) => {
      if (object.metadata.name.startsWith("urgent-"))
        Object.assign(object.spec, { priority: 1000, preemptionPolicy: "Never" });
      put(object, type);
    };
    cluster.submit("z", "due");
    const train = cluster.submit("a", "train", { members: 3, peerTimeoutMs: 10 * minute });
    await cluster.wait(minute);
    const urgent = cluster.submit("a", "urgent", { members: 3, runMs: 10 * minute });
    await cluster.wait(hour);
    cluster.removeNode([...train.pods][0].spec.nodeName);
    await cluster.wait(3 * minute);
    upgrade(cluster);
    await cluster.wait(20 * minute);
    expect([urgent.outcome, cluster.running(train)]).toEqual(["succeeded", 3]);
  }));
