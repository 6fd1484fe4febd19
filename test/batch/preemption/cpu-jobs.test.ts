import { describe, expect, test } from "vitest";
import { guaranteed, hour, minute, nodesOf, range } from "../support/cluster.js";
import { SharedCluster, tenants } from "../support/shared-cluster.js";

const node = { gpu: 8, vcore: 64, memory: 64 };
const teams = tenants({ owner: 8, other: 8 });
const train = { gpu: 1, vcore: 4, memory: 4 };

/** An owner submits a job an hour after `fill`. Returns its running members, and the victims. */
function reclaim(fill, queues = teams, wanted = [[1, train]]) {
  const cluster = new SharedCluster(nodesOf(2, node), queues);
  fill(cluster);
  cluster.wait(hour);
  cluster.gang("train", "owner", wanted);
  cluster.wait(2 * minute);
  return [cluster.running("train"), cluster.evicted];
}
const tasks =
  (count, size, queue = "other") =>
  (cluster) =>
    cluster.tasks("prepare", queue, count, size);
const below = (parent, child) => ({ ...teams, other: { ...parent, queues: { x: child } } });

describe("B-14 a job that uses nothing that its guarantee names is a borrower", () => {
  test.each([
    ["of cores", tasks(8, { vcore: 16 }), teams],
    ["of memory", tasks(8, { memory: 16 }), teams],
    ["if its team has no guarantee", tasks(8, { vcore: 16 }), tenants({ owner: 8, other: 0 })],
    ["below a guaranteed parent", tasks(8, { vcore: 16 }, "other.x"), below(guaranteed(8), {})],
    [
      "with guarantees at two levels",
      tasks(8, { vcore: 16 }, "other.x"),
      below(guaranteed(8), guaranteed(4)),
    ],
    [
      "under a guarantee of another accelerator",
      tasks(8, { vcore: 16 }),
      tenants({ owner: 8, other: { tpu: 8 } }),
    ],
  ])("%s", (_, fill, queues) => {
    expect(reclaim(fill, queues)).toEqual([1, ["prepare"]]);
  });

  test("as a gang, and against a gang", () => {
    const fill = (cluster) => cluster.gang("prepare", "other", [[2, { vcore: 64 }]]);
    expect(reclaim(fill, teams, [[2, train]])).toEqual([2, ["prepare", "prepare"]]);
  });

  test("beside a head of the same size, which stays", () => {
    const fill = (cluster) => {
      for (const i of range(2)) {
        cluster.tasks(`prepare${i}`, "other", 1, { vcore: 32 }, { on: [i + 1] });
        const groups = [
          [1, { vcore: 32 }],
          [1, { gpu: 4 }],
        ];
        cluster.gang(`ray${i}`, "other", groups, { plain: true, on: [i + 1, i + 1] });
      }
    };
    expect(reclaim(fill, teams, [[2, { gpu: 4, vcore: 32 }]])[1].sort()).toEqual([
      "prepare0",
      "prepare1",
    ]);
  });

  test("once it withdraws its only ask for a GPU", () => {
    const cluster = new SharedCluster(nodesOf(1, node), teams);
    cluster.gang(
      "head",
      "other",
      [
        [1, { vcore: 64 }],
        [1, train],
      ],
      { plain: true, retry: false },
    );
    cluster.wait(hour);
    cluster.gang("train", "owner", [[1, train]]);
    cluster.wait(hour);
    expect(cluster.evicted).toEqual([]);
    const ask = { applicationID: "head", allocationKey: "head-1" };
    cluster.send([{ kind: "releaseAllocation", ...ask, terminationType: "STOPPED_BY_RM" }]);
    cluster.wait(2 * minute);
    expect(cluster.running("train")).toBe(1);
  });
});

describe("B-14 nothing is evicted for cores", () => {
  const launchers = [
    [2, { vcore: 56 }],
    [2, { gpu: 4, vcore: 8 }],
  ];
  const forWorkers = { spec: { minResources: { gpu: 8, vcore: 128 }, disruption: "member" } };
  test.each([
    ["that are free", tasks(8, { vcore: 8 }), teams, 1],
    [
      "within a guarantee of cores",
      tasks(8, { vcore: 16 }),
      tenants({ owner: 8, other: { gpu: 8, vcore: 128 } }),
      0,
    ],
    [
      "within a parent's guarantee of cores",
      tasks(8, { vcore: 16 }, "other.x"),
      below(guaranteed({ gpu: 8, vcore: 128 }), guaranteed(4)),
      0,
    ],
    ["of GPU jobs within their guarantee", tasks(4, { gpu: 1, vcore: 32 }), teams, 0],
    [
      "of their launchers",
      (cluster) => cluster.gang("mpi", "other", launchers, { spec: { disruption: "member" } }),
      teams,
      0,
    ],
    [
      "of drivers whose workers have yet to ask",
      (cluster) => cluster.gang("spark", "other", [[2, { vcore: 64 }]], forWorkers),
      teams,
      0,
    ],
  ])("%s", (_, fill, queues, running) => {
    expect(reclaim(fill, queues)).toEqual([running, []]);
  });
});
