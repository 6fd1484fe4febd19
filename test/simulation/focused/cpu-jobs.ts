// Two teams are guaranteed only GPUs. The jobs of one hold the cores of every node without using a
// GPU, and the other needs cores for a job within its guarantee.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, jobOf } from "./parts.js";

export function generateCpuJobs(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick } = random;
  const [count, vcore, members] = [int(1, 2), pick(8, 16), pick(1, 1, 2)];
  const guaranteed = { gpu: 4 * count };
  const leaf = pick("root.a", "root.a.x");
  const sized = (count: number, size) => ({ count, groups: [{ count, size }] });
  return {
    nodes: range(count).map((i) => ({ id: `n${i}`, size: { gpu: 8, vcore: 16 }, rack: "r0" })),
    queues: [
      { path: "root" },
      { path: "root.a", guaranteed },
      ...(leaf === "root.a" ? [] : [{ path: leaf, ...pick({}, { guaranteed }) }]),
      { path: "root.b", guaranteed },
    ],
    jobs: [
      ...range(Math.ceil((16 * count) / vcore / members)).map((i) =>
        jobOf(`cpu${i}`, leaf, { at: i, runs: 9 * hour, ...sized(members, { vcore }) }),
      ),
      jobOf("owner", "root.b", {
        at: int(10, 90) * minute,
        runs: hour,
        ...sized(pick(1, 2), { gpu: int(1, 2), vcore: int(2, 8) }),
      }),
    ],
    events: [],
    replays: [drawReplay(random)],
  };
}
