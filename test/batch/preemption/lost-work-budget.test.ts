// Promise 4: optional evictions waste only a bounded part of the capacity.
import { expect, test } from "vitest";
import { obstacles, renderExplanation } from "../../../src/index.js";
import { slow } from "../../support/tiers.js";
import { day, guaranteed, hour, minute, nodesOf, range, second } from "../support/cluster.js";
import {
  configOf,
  consolidation,
  fairShare,
  SharedCluster,
  tenants,
} from "../support/shared-cluster.js";

const queues = { hog: {}, a: {}, b: {}, owner: guaranteed(8) };

/** Every two hours, short jobs of a queue take half of the cluster from a service. */
function churned(rounds, { root = {}, queue = "a", tree = queues, partition = {} } = {}) {
  const options = { root: { ...fairShare, ...root }, partition };
  const cluster = new SharedCluster(nodesOf(4, 8), tree, options);
  cluster.tasks("service", "hog", 4, 8);
  for (const i of range(rounds)) {
    cluster.wait(2 * hour);
    cluster.tasks(`burst${i}`, typeof queue === "string" ? queue : queue(i), 2, 8);
    cluster.wait(10 * minute);
    cluster.end(`burst${i}`);
  }
  return cluster;
}

// A victim costs 15 minutes of the cluster. At 1 %, a leaf holds 29 and regains 30 in 63 hours.
test.each([
  [{}, 4],
  [{ "preemption.lostworkbudget": "4%" }, 16],
  [{ "preemption.lostworkbudget": "100%" }, 60],
])("B-18 under %j, 30 bursts evict %i members", slow, (root, evicted) => {
  expect(churned(30, { root }).evicted).toHaveLength(evicted);
});

test(
  "B-18 a queue takes almost half of the cluster at once, and the rest in three hours",
  slow,
  () => {
    const cluster = new SharedCluster(nodesOf(25, 8), { a: {}, b: {} }, { root: fairShare });
    cluster.tasks("service", "b", 200, 1);
    cluster.wait(day);
    cluster.tasks("x", "a", 200, 1);
    cluster.wait(minute);
    expect(cluster.running("x")).toBe(97);
    cluster.wait(3 * hour);
    expect(cluster.running("x")).toBe(100);
  },
);

function exhausted() {
  const cluster = churned(3);
  cluster.wait(2 * hour);
  cluster.tasks("x", "a", 1, 8);
  cluster.wait(minute);
  expect(cluster.running("x")).toBe(0);
  return cluster;
}

test("B-18 explain names the budget, and the job preempts when it has refilled", () => {
  const cluster = exhausted();
  const explanation = cluster.explain("x");
  expect(explanation.preemptsBy).toBe("lost-work-budget");
  expect(renderExplanation(explanation)).toContain("preemption.lostworkbudget");
  expect(obstacles(cluster.state)[0].noVictims).toBe("later");
  cluster.restart();
  cluster.wait(5 * day);
  expect(cluster.jobs.get("x").startedAt).toBe(explanation.preemptsAt + 5 * second);
});

test("B-18 the remedy lets it preempt at once", () => {
  const cluster = exhausted();
  const changes = cluster.explain("x").remedies.flatMap((remedy) => remedy.changes);
  const { paths, name, value } = changes.find(({ kind }) => kind === "set-property");
  expect(paths).toEqual(["root.a"]);
  const config = configOf({ ...queues, a: { properties: { [name]: value } } }, fairShare);
  cluster.send([{ kind: "configure", config }]);
  cluster.wait(minute);
  expect(cluster.running("x")).toBe(1);
});

test("B-18 further calls and a reload leave the budget as it is", slow, () => {
  const [plain, polled] = [false, true].map((polls) => {
    const cluster = exhausted();
    for (const _ of range(polls ? 50 : 0)) {
      cluster.wait(7 * minute + 1);
      cluster.send([{ kind: "configure", config: configOf(queues, fairShare) }]);
    }
    cluster.wait(5 * day);
    return cluster.waitOf("x");
  });
  expect(polled).toBe(plain);
});

const partition = { placementrules: [{ name: "provided", create: true }] };
const queueOf = (cluster, path) => cluster.partition.queues.get(path);

test.each(["new", "new.nested"])("B-18 a pause does not reset the budget of root.%s", (queue) => {
  const tree = { ...queues, new: queue === "new" ? {} : { queues: { nested: {} } } };
  const declared = churned(12, { queue, tree });
  expect(churned(12, { queue, partition }).evicted).toHaveLength(declared.evicted.length);
});

