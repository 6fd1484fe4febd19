import { expect } from "vitest";
import { slow, testMany } from "../../support/tiers.js";
import {
  Cluster,
  dice,
  guaranteed,
  minute,
  range,
  second,
  seeds,
  selecting,
  stopMs,
} from "../support/cluster.js";
import { ReclaimOracle } from "../support/reclaim-oracle.js";

const preemptionDelay = 30 * second;

/** Nested tenants with elastic gangs, topology, selectors, and a drained and a lost node. */
function randomRun(seed) {
  const { int, pick, oneIn } = dice(seed);
  const queues = {
    p: {
      ...pick({}, guaranteed(20)),
      ...pick({}, {}, { max: { gpu: 24 } }, { properties: { "preemption.policy": "fence" } }),
      queues: { a: guaranteed(pick(8, 12)), b: pick({}, guaranteed(8)) },
    },
    c: guaranteed(pick(8, 16)),
    d: {},
  };
  const nodes = range(6).map((i) => ({
    size: { gpu: 8, vcore: pick(8, 16) },
    attributes: { rack: `r${i % 2}` },
  }));
  const cluster = new Cluster(nodes, queues, {
    constraints: true,
    timing: { gangPatienceMs: minute },
  });
  for (const i of range(30)) {
    const runs = int(2, 20) * minute;
    const options = {
      runs,
      retry: true,
      limit: pick(0, runs),
      priority: pick(0, 0, 0, 0, 5),
      policy: { neverPreempt: oneIn(12) },
      rack: pick(undefined, undefined, undefined, "r0"),
    };
    const size = { gpu: pick(1, 2, 3, 4, 8), vcore: int(1, 5) };
    const tags = options.rack && selecting({ rack: options.rack });
    const spec = pick(undefined, { disruption: "member" }, { topology: { required: "rack" } });
    const gang = { ...options, spec, extra: pick(0, 0, 2), placeholders: oneIn(3) };
    const [queue, count] = [pick("p.a", "p.b", "c", "d"), int(1, 3)];
    cluster.later(int(0, 1800) * second, () =>
      count === 1
        ? cluster.tasks(`j${i}`, queue, 1, size, { ...options, tags })
        : cluster.gang(`j${i}`, queue, [[count, size, tags]], gang),
    );
  }
  cluster.later(int(0, 1800) * second, () => cluster.loseNode(1));
  cluster.later(int(0, 1800) * second, () =>
    cluster.send([{ kind: "node", action: "DRAIN_NODE", nodeID: "n2" }]),
  );
  return { cluster, queues };
}

/** The pending jobs that have a legal set of victims, which may be empty. */
function entitledJobs(cluster, queues) {
  const oracle = new ReclaimOracle(cluster, queues);
  // B-23: free capacity may be reserved for a higher priority, or as good a claim to a guarantee.
  const isReservedAgainst = (job) =>
    cluster.partition.reservations?.some(({ applicationID, allocationKey }) => {
      const holder = cluster.jobs.get(applicationID);
      const members = holder.members.slice(allocationKey === null ? holder.live.size : -1);
      const sharesGuarantee = holder.queue.startsWith(oracle.findGuarantor(job));
      if (holder.options.priority > job.options.priority) return true;
      return holder !== job && (sharesGuarantee || oracle.findGuarantor({ ...holder, members }));
    });
  return [...cluster.jobs.values()]
    .filter((job) => !job.hasEnded && job.live.size === 0 && oracle.canReclaim(job))
    .filter((job) => !(oracle.fits(job) && isReservedAgainst(job)));
}

// In seed 1074 the victims are legal only in the order of their GPUs. In seed 140 a job fits only on
// a node that a borrower of higher priority has reserved.
testMany([...seeds(5), 140, 1074])(
  "B-14 work within its guarantee starts in time if it has legal victims: seed %i",
  slow,
  (seed) => {
    const { cluster, queues } = randomRun(seed);
    let entitledSince = new Map();
    let [state, entitled] = [undefined, []];
    while (cluster.now < 40 * minute) {
      cluster.wait(second);
      if (state !== cluster.state)
        [state, entitled] = [cluster.state, entitledJobs(cluster, queues)];
      entitledSince = new Map(entitled.map(({ id }) => [id, entitledSince.get(id) ?? cluster.now]));
      for (const [id, since] of entitledSince) {
        // A job that was evicted itself has to stop before it asks again.
        expect(cluster.now - since, id).toBeLessThanOrEqual(preemptionDelay + 2 * stopMs);
      }
    }
    expect(cluster.faults).toEqual([]);
  },
);
