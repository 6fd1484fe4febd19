// Nodes that no waiting job can use do not prolong the search for holders, and hide no holder.
import { expect, test, vi } from "vitest";
import { advance } from "../../../src/core/advance.js";
import { createState } from "../../../src/core/create-state.js";
import { HolderScan } from "../../../src/core/flow/reservation/holder-scan.js";
import {
  aConfig,
  aForeign,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aRelease,
} from "../../../src/testing/index.js";

const hour = 3_600_000;
const range = (length) => Array.from({ length }, (_, i) => i);
const anApp = (id, queueName = "root.b") => anApplication(id, { queueName, runTimeLimitMs: hour });
const running = (id, size, node) => [anApp(id, "root.c"), anAllocation(id, "k", size, node)];
const waiting = (id, size, queue, more) => [anApp(id, queue), anAsk(id, "k", size, more)];
const withOldFlavor = {
  flavorResources: ["gpu"],
  flavors: [{ name: "old", nodeLabels: { model: "old" } }],
};

/** Four full nodes and a backlog in two queues. Only the job `admin` tolerates a taint. */
function aCluster(extra, backlog = 40, flavors = undefined) {
  const cluster = { tolerant: "admin", tainted: "tainted", questions: 0, now: 0 };
  const conditionsOf = ({ applicationID }) => {
    cluster.questions += 1;
    const key = applicationID === cluster.tolerant ? "tolerant" : "plain";
    const refuse = ({ id }) => (key === "plain" && id === cluster.tainted ? "taint" : undefined);
    return { key, cacheKey: `${key} ${cluster.tainted}`, ignoresMembers: true, refuse };
  };
  const config = aConfig("root.a", "root.b", "root.c");
  if (flavors) Object.assign(config.partitions[0], withOldFlavor);
  let state = createState({ config, profile: "batch" });
  cluster.send = (...requests) => {
    state = advance(state, { requests }, ++cluster.now, { conditionsOf }).state;
  };
  cluster.holderOf = (node) =>
    state.partitions[0].reservations.find(({ nodes }) => nodes.includes(node))?.applicationID;
  cluster.send(
    ...range(4).flatMap((i) => [
      aNode(`n${i}`, "gpu=8 cpu=64"),
      ...running(`r${i}`, "gpu=8 cpu=64", `n${i}`),
    ]),
    ...extra,
    ...range(backlog).flatMap((i) =>
      waiting(
        `j${i}`,
        `gpu=8 cpu=${1 + (i % 20)}`,
        i % 2 ? "root.b" : "root.a",
        flavors && { flavors },
      ),
    ),
  );
  return cluster;
}

/** How many jobs are considered for a reservation while three others end. */
function countConsidered({ send }) {
  const spy = vi.spyOn(HolderScan.prototype, "oncePerKind");
  for (const i of range(3)) send(aRelease(`r${i}`, "k"));
  const { length } = spy.mock.calls;
  spy.mockRestore();
  return length;
}

const busyCpuNode = [aNode("cpu", "cpu=64"), ...running("web", "cpu=64", "cpu")];
const busyTaintedNode = [aNode("tainted", "gpu=8 cpu=64"), ...running("etcd", "gpu=8", "tainted")];

test.each([
  ["an empty tainted node", [aNode("tainted", "gpu=8 cpu=64")]],
  ["a busy tainted node", busyTaintedNode],
  ["an empty node without GPUs", [aNode("cpu", "cpu=64")]],
  ["a busy node without GPUs", busyCpuNode],
])("%s adds nothing to the search", (_, extra) => {
  const uniform = countConsidered(aCluster([]));
  expect(uniform).toBeGreaterThan(0);
  expect(countConsidered(aCluster(extra))).toBe(uniform);
});

test.each([
  ["build", "cpu=64", "cpu", busyCpuNode],
  [
    "admin",
    "gpu=8 disk=1",
    "tainted",
    [...busyTaintedNode, aNode("tainted", "gpu=8 cpu=64 disk=1", { action: "UPDATE" })],
  ],
])(
  "the late job %s gets a reservation, and costs nothing once it has left",
  (id, size, node, extra) => {
    const cluster = aCluster(extra);
    cluster.send(...waiting(id, size));
    expect(["n0", "n1", "n2", "n3", node].map(cluster.holderOf)).toContain(id);
    cluster.send(anAskRelease(id, "k"));
    expect(countConsidered(cluster)).toBe(countConsidered(aCluster([])));
  },
);

test("a job reserves a node whose taint was removed", () => {
  const cluster = aCluster([aNode("tainted", "disk=1"), ...running("etcd", "disk=1", "tainted")]);
  cluster.send(...waiting("late", "disk=1"));
  expect(cluster.holderOf("tainted")).toBeUndefined();
  cluster.tainted = "";
  cluster.send();
  expect(cluster.holderOf("tainted")).toBe("late");
});