test("B-18 the balance of a deleted dynamic queue is kept until it has refilled", () => {
  const cluster = churned(1, { queue: "new", partition });
  const saved = () => queueOf(cluster, "root").lostWork.deleted.map(({ path }) => path);
  const burst = (queue) => {
    cluster.tasks(queue, queue, 1, 8);
    cluster.wait(minute);
    const running = cluster.running(queue);
    cluster.end(queue);
    cluster.wait(minute);
    return running;
  };
  cluster.wait(minute);
  expect(queueOf(cluster, "root.new")).toBeUndefined();
  cluster.restart();
  expect([burst("new"), burst("second")]).toEqual([0, 1]);
  expect(saved()).toEqual(["root.new", "root.second"]);
  // Two victims cost 30 minutes, which 0.8 % make up for in 62.5 hours.
  cluster.wait(63 * hour);
  expect(burst("third")).toBe(1);
  expect(saved()).toEqual(["root.third"]);
});

test.each([
  ["one leaf", {}],
  ["a dynamic queue", { queue: "new", partition }],
  [
    "many leaves",
    {
      queue: (i) => `a.q${i}`,
      tree: { ...queues, a: { queues: Object.fromEntries(range(12).map((i) => [`q${i}`, {}])) } },
    },
  ],
])("B-18 a tenant with %s does not use up the budget of another", (_, options) => {
  const cluster = churned(12, options);
  expect(cluster.evicted.length).toBeLessThan(12);
  cluster.tasks("x", "b", 1, 8);
  cluster.wait(minute);
  expect(cluster.running("x")).toBe(1);
});

test("B-18 a tenant that ends with a large victim leaves a tenth of the budget", slow, () => {
  const cluster = new SharedCluster(nodesOf(25, 8), queues, { root: fairShare });
  cluster.gang("wide", "hog", [[5, 8]]);
  cluster.tasks("service", "hog", 160, 1);
  cluster.wait(day);
  cluster.tasks("small", "a", 96, 1);
  cluster.wait(minute);
  expect(cluster.lost("service")).toBe(96);
  cluster.end("small");
  cluster.send([{ kind: "updateApplication", applicationID: "service", priority: 9 }]);
  cluster.tasks("large", "a", 1, 8);
  cluster.wait(minute);
  expect(cluster.lost("wide")).toBe(5);
  cluster.end("wide");
  cluster.tasks("filler", "a", 4, 8);
  cluster.send([{ kind: "updateApplication", applicationID: "service", priority: 0 }]);
  // Its victims have run for over an hour, so each costs 0.3 of the 3.6 minutes that are left.
  cluster.tasks("x", "b", 12, 1);
  cluster.wait(minute);
  expect(cluster.running("x")).toBe(12);
});

test.each([
  ["the end of a window that covers the refill", [4, 8], "0s", "window"],
  ["that end, and not an unrelated minimum run time", [4, 8], "30h", "window"],
  ["the refill, if a window closes the nodes later", [9, 12], "10h", "lost-work-budget"],
])("B-18 explain names %s", (_, [from, to], minimumRun, preemptsBy) => {
  const idle = { properties: { "preemption.minruntime": minimumRun } };
  const cluster = new SharedCluster(nodesOf(4, 8), { ...queues, idle }, { root: fairShare });
  const schedulableResource = { vcore: 1000 };
  cluster.send([{ kind: "node", action: "CREATE", nodeID: "cpu", schedulableResource }]);
  cluster.tasks("unrelated", "idle", 1, { vcore: 1 });
  cluster.tasks("service", "hog", 4, 8);
  cluster.wait(2 * hour);
  cluster.tasks("burst", "a", 2, 8);
  cluster.wait(minute);
  cluster.end("burst");
  const windows = [{ startAt: from * hour, endAt: to * hour }];
  cluster.send(
    range(4).map((i) => ({ kind: "node", action: "UPDATE", nodeID: `n${i + 1}`, windows })),
  );
  cluster.tasks("x", "a", 1, 8, { app: { runTimeLimitMs: hour } });
  cluster.wait(minute);
  const explanation = cluster.explain("x");
  expect(explanation.preemptsBy).toBe(preemptsBy);
  cluster.wait(2 * day);
  expect(cluster.jobs.get("x").startedAt).toBe(explanation.preemptsAt + 5 * second);
});

test("B-18 a guarantee is reclaimed without a budget", () => {
  const cluster = churned(4, { queue: "owner" });
  const before = cluster.evicted.length;
  cluster.tasks("x", "owner", 2, 8);
  cluster.wait(minute);
  expect(cluster.rules.slice(before)).toEqual(["guarantee"]);
});

const tiny = { "preemption.lostworkbudget": "0.01%" };

test("B-18 consolidation is charged", () => {
  const cluster = new SharedCluster(nodesOf(3, 8), tenants({ a: 16, b: 8 }), {
    root: { ...consolidation("guaranteed"), ...tiny },
  });
  cluster.tasks("small", "b", 3, 2, { on: [1, 2, 3] });
  cluster.tasks("large", "a", 2, 8);
  cluster.wait(day);
  expect(cluster.running("large")).toBe(1);
  cluster.wait(10 * day);
  expect(cluster.running("large")).toBe(2);
});
