// Nodes that no waiting job can use do not prolong the search for holders, and hide no holder.
import { expect, test, vi } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import { HolderScan } from "../../src/core/flow/reservation/holder-scan.js";
import {
  aConfig,
  aForeign,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aRelease,
} from "../../src/testing/index.js";

const hour = 3_600_000;
const range = (length) => Array.from({ length }, (_, i) => i);
const anApp = (id, queueName = "root.b") => anApplication(id, { queueName, runTimeLimitMs: hour });
const running = (id, size, node) => [anApp(id, "root.c"), anAllocation(id, "k", size, node)];
const waiting = (id, size, queue) => [anApp(id, queue), anAsk(id, "k", size)];

/** Four full nodes and a backlog in two queues. Only the job `admin` tolerates a taint. */
function aCluster(extra, backlog = 40) {
  const cluster = { tainted: "tainted", questions: 0, now: 0 };
  const conditionsOf = ({ applicationID }) => {
    cluster.questions += 1;
    const key = applicationID === "admin" ? "tolerant" : "plain";
    const refuse = ({ id }) => (key === "plain" && id === cluster.tainted ? "taint" : undefined);
    return { key, cacheKey: `${key} ${cluster.tainted}`, ignoresMembers: true, refuse };
  };
  let state = createState({ config: aConfig("root.a", "root.b", "root.c"), profile: "batch" });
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
      waiting(`j${i}`, `gpu=8 cpu=${1 + (i % 20)}`, i % 2 ? "root.b" : "root.a"),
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
