import { expect, test } from "vitest";
import { Cluster, hour, minute, nodesOf, range } from "../../../batch/support/cluster.js";

test.each([0, 15, 16, 31, 32, 39])("a forecast follows a change on node %i of 40", (ordinal) => {
  const cluster = new Cluster(nodesOf(40, 8));
  const ids = [...cluster.partition.nodes.keys()].sort();
  const changed = Number(ids[ordinal].slice(1));
  cluster.together(() => {
    for (const i of range(40))
      cluster.gang(`on${i + 1}`, "a", [[1, 8]], { limit: 2 * hour, on: [i + 1] });
  });
  cluster.gang("holder", "a", [[1, 8]]);
  expect(cluster.reservationOf("holder").startAt).toBe(2 * hour);
  let last = `on${changed}`;
  // The first renewal makes a new forecast, and the second updates it.
  for (const limit of [hour, minute]) {
    cluster.together(() => {
      cluster.end(last);
      last = `for${limit}`;
      cluster.gang(last, "a", [[1, 8]], { limit, on: [changed] });
    });
    const { startAt, nodes } = cluster.reservationOf("holder");
    expect([startAt, nodes]).toEqual([limit, [ids[ordinal]]]);
  }
});
