// A sweep of parts fills every device, and has turned over, so that its newest runs lie on different
// devices. It borrows less than a node, and a node has more runs than the exhaustive search takes.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { jobOf } from "./parts.js";

export function generateSharedSweep(seed: number): Scenario {
  const { int, pick, oneIn } = dice(seed);
  const [devices, share] = [int(7, 8), pick(250, 250, 200)];
  const [perDevice, count, at] = [1000 / share, int(1, 2), int(40, 90) * minute];
  const sized = (count: number, share: number) => ({ count, groups: [{ count, size: { share } }] });
  const run = (id: string, at: number, runs: number) =>
    jobOf(id, "root.a", { at, runs, ...sized(1, share) });
  return {
    nodes: [{ id: "n0", size: { gpu: 8, share: 1000 * devices }, rack: "r0" }],
    queues: [
      { path: "root" },
      { path: "root.a", guaranteed: { share: 1000 * (devices - count) } },
      { path: "root.b", guaranteed: { share: 1000 * count } },
    ],
    jobs: [
      // The first run of each device ends early, and a later one takes its place.
      ...range(devices * perDevice).map((i) =>
        run(`run${i}`, i, i % perDevice === 0 ? 10 * minute : 9 * hour),
      ),
      ...range(devices).map((i) => run(`later${i}`, int(15, 35) * minute, 9 * hour)),
      jobOf("owner", "root.b", {
        at,
        runs: hour,
        due: { at: at + 5 * minute, check: "6-devices" },
        ...sized(count, pick(1000, 1000, 3 * share)),
      }),
    ],
    events: [],
    replays: oneIn(2) ? [{ kind: "restores", every: int(2, 6) }] : [],
    streamsUntil: at + hour,
  };
}
