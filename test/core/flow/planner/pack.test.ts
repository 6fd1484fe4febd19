import { expect, test } from "vitest";
import { Cluster, nodesOf } from "../../../batch/support/cluster.js";

test.each([
  { sizes: [8, 8, 8], nodes: ["n1", "n2", "n3"] },
  { sizes: [8, 16], nodes: ["n1", "n2", "n2"] },
  { sizes: [8, 12], nodes: [] },
])("three members of 8 GPUs on nodes of $sizes", ({ sizes, nodes }) => {
  const cluster = new Cluster(sizes.flatMap((size) => nodesOf(1, size)));
  cluster.gang("job", "a", [[3, 8]]);
  expect(cluster.nodesOf("job")).toEqual(nodes);
});
