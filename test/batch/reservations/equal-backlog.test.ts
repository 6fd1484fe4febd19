// If a job would shut a holder out through its node filter, so would the job's equals, unless that
// filter reads labels.
import { describe, expect, test, vi } from "vitest";
import { constraintsHost, joinHosts, sharedDevices } from "../../../src/constraints/index.js";
import { CountForecast } from "../../../src/core/flow/reservation/count-forecast.js";
import { partsTag } from "../../../src/core/model/application/tag-names.js";
import { poolCallbacks } from "../../../src/pool/pool-callbacks.js";
import { withDistinctNodes } from "../../../src/sim/distinct-nodes.js";
import { Cluster, hour, nodesOf, range } from "../support/cluster.js";

const tags = { [partsTag]: "true" };

/**
 * Quarters fill two GPUs. At 1h, the first GPU becomes free for a holder, and so does half of the
 * second. So the holder can spare the amount of two quarters, but not their place on its GPU.
 */
function withHolderOfFirstGpu(host, whole: number): Cluster {
  const cluster = new Cluster(nodesOf(1, 2 * whole), { a: {} }, { host });
  for (const i of range(8))
    cluster.tasks(`q${i}`, "a", 1, whole / 4, { tags, limit: (i < 6 ? 1 : 5) * hour });
  cluster.tasks("holder", "a", 1, whole, { limit: hour });
  return cluster;
}

const endTwoQuarters = (cluster: Cluster): void =>
  cluster.together(() => {
    for (const id of ["q0", "q1"]) cluster.end(id);
  });

describe.each([
  ["the pool", () => poolCallbacks(["gpu"]), 1],
  ["shared devices", () => sharedDevices("gpu"), 1000],
  [
    "joined hosts",
    () => withDistinctNodes(joinHosts(constraintsHost(), sharedDevices("gpu"))),
    1000,
  ],
])("with the filters of %s", (_, hostOf, whole) => {
  test.each([1, 2])("a backlog of jobs of %i quarters fails together", (members) => {
    const [short, long] = [5, 50].map((backlog) => {
      const cluster = withHolderOfFirstGpu(hostOf(), whole);
      for (const i of range(backlog))
        cluster.gang(`j${i}`, "a", [[members, whole / 4, tags]], {
          limit: 9 * hour,
          plain: members === 1,
        });
      // Each check that the holder could move begins with this call.
      using checks = vi.spyOn(CountForecast, "of");
      endTwoQuarters(cluster);
      expect(cluster.running("j0")).toBe(0);
      return checks.mock.calls.length;
    });
    expect(short).toBeGreaterThan(0);
    expect(long).toBe(short);
  });

  test("a short job behind that backlog starts", () => {
    const cluster = withHolderOfFirstGpu(hostOf(), whole);
    for (const i of range(5))
      cluster.tasks(`j${i}`, "a", 1, whole / 4, { tags, limit: (i < 4 ? 9 : 1) * hour });
    endTwoQuarters(cluster);
    expect(range(5).map((i) => cluster.running(`j${i}`))).toEqual([0, 0, 0, 0, 1]);
  });
});

test("a job starts behind an equal one to which the holder objects by a label in the host's own data", () => {
  const refuse = ({ members }) =>
    members.some(({ applicationID }) => applicationID === "noisy") ? "noisy neighbour" : undefined;
  const conditionsOf = ({ applicationID }) =>
    applicationID === "holder" ? { key: "quiet", refuse } : { key: "any", refuse: () => undefined };
  const cluster = new Cluster(nodesOf(1, 8), { a: {} }, { host: { conditionsOf } });
  cluster.tasks("running", "a", 1, 7, { limit: hour });
  cluster.tasks("holder", "a", 1, 4, { limit: hour });
  cluster.together(() => {
    for (const id of ["noisy", "silent"]) cluster.tasks(id, "a", 1, 1, { limit: 9 * hour });
  });
  expect([cluster.running("noisy"), cluster.running("silent")]).toEqual([0, 1]);
});
