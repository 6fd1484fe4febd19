import { expect, test } from "vitest";
import { Cluster, hour, nodesOf, range } from "./cluster.js";

test.each([1, 2, 5])("an owner keeps its reservation behind %i borrowers of its leaf", (count) => {
  const cluster = new Cluster(nodesOf(2, 8), { a: { guaranteed: { gpu: 8 } }, b: {} });
  const limit = hour;
  cluster.gang("running", "b", [[2, 8]], { limit });
  for (const i of range(count)) cluster.gang(`earlier-${i}`, "a", [[2, 8]], { limit });
  cluster.gang("urgent", "b", [[2, 8]], { limit, priority: 1 });
  cluster.gang("owner", "a", [[1, 8]], { limit });
  for (const _ of range(3)) {
    expect(cluster.partition.reservations).toMatchObject([{ applicationID: "owner" }]);
    cluster.send([]);
  }
});

test("a displaced holder at once takes the reservation of a later job", () => {
  const nodes = ["fast", "slow"].flatMap((model) => nodesOf(1, 8, { model }));
  const flavors = ["fast", "slow"].map((name) => ({ name, nodeLabels: { model: name } }));
  const cluster = new Cluster(
    nodes,
    { a: {} },
    { partition: { flavorResources: ["gpu"], flavors } },
  );
  const submit = (id, limit, more?) => cluster.gang(id, "a", [[1, 8]], { limit, ...more });
  submit("on-fast", hour);
  submit("on-slow", 2 * hour);
  submit("first", hour);
  submit("second", hour);
  submit("urgent", hour, { priority: 1 });
  expect(cluster.reservationOf("first")).toMatchObject({ flavor: "slow", startAt: 2 * hour });
});
