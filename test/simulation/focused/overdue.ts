// Victims take hours to stop, and do not declare it. Each restarts on its part of a node before the
// rest is free, unless the owner waits for them.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateOverdue(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick } = random;
  const [count, gpu, stopsAfter] = [
    int(1, 3),
    pick(4, 4, 2),
    pick(20 * minute, 3 * hour, 5 * hour),
  ];
  const borrowers = range((8 * count) / gpu).map((i) =>
    jobOf(`v${i}`, "root.b", {
      at: i * 11 * minute,
      gpu,
      stopsAfter: stopsAfter + i,
      runs: 200 * hour,
    }),
  );
  const owner = { at: 3 * hour, runs: hour, ...pick({}, { gang: {} }, { count: 2, gpu: 4 }) };
  return {
    nodes: equalNodes(count),
    queues: [{ path: "root" }, { path: "root.a", guaranteed: { gpu: 8 } }, { path: "root.b" }],
    jobs: [...borrowers, jobOf("owner", "root.a", owner)],
    events: [],
    replays: [drawReplay(random)],
  };
}