test("a node of a flavor that no job accepts adds nothing to the search", () => {
  const old = aNode("old", "gpu=8 cpu=64", { attributes: { model: "old" } });
  const uniform = countConsidered(aCluster([], 40, ["other"]));
  expect(uniform).toBeGreaterThan(0);
  expect(countConsidered(aCluster([old], 40, ["other"]))).toBe(uniform);
});

test("a job that is sent again with a toleration gets a reservation", () => {
  const cluster = aCluster(busyTaintedNode);
  cluster.tolerant = "j10";
  cluster.send(anAsk("j10", "k", "gpu=8 cpu=11"));
  expect(["n0", "n1", "n2", "n3", "tainted"].map(cluster.holderOf)).toContain("j10");
});

test("a job gets a reservation for a new node after its equal was resized", () => {
  const cluster = aCluster(busyCpuNode);
  cluster.send(...waiting("resized", "gpu=4"));
  cluster.send(...waiting("late", "gpu=4"));
  cluster.send(anAsk("resized", "k", "gpu=8"));
  cluster.send(aNode("small", "gpu=4"), ...running("r4", "gpu=4", "small"));
  expect(["n0", "n1", "n2", "n3", "small"].map(cluster.holderOf)).toContain("late");
});

test("a job that could never start reserves a node that has grown", () => {
  const cluster = aCluster(busyCpuNode);
  cluster.send(...waiting("late", "cpu=100"));
  expect(cluster.holderOf("cpu")).toBeUndefined();
  cluster.send(aNode("cpu", "cpu=100", { action: "UPDATE" }));
  expect(cluster.holderOf("cpu")).toBe("late");
});

test("a pod of another scheduler costs the same with ten times the backlog", () => {
  const [few, many] = [40, 400].map((backlog) => {
    const cluster = aCluster([aNode("cpu", "cpu=64")], backlog);
    cluster.questions = 0;
    cluster.send(aForeign("pod", "cpu=1", "cpu"));
    return cluster.questions;
  });
  expect(many).toBe(few);
});

test("a borrower that may not displace an owner of its leaf hides no earlier owner", () => {
  const config = aConfig("root.a", "root.b guaranteed gpu=4", "root.c");
  let state = createState({ config, profile: "batch" });
  const holdersAfter = (...requests) => {
    state = advance(state, { requests }, state.now + 1).state;
    return state.partitions[0].reservations.map(({ applicationID }) => applicationID);
  };
  const nodes = [aNode("n", "gpu=8"), ...running("r", "gpu=8", "n"), ...busyCpuNode];
  const job = (id, size, queue, priority) => waiting(id, size, queue, { priority });
  expect(holdersAfter(...nodes, ...job("displaced", "gpu=8", "root.a", 2))).toEqual(["displaced"]);
  expect(holdersAfter(...job("owner", "gpu=4", "root.b", 0))).toEqual(["owner"]);
  expect(holdersAfter(...job("borrower", "gpu=8", "root.b", 2))).toEqual(["owner"]);
  expect(holdersAfter(...job("urgent", "gpu=4", "root.b", 1))).toEqual(["urgent"]);
});

test("in a due leaf, a holder starts behind an equal job that cannot use its node", () => {
  const refuse = ({ id }) => (id === "tainted" ? "taint" : undefined);
  const conditionsOf = ({ applicationID }) =>
    applicationID.startsWith("admin") ? null : { key: "plain", ignoresMembers: true, refuse };
  let state = createState({ config: aConfig("root.a sort=due", "root.c"), profile: "batch" });
  const startedBy = (now, ...requests) => {
    const result = advance(state, { requests }, now, { conditionsOf });
    state = result.state;
    return result.response.effects.flatMap((it) =>
      it.kind === "newAllocation" ? it.applicationID : [],
    );
  };
  const job = (id, hours, size = "gpu=8") => [
    anApplication(id, { runTimeLimitMs: hours * hour }),
    anAsk(id, "k", size),
  ];
  startedBy(0, aNode("tainted", "gpu=8"), ...running("etcd", "gpu=8", "tainted"));
  startedBy(
    1,
    aNode("n", "gpu=8 cpu=1"),
    ...running("r", "gpu=8", "n"),
    ...job("first", 5, "gpu=8 cpu=1"),
  );
  startedBy(2, ...job("equal", 5), ...job("admin", 5), ...job("admin-short", 4));
  expect(startedBy(3, aRelease("etcd", "k"))).toEqual(["admin"]);
});
