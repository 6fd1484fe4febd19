// Jobs that need all their members, and each get only some: drivers whose totals fit only in sum,
// or gangs that fill the cluster and then lose nodes for good.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateDeadlocks(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const [counts, hasDrivers] = [range(int(2, 3)).map(() => int(2, 3)), oneIn(2)];
  const members = counts.reduce((sum, count) => sum + count);
  const gangs = counts.map((count, i) => {
    const common = {
      at: i,
      priority: pick(0, 0, 0, 0, 1),
      stopsAfter: pick(5, 5, 90, 3 * hour),
      policy: pick(undefined, { allowPreemptOther: false }),
    };
    const withDriver = {
      groups: [
        { count: 1, size: { gpu: 1 } },
        { count, size: { gpu: 5 } },
      ],
      driver: { after: 20, every: pick(1, 30) },
      gang: { disruption: pick(undefined, "member", "gang") },
      runs: int(10, 40) * minute,
    };
    const plain = { gang: { disruption: "member", minGroups: pick(undefined, undefined, 1) } };
    const fields = hasDrivers ? withDriver : { count, ...plain };
    return jobOf(`g${i}`, pick("root.a", "root.b"), { ...common, ...fields });
  });
  // A node has space for one worker of 5 GPUs, so the smallest cluster that admits all is too small.
  const nodes = equalNodes(hasDrivers ? Math.ceil((5 * members + counts.length) / 8) : members);
  const lost = hasDrivers ? [] : nodes.filter((_, i) => i % 2 === 1 && !oneIn(4));
  const guaranteed = () => pick(undefined, undefined, { gpu: pick(8, 16, 24) });
  const scenario: Scenario = {
    nodes,
    queues: [
      { path: "root" },
      { path: "root.a", guaranteed: guaranteed() },
      { path: "root.b", guaranteed: guaranteed() },
    ],
    jobs: [
      ...gangs,
      ...range(int(0, 2)).map((i) => jobOf(`t${i}`, "root.b", { at: 5, gpu: 2, runs: hour })),
    ],
    events: lost.map(({ id }) => ({ kind: "lose", at: 10 * minute, node: id })),
    replays: [drawReplay(random)],
  };
  if (oneIn(3)) for (const gang of gangs) gang.isService = !oneIn(4);
  return scenario;
}
