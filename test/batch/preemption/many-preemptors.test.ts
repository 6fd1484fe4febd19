import { expect, test } from "vitest";
import { advance } from "../../../src/index.js";
import { slow } from "../../support/tiers.js";
import { Cluster, dice, guaranteed, minute, range, second, seeds } from "../support/cluster.js";

/** A host that refuses or prefers some nodes, by a tag of the ask. */
const hostWith = (ignoresMembers) => ({
  conditionsOf: ({ tags: { rule } }) => ({
    key: rule,
    ignoresMembers,
    refuse: ({ attributes }) => (rule === "filter" && attributes.rack === "0" ? "rack" : undefined),
    score: rule === "score" ? ({ attributes }) => Number(attributes.rack) : undefined,
  }),
});

test.each(seeds(4))("B-13 deferring releases changes no decision: seed %i", slow, (seed) => {
  const { int, pick, oneIn } = dice(seed);
  const nodes = range(12).map((i) => ({
    size: { gpu: pick(8, 12), vcore: 16 },
    attributes: { rack: `${i % 3}` },
  }));
  const a = { ...guaranteed(64), properties: { "preemption.withinqueue": "enabled" } };
  const p = { max: { gpu: pick(80, 200) }, queues: { a, b: guaranteed(pick(1, 30)), c: {} } };
  const cluster = new Cluster(
    nodes,
    { p },
    {
      host: hostWith(true),
      partition: oneIn(3) ? { nodeSort: { policy: "fair", weights: { gpu: 1 } } } : {},
    },
  );
  const submit = (id, queue) => {
    const size = { gpu: pick(1, 2, 3, 4, 8), vcore: int(1, 5) };
    const tags = { rule: pick("none", "none", "filter", "score") };
    cluster.gang(id, queue, [[int(1, 4), size, tags]], {
      plain: oneIn(2),
      retry: oneIn(2),
      priority: queue === "p.a" ? int(0, 1) : 0,
      stopsAfter: pick(5 * second, minute, 3 * minute, 15 * minute),
    });
  };
  for (const i of range(18)) submit(`borrower${i}`, pick("p.b", "p.c"));
  for (const i of range(12)) cluster.later(int(0, 4) * 20 * second, () => submit(`j${i}`, "p.a"));
  cluster.later(int(40, 200) * second, () => cluster.loseNode(1));
  // The copy has no index, and this host makes each search apply all releases first.
  cluster.observe = ([before, input, now], { response }) =>
    expect(advance({ ...before }, input, now, hostWith(false)).response).toEqual(response);
  cluster.wait(20 * minute);
  expect(cluster.evicted.length).toBeGreaterThan(0);
  expect(cluster.faults).toEqual([]);
});
