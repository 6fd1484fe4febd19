import { expect, test } from "vitest";
import { constraintsHost, podTags } from "../../../src/constraints/index.js";
import { testMany } from "../../support/tiers.js";
import {
  affinity,
  Cluster,
  dice,
  hour,
  nodesOf,
  range,
  seeds,
  selecting,
} from "../support/cluster.js";

/** The same filters without any hint, so that a forecast ends allocations one by one. */
function withoutHints({ conditionsOf }) {
  return {
    conditionsOf: (...call) => {
      const { key = "any", refuse = () => undefined, heeds } = conditionsOf(...call) ?? {};
      return { key, refuse, heeds };
    },
  };
}

const apart = affinity("podAntiAffinity", "g", "kubernetes.io/hostname");
const spread = podTags({
  labels: { job: "g" },
  constraints: {
    topologySpreadConstraints: [
      {
        topologyKey: "rack",
        maxSkew: 1,
        whenUnsatisfiable: "DoNotSchedule",
        labelSelector: { matchLabels: { job: "g" } },
      },
    ],
  },
});

testMany(seeds(60))(
  "counting finds the same start time as ending all work in turn: seed %i",
  (seed) => {
    const startWith = (host) => {
      const { int, pick } = dice(seed);
      const size = { gpu: 8, vcore: 8 };
      const nodes = range(12).map((i) => ({ size, attributes: { rack: `r${i % 2}` } }));
      const cluster = new Cluster(nodes, undefined, { host });
      for (const i of range(24)) {
        const tags = int(1, 60) === 1 ? podTags({ labels: { job: "g" } }) : undefined;
        const options = { on: [1 + (i >> 1)], limit: int(1, 9) * hour, tags };
        cluster.tasks(`t${i}`, "a", 1, { gpu: 4, vcore: int(1, 4) }, options);
      }
      const tags = pick(undefined, apart, spread, selecting({ rack: "r0" }));
      const workers = [int(2, 4), { gpu: pick(2, 4, 8), vcore: pick(1, 8) }, tags];
      const launcher = [1, { vcore: int(1, 8) }, pick(tags, undefined)];
      const spec =
        tags === spread ? undefined : pick(undefined, { topology: { required: "rack" } });
      cluster.gang("g", "a", pick([workers], [workers, launcher], [launcher, workers]), { spec });
      const [{ startAt, isFirm, spare }] = cluster.partition.reservations;
      return { startAt, isFirm, spare };
    };
    expect(startWith(constraintsHost())).toEqual(startWith(withoutHints(constraintsHost())));
  },
);

test.each([
  [
    "a launcher",
    [
      [2, 8],
      [1, 1],
    ],
  ],
  ["anti-affinity", [[2, 8, apart]]],
])("the forecast of a gang with %s leaves most nodes untouched", (_, groups) => {
  const { conditionsOf } = constraintsHost();
  let changed = [];
  const watching = (ask, sites, replaced) => {
    ({ changed } = sites);
    return conditionsOf(ask, sites, replaced);
  };
  const cluster = new Cluster(nodesOf(100, 8), undefined, { host: { conditionsOf: watching } });
  cluster.tasks("full", "a", 100, 8, { limit: hour });
  cluster.gang("g", "a", groups);
  expect(cluster.partition.reservations).toMatchObject([{ startAt: hour, isFirm: true }]);
  expect(new Set(changed).size).toBeLessThan(10);
});
