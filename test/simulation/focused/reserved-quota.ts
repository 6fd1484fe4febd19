// A gang that needs most nodes reserves its queue's maximum, and long tasks wait behind it. With
// `foreignPods`, the gang may then no longer fit, and must free the quota.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateReservedQuota(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick } = random;
  const [count, gpu] = [int(2, 3), pick(4, 6, 8)];
  const job = (id: string, hours: number, more: object) =>
    jobOf(id, "root.a", { gpu: 1, runs: hours * hour, limit: hours * hour, ...more });
  return {
    nodes: equalNodes(count + int(0, 1)),
    queues: [{ path: "root" }, { path: "root.a", max: { gpu: count * gpu } }],
    jobs: [
      job("running", int(2, 5), {}),
      job("gang", 1, { count, gpu, at: 1 }),
      ...range(int(1, 3)).map((i) => job(`task${i}`, int(6, 9), { at: 2 + i })),
    ],
    events: [],
    replays: [drawReplay(random)],
  };
}
