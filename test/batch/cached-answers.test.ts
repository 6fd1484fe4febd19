// The index keeps answers from one call to the next. Each test makes one of them out of date.
import { expect, test } from "vitest";
import { hour, minute, nodesOf, owner } from "./support/cluster.js";
import { SharedCluster, tenants } from "./support/shared-cluster.js";

test("B-13 victims are ordered again as their lost work grows at different rates", () => {
  const cluster = new SharedCluster(nodesOf(4, 8), owner(16));
  cluster.tasks("small", "b", 1, 5);
  cluster.wait(10 * hour);
  for (const id of ["x", "y", "z"]) cluster.tasks(id, "b", 1, 8, { retry: false });
  cluster.tasks("first", "a", 1, 8);
  // The small task has then run for 200 GPU hours, and the others for 240.
  cluster.wait(30 * hour);
  cluster.tasks("second", "a", 1, 8);
  cluster.wait(minute);
  expect(cluster.evicted).toEqual(["z", "small"]);
});

test.each(["b", "c"])("B-31 a short job is backfilled behind long ones of leaf %s", (leaf) => {
  const cluster = new SharedCluster(nodesOf(4, 8), tenants({ a: 0, b: 0, c: 0 }));
  for (const id of ["x", "y", "z"]) cluster.tasks(id, "a", 1, 8, { limit: 10 * hour });
  cluster.gang("wide", "a", [[4, 8]], { limit: hour });
  for (const name of ["b", "c"]) cluster.tasks(`long-${name}`, name, 1, 8, { limit: 20 * hour });
  cluster.wait(minute);
  cluster.end("x");
  cluster.tasks("filler", "a", 2, 8, { limit: hour });
  cluster.tasks("short", leaf, 1, 8, { limit: 9 * hour });
  cluster.end("filler");
  expect(["long-b", "long-c", "short"].map((id) => cluster.running(id))).toEqual([0, 0, 1]);
});
