// Jobs whose memory differs by a few percent wait in one group, for which the smallest answers.
import { expect, test } from "vitest";
import { Cluster, hour, nodesOf } from "../support/cluster.js";

const job = (memory) => ({ gpu: 1, memory });

test.each([
  { freed: 1020, started: [] },
  { freed: 1030, started: [1030] },
  { freed: 1099, started: [1030] },
  { freed: 1100, started: [1100] },
])("$freed of freed memory start the first job that fits", ({ freed, started }) => {
  const cluster = new Cluster(nodesOf(2, { gpu: 8, memory: 4000 }));
  cluster.tasks("ending", "a", 1, job(freed), { on: [1] });
  cluster.tasks("service1", "a", 1, job(4000 - freed), { on: [1] });
  // The cluster has enough in sum, so the jobs wait for a node.
  cluster.tasks("service2", "a", 1, job(3000), { on: [2] });
  cluster.send([{ kind: "node", action: "CREATE", nodeID: "n3", schedulableResource: job(1000) }]);
  const sizes = [1100, 1030, 1060];
  for (const size of sizes) cluster.tasks(`j${size}`, "a", 1, job(size));
  cluster.end("ending");
  expect(sizes.filter((size) => cluster.running(`j${size}`))).toEqual(started);
});

test("a job is backfilled into spare memory that is too small for a similar job", () => {
  const cluster = new Cluster(nodesOf(1, { gpu: 8, memory: 8000 }));
  cluster.tasks("running", "a", 1, { gpu: 4, memory: 3000 }, { limit: hour, runs: hour });
  cluster.tasks("early", "a", 1, job(1050), { limit: 9 * hour });
  cluster.tasks("holder", "a", 1, { gpu: 6, memory: 6950 }, { limit: hour });
  for (const size of [1100, 1030])
    cluster.tasks(`j${size}`, "a", 1, job(size), { limit: 9 * hour });
  expect(cluster.running("j1030")).toBe(0);
  cluster.end("early");
  expect([cluster.running("j1100"), cluster.running("j1030")]).toEqual([0, 1]);
  cluster.wait(hour);
  expect(cluster.running("holder")).toBe(1);
});
