// All jobs keep to their limits, so a blocked gang has one right start time. Odd seeds give it a
// choice of flavors. In even seeds a window closes nodes that would otherwise be spare.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateKnownEnds(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick } = random;
  const nodes = equalNodes(int(4, 5));
  const flavors = seed % 2 ? ["fast", "slow"] : undefined;
  const job = (id: string, at: number, runs: number, more = {}) =>
    jobOf(id, "root.a", { at, runs, limit: runs, ...more });
  // A task that ends early can make the other flavor the better one.
  const tasks = range(nodes.length - 1).map((i) =>
    job(`task${i}`, i, int(3, 9) * 10 * minute, flavors && { limit: int(90, 180) * minute }),
  );
  const closed = flavors ? [] : nodes.slice(0, int(1, 2));
  for (const node of closed) node.windows = [{ at: 2 * hour, lasts: int(1, 4) * hour }];
  for (const [i, node] of nodes.entries()) node.model = flavors?.[i % 2];
  const count = flavors ? 2 : nodes.length - closed.length;
  const later = range(flavors ? pick(0, 0, 1) : int(1, 3)).map((i) =>
    job(`later${i}`, int(2, 20) * minute, pick(5 * minute, 3 * hour, 5 * hour), {
      gpu: pick(4, 8),
    }),
  );
  return {
    nodes,
    queues: [{ path: "root" }, { path: "root.a" }],
    jobs: [...tasks, job("gang", minute, 3 * hour, { count }), ...later].sort(
      (a, b) => a.at - b.at,
    ),
    events: [],
    replays: [drawReplay(random)],
    flavors,
    firmStarts: true,
  };
}
