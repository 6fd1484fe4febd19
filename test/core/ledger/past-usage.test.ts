import { expect, test } from "vitest";
import { advance } from "../../../src/index.js";
import { Cluster, hour, minute, nodesOf } from "../../batch/support/cluster.js";

const pastUsageOf = ({ partitions }) => partitions[0].queues.get("root.p").pastUsage;

test("past usage is the same whether all queues are charged or only the changed ones", () => {
  const rule = { name: "provided", create: true, filter: null, parent: null, value: "" };
  const cluster = new Cluster(
    nodesOf(2, 8),
    { p: { properties: { "fairshare.halflife": "3600s" }, queues: { fixed: {} } } },
    { partition: { placementRules: [rule] } },
  );
  cluster.observe = ([before, input, now], { state }) =>
    expect(pastUsageOf(state)).toEqual(pastUsageOf(advance({ ...before }, input, now).state));
  const changes = [
    () => cluster.gang("steady", "p.fixed", [[1, 2]]),
    () => {
      for (const leaf of ["y", "x"]) cluster.gang(leaf, `p.${leaf}`, [[1, 4]]);
    },
    () => cluster.addNodes(nodesOf(2, 8)),
    () => {
      cluster.end("x");
      cluster.gang("again", "p.x", [[1, 8]]);
    },
    () => cluster.end("y"),
  ];
  for (const change of changes) {
    cluster.wait(minute);
    cluster.send([]);
    change();
  }
  cluster.wait(hour);
  cluster.send([]);
  expect(pastUsageOf(cluster.state).map(({ path, level }) => [path, level])).toEqual([
    ["root.p.fixed", 2 / 32],
    ["root.p.x", 8 / 32],
    ["root.p.y", 0],
  ]);
});
