import { expect, test } from "vitest";
import { advance } from "../../../src/index.js";
import { hour, minute, racks } from "../../batch/support/cluster.js";
import { SharedCluster } from "../../batch/support/shared-cluster.js";

/** A state whose jobs took their latest turns at these minutes. */
function withTurns(minutes) {
  const cluster = new SharedCluster(racks(1));
  for (const id of Object.keys(minutes)) cluster.tasks(id, "a", 1, 1, { runs: 9 * hour });
  cluster.wait(hour);
  const [partition] = cluster.state.partitions;
  let { applications } = partition;
  for (const [id, at] of Object.entries(minutes)) {
    const contention = { turns: 1, at: at * minute };
    applications = applications.set(id, { ...applications.get(id), contention });
  }
  return { ...cluster.state, partitions: [{ ...partition, applications }] };
}

test.each([
  [{ x: 10, y: 20, z: 50 }, ["z"]],
  [{ x: 50, y: 10, z: 20 }, ["x"]],
  [{ x: 20, y: 50, z: 10 }, ["y"]],
])("a new node clears the turns older than 30 minutes, in any order: %j", (minutes, kept) => {
  const node = { kind: "node", action: "CREATE", nodeID: "new", schedulableResource: { gpu: 8 } };
  const { state } = advance(withTurns(minutes), { requests: [node] }, hour);
  const rows = [...state.partitions[0].applications.entries()];
  expect(rows.filter(([, { contention }]) => contention).map(([id]) => id)).toEqual(kept);
});
