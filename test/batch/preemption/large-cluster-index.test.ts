// Victim lists, surveys and shared failures outlive a call in the index, and some are used only
// above `maxSmallCluster`. Each call is compared with one that has to build them from the rows.
import { expect, test } from "vitest";
import { maxSmallCluster } from "../../../src/core/flow/preemption/units/tuning.js";
import { advance } from "../../../src/index.js";
import { slow } from "../../support/tiers.js";
import { dice, hour, minute, racks, range, second } from "../support/cluster.js";
import { fairShare, SharedCluster, tenants } from "../support/shared-cluster.js";

const nodeCount = 96;
const leaves = ["x.a", "x.b", "x.c", "y.d", "y.e"];
const queues = {
  x: { properties: fairShare, queues: tenants({ a: 0, b: 64, c: 0 }) },
  y: {
    properties: { "fairshare.weight": "2" },
    queues: tenants({ d: 96, e: 32 }, { "preemption.withinqueue": "enabled" }),
  },
};

/** Two queues borrow the whole cluster, with tasks and small gangs of different ages. */
function fill(cluster, { int, pick, oneIn }) {
  for (const batch of range(4)) {
    cluster.together(() => {
      for (let node = batch + 1; node <= nodeCount; node += 4) {
        const queue = pick("x.a", "x.a", "y.e");
        const [runs, on] = [int(1, 9) * hour, range(8).map(() => node)];
        const options = { on, runs, ...(oneIn(2) && { limit: 10 * hour }) };
        const size = pick(1, 1, 2);
        cluster.gang(`g${node}`, queue, [[2, size]], options);
        cluster.tasks(`t${node}`, queue, 8 - 2 * size, 1, options);
      }
    });
    cluster.wait(15 * minute);
  }
}

function submit(cluster, { int, pick, oneIn }) {
  const [count, size] = pick([1, 1], [1, 4], [1, 8], [1, 8], [2, 2], [2, 8], [4, 8]);
  const runs = int(3, 40) * minute;
  cluster.gang(`j${cluster.jobs.size}`, pick(...leaves), [[count, size]], {
    runs,
    plain: count === 1,
    priority: pick(0, 0, 0, 1),
    ...(oneIn(2) && { limit: 2 * runs }),
    ...(count > 1 && pick({}, { extra: 1 }, { spec: { topology: { required: "rack" } } })),
  });
}

test("X-01 a cluster with over 512 allocations preempts the same without its index", slow, () => {
  const random = dice(1);
  const root = { ...fairShare, "fairshare.halflife": "1h" };
  const cluster = new SharedCluster(racks(...range(nodeCount / 4).map(() => 4)), queues, { root });
  fill(cluster, random);
  let largePreemptions = 0;
  cluster.observe = ([state, ...rest], { response, state: next }) => {
    const preempts = response.releasedAllocations.some(({ preemption }) => preemption);
    if (!preempts && !random.oneIn(16)) return;
    const again = advance(Object.freeze({ ...state }), ...rest);
    expect(again.response).toEqual(response);
    expect(again.state.partitions[0].reservations).toEqual(next.partitions[0].reservations);
    const running = [...cluster.jobs.values()].reduce((sum, { live }) => sum + live.size, 0);
    if (preempts && running > maxSmallCluster) largePreemptions += 1;
  };
  for (let step = 0; step < 18; step++) {
    submit(cluster, random);
    const gang = `g${random.int(1, nodeCount)}`;
    if (step % 3 === 0 && cluster.running(gang) === 2) {
      const askAgain = cluster.fail(gang);
      cluster.later(2 * minute, () => cluster.jobs.get(gang).hasEnded || askAgain());
    }
    // Larger than its queue may reclaim, so that it evicts lower priorities there.
    if (step === 9) cluster.gang("urgent", "y.e", [[12, 8]], { priority: 1, runs: hour });
    if (step === 9) cluster.loseNode(7);
    cluster.wait(random.int(10, 60) * second);
  }
  expect(largePreemptions).toBeGreaterThan(5);
  expect(new Set(cluster.rules)).toEqual(new Set(["guarantee", "fair-share", "priority"]));
});
