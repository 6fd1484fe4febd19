// An explanation names what its reader can act on, and blames nobody else.
import { expect, test } from "vitest";
import { renderExplanation } from "../../src/index.js";
import { hour, minute, nodesOf, owner } from "./support/cluster.js";
import { configOf, SharedCluster, tenants } from "./support/shared-cluster.js";

const why = (cluster, id) => renderExplanation(cluster.explain(id));
const drain = (cluster, nodeID) => cluster.send([{ kind: "node", nodeID, action: "DRAIN_NODE" }]);
const nodeIDs = ({ state }) => [...state.partitions[0].nodes.rows()].map(({ id }) => id);

test.each([
  [1, "1 node is drained"],
  [2, "2 nodes are drained"],
])("a gang that needs %i drained nodes is told so", (count, sentence) => {
  const cluster = new SharedCluster(nodesOf(2, 8));
  for (const id of nodeIDs(cluster).slice(0, count)) drain(cluster, id);
  cluster.gang("train", "a", [[2, 8]]);
  expect(why(cluster, "train")).toContain(sentence);
});

test("a job that waits for its quota is not told of drained nodes", () => {
  const cluster = new SharedCluster(nodesOf(3, 8), { a: { max: { gpu: 8 } } });
  drain(cluster, nodeIDs(cluster)[0]);
  cluster.tasks("first", "a", 1, 8);
  cluster.tasks("second", "a", 1, 8);
  expect(why(cluster, "second")).toContain("queue root.a has insufficient headroom");
  expect(why(cluster, "second")).not.toContain("drained");
});

function behindOtherQueue(priority) {
  const cluster = new SharedCluster(nodesOf(1, 8), tenants({ a: 0, b: 0 }));
  cluster.tasks("running", "b", 1, 8);
  cluster.tasks("waiting", "a", 1, 8, { priority });
  cluster.wait(hour);
  return cluster;
}

test("a higher priority in another queue lacks a guarantee, and starts with one", () => {
  const cluster = behindOtherQueue(100);
  expect(why(cluster, "waiting")).toContain("because no guarantee covers it");
  cluster.send([{ kind: "configure", config: configOf(tenants({ a: 8, b: 0 })) }]);
  cluster.wait(minute);
  expect(cluster.running("waiting")).toBe(1);
});

test("an equal priority is not told of preemption", () => {
  expect(why(behindOtherQueue(0), "waiting")).not.toContain("guarantee");
});

test("a victim that is stopping is named with its job", () => {
  const cluster = new SharedCluster(nodesOf(1, 8), owner(8));
  cluster.tasks("victim", "b", 1, 8, { stopsAfter: hour });
  cluster.tasks("model", "a", 1, 8);
  cluster.wait(minute);
  expect(why(cluster, "model")).toMatch(/confirm the release of "[^"]+" of "victim"/);
});

test("no consumer is blamed for a job that can never start", () => {
  const cluster = new SharedCluster(nodesOf(1, 8));
  cluster.tasks("bystander", "a", 1, 1);
  cluster.tasks("huge", "a", 1, 16);
  expect(cluster.explain("huge")).toMatchObject({ obstacle: { kind: "never" }, holders: [] });
});
