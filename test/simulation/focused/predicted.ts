// Users with a history submit jobs without limits in the hours before windows. Some windows do not
// evict, some jobs cannot be evicted, and some run far longer than predicted.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generatePredicted(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const nodes = equalNodes(int(2, 3)).map((node) => ({
    ...node,
    windows: [{ at: int(4, 6) * hour, lasts: int(1, 2) * hour, evict: !oneIn(4) }],
  }));
  const history = range(4).map((i) =>
    jobOf(`past${i}`, "root.a", {
      gpu: 1,
      user: `u${i % 2}`,
      runs: int(5, 55) * minute,
      limit: hour,
    }),
  );
  const jobs = range(int(4, 9)).map((i) =>
    jobOf(`j${i}`, pick("root.a", "root.b"), {
      at: int(6, 33) * 10 * minute,
      count: pick(1, 1, 2),
      gpu: pick(4, 8),
      user: pick("u0", "u0", "u1", "u1", "new"),
      runs: pick(10, 30, 30, 240) * minute,
      ...(oneIn(6) && { policy: { neverPreempt: true } }),
    }),
  );
  return {
    nodes,
    queues: [{ path: "root" }, { path: "root.a", guaranteed: { gpu: 8 } }, { path: "root.b" }],
    jobs: [...history, ...jobs].sort((a, b) => a.at - b.at),
    events: [],
    replays: [drawReplay(random)],
  };
}
