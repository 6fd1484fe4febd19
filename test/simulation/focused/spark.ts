// Drivers start just before a gang that needs every node, or the whole quota. Later jobs wait for
// whatever becomes free.
import { dice, range } from "../../batch/support/cluster.js";
import { drawDriver } from "../generate-drivers.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateSpark(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const [count, hasLimits, hasQuota] = [int(2, 4), oneIn(2), oneIn(4)];
  const job = (id: string, at: number, fields) =>
    jobOf(id, hasQuota ? "root.a" : pick("root.a", "root.b"), {
      at,
      runs: int(10, 40) * minute,
      limit: hasLimits ? int(2, 4) * hour : undefined,
      user: id,
      ...fields,
    });
  const jobs = [
    ...range(pick(0, count)).map((i) => job(`old${i}`, 0, { gpu: 5 })),
    ...range(int(1, 2)).map((i) => job(`spark${i}`, 1, drawDriver(random, { gpu: int(3, 4) }))),
    ...range(pick(0, 1, 1)).map(() =>
      job("wide", 5, { count, gpu: pick(8, 8, 7), priority: pick(0, 0, 2) }),
    ),
    ...range(pick(0, 3, 6)).map((i) => job(`later${i}`, 8 + i, { gpu: int(2, 4) })),
    // By then, late workers may have cost their user the gang's trust.
    ...range(pick(0, 3)).map((i) =>
      job(`next${i}`, 85 * minute, {
        ...drawDriver(random, { gpu: 2 }),
        user: pick("spark0", "bob"),
      }),
    ),
  ];
  return {
    nodes: equalNodes(count + Number(hasQuota)),
    queues: [
      { path: "root" },
      { path: "root.a", max: hasQuota ? { gpu: 8 * count } : undefined },
      { path: "root.b" },
    ],
    jobs,
    events: [],
    replays: [drawReplay(random)],
  };
}
