import { expect, test } from "vitest";
import { slow, testMany } from "../../support/tiers.js";
import { expectStart } from "../support/both-forms.js";
import {
  Cluster,
  day,
  dice,
  hour,
  minute,
  nodesOf,
  range,
  seeds,
  selecting,
} from "../support/cluster.js";

// The extra seeds have two holders whose nodes or headroom overlap.
testMany([...seeds(8), 48, 85, 96, 258])(
  "B-31 a holder starts no later than its reserved time: seed %i",
  slow,
  (seed) => {
    const { int, pick } = dice(seed);
    const nodes = range(6).map((i) => ({
      size: { gpu: pick(8, 12), vcore: pick(8, 16) },
      attributes: { rack: `r${i % 2}` },
    }));
    const cluster = new Cluster(
      nodes,
      { a: { max: { gpu: pick(48, 99) } }, b: {} },
      { constraints: true },
    );
    for (const i of range(40)) {
      const runs = int(1, 60) * minute;
      const tags = pick(undefined, undefined, selecting({ rack: "r0" }));
      const groups = pick([1], [1], [3], [2, 1]).map((count) => [
        count,
        { gpu: int(1, 8), vcore: int(1, 8) },
        tags,
      ]);
      const options = {
        runs,
        limit: runs * int(1, 3),
        spec: pick(undefined, { topology: { required: "rack" } }),
      };
      cluster.later(i * minute, () => cluster.gang(`j${i}`, pick("a", "b"), groups, options));
    }
    const promised = new Map();
    cluster.observe = () => {
      for (const { applicationID: id, startAt, nodes: held } of cluster.partition.reservations ??
        []) {
        const [first] = [...cluster.jobs.values()].filter(
          (job) => job.queue === cluster.jobs.get(id).queue && job.startedAt === undefined,
        );
        if (held.length > 0 && first.id === id)
          promised.set(id, Math.min(startAt, promised.get(id) ?? startAt));
      }
    };
    cluster.wait(5 * day);
    expect(promised.size).toBeGreaterThan(0);
    expect([...promised].filter(([id, at]) => !(cluster.jobs.get(id).startedAt <= at))).toEqual([]);
  },
);

test.each(seeds(6))("B-24 a stream of jobs that end starves no gang: seed %i", slow, (seed) => {
  const { int, pick } = dice(seed);
  const queues = {
    p: { max: { gpu: pick(24, 99) }, maxApplications: pick(0, 4), queues: { a: {}, b: {} } },
    c: {},
  };
  const cluster = new Cluster(nodesOf(3, 8), queues, { timing: { gangClaimTimeoutMs: hour } });
  const submit = (i) => {
    cluster.gang(`j${i}`, pick("p.a", "p.b", "c"), [[int(1, 2), int(1, 3)]], {
      runs: pick(5, 20, 200) * minute,
      user: pick("ada", "bob"),
    });
    if (cluster.jobs.get("g")?.startedAt === undefined)
      cluster.later(int(5, 30) * minute, () => submit(i + 1));
  };
  submit(0);
  cluster.wait(3 * hour);
  cluster.gang("g", "p.a", [[3, 8]], { runs: minute });
  expectStart(cluster, "g", day);
});
