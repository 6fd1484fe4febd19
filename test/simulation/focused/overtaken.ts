// Overlapping small jobs without a guarantee or a priority, so that nothing excuses `8-overtaken`.
// The gang starts only if capacity is reserved for it.
import { dice } from "../../batch/support/cluster.js";
import { minute, type Scenario } from "../scenario.js";
import { equalNodes, jobOf } from "./parts.js";

export function generateOvertaken(seed: number): Scenario {
  const { int, pick } = dice(seed);
  const [count, every] = [int(2, 3), int(2, 4) * minute];
  const small = { gpu: int(1, 2), runs: int(2, 4) * every + 30, every, user: "cy" };
  const large = { count, at: int(5, 15) * minute, runs: minute };
  return {
    nodes: equalNodes(count),
    queues: ["root", "root.a", "root.b"].map((path) => ({ path })),
    jobs: [jobOf("s", "root.a", small), jobOf("large", pick("root.a", "root.b"), large)],
    events: [],
    replays: [],
  };
}
