import { expect, test } from "vitest";
import { readHistory } from "../../../src/kubernetes/objects/read-history.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import { listTurns } from "../../../src/kubernetes/reconcile/turns.js";
import { node, withWindows } from "../support/objects.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";

const second = 1000;
const kinds = {
  "a Job": {},
  "a ReplicaSet": { retries: Infinity, annotations: { "ganger/disruption": "gang" } },
  "a Job whose pods exit without their peers": {
    peerTimeoutMs: 10 * minute,
    annotations: { "ganger/disruption": "member" },
  },
};

/**
 * A gang fills four nodes beside a backlog. `n0` gets a window, and is deleted two minutes later.
 * Its successor joins after another minute. Returns the running pods of the gang and the backlog.
 */
function afterNotice(
  options,
  { window = {}, stopMs = 20 * second, leaderChangesAt = 0, hasBusyNode = false } = {},
) {
  return SimulatedCluster.run(4, async (cluster) => {
    const train = cluster.submit("a", "train", { members: 4, ...options });
    await cluster.wait(minute);
    if (hasBusyNode) {
      cluster.put(node("n5"));
      cluster.submit("z", "long");
      await cluster.wait(minute);
    }
    const backlog = [0, 1, 2, 3].map((i) => cluster.submit("b", `small${i}`, { runMs: 8 * hour }));
    await cluster.wait(30 * minute);
    cluster.terminates = (pod) => {
      setTimeout(() => cluster.put(pod, "DELETED"), stopMs);
      return false;
    };
    const startAt = new Date().toISOString();
    cluster.put(node("n0", withWindows({ startAt, evict: true, ...window })));
    setTimeout(() => cluster.removeNode("n0"), 2 * minute);
    setTimeout(() => cluster.put(node("n9")), 3 * minute);
    if (leaderChangesAt > 0) setTimeout(() => changeLeader(cluster), leaderChangesAt * second);
    await cluster.wait(4 * minute);
    expect(cluster.messages.join()).toMatch(/Preempted train-/);
    return [cluster.running(train), backlog.filter(({ work }) => work).length];
  });
}

function changeLeader(cluster): void {
  const { state, book } = cluster.shim;
  const text = JSON.stringify({ format: 1, ...historyOf(state), turns: listTurns(book) });
  cluster.changeLeader();
  cluster.shim.history = readHistory(JSON.parse(text));
}

test.each(Object.keys(kinds))("K-14 after a window's eviction, %s restarts first", async (kind) => {
  expect(await afterNotice(kinds[kind])).toEqual([4, 0]);
});

test.each(["a Job", "a ReplicaSet"].flatMap((kind) => [1, 12, 30, 150].map((at) => [kind, at])))(
  "K-14 %s keeps its nodes if the leader changes %i s after the notice",
  async (kind, leaderChangesAt) => {
    // Once its pods are gone, a new leader knows the gang by its reservation, which needs enough nodes.
    const hasBusyNode = leaderChangesAt > 20;
    expect(await afterNotice(kinds[kind], { leaderChangesAt, hasBusyNode })).toEqual([4, 0]);
  },
);

test.each([1, 100, 130])(
  "K-14 a gang that takes 150 s to stop keeps its nodes if the leader changes after %i s",
  async (leaderChangesAt) => {
    expect(await afterNotice({}, { stopMs: 150 * second, leaderChangesAt })).toEqual([4, 0]);
  },
);

test.each([1, 200])(
  "K-14 the victim of a booking keeps nothing, with a new leader after %i s",
  async (leaderChangesAt) => {
    const window = { queues: ["root.course"] };
    expect(await afterNotice({}, { window, leaderChangesAt })).toEqual([0, 4]);
  },
);
