// A gang fills the cluster beside a backlog, and a window takes one of its nodes: for a reboot, or
// for good, until a spare node opens. The gang must restart as soon as it has enough nodes again.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateNotices(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const [count, at, lasts] = [int(2, 4), int(2, 50) * minute, int(2, 4) * minute];
  const [nodes, isReboot] = [equalNodes(count + 1), oneIn(2)];
  nodes[count].windows = [{ at: 0, ...(!isReboot && { lasts: at + lasts }) }];
  const gang = jobOf("gang", "root.a", {
    count,
    gang: { disruption: pick("gang", "gang", "member") },
    runs: 2 * hour,
    limit: 2 * hour,
    stopsAfter: pick(5, 20, 90),
  });
  const backlog = range(count).map((i) =>
    jobOf(`w${i}`, pick("root.a", "root.b"), { at: minute, runs: 8 * hour }),
  );
  const windows = [{ at, evict: true, ...(isReboot && { lasts }) }];
  return {
    nodes,
    queues: [{ path: "root" }, { path: "root.a" }, { path: "root.b" }],
    jobs: [{ ...gang, due: { at: at + lasts, check: "7-notice" } }, ...backlog],
    events: [{ kind: "announce", at, node: `n${int(0, count - 1)}`, windows }],
    replays: [oneIn(4) ? { kind: "recordedRecovery", every: 1 } : drawReplay(random)],
  };
}
