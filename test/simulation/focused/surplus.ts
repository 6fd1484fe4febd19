// A gang needs a few large members, and fills the cluster or its quota with small surplus ones. It
// then loses nodes, or raises its minimum, while other jobs run and wait.
import { dice, range } from "../../batch/support/cluster.js";
import { type ClusterEvent, hour, type JobSpec, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateSurplus(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const nodes = equalNodes(int(3, 5)).map((node, i) => ({ ...node, rack: `r${Number(i > 2)}` }));
  const common = () => ({
    priority: pick(0, 0, 0, 1),
    stopsAfter: pick(5, 5, 5, 90, hour),
    policy: pick(undefined, undefined, { allowPreemptOther: false as const }),
  });
  const elastic = (id: string, queue: string): JobSpec =>
    jobOf(id, queue, {
      ...common(),
      at: int(0, 2),
      groups: [
        { count: int(1, 2), size: { gpu: pick(8, 6, 4, 2) } },
        { count: 1, size: { gpu: pick(4, 4, 3) } },
      ],
      gang: {
        surplus: int(3, 6),
        disruption: pick(undefined, "member"),
        topology: pick(undefined, undefined, { required: "rack" }),
        minGroups: pick(undefined, undefined, undefined, 2),
      },
    });
  const gangs = [elastic("e0", "root.a"), ...(oneIn(3) ? [elastic("e1", "root.b")] : [])];
  const others = range(int(0, 3)).map((i) =>
    jobOf(`t${i}`, pick("root.a", "root.b"), {
      ...common(),
      at: pick(0, 5, 5 * minute),
      count: pick(1, 1, 2),
      gpu: pick(2, 4, 8),
      runs: int(10, 60) * minute,
      limit: pick(undefined, hour),
    }),
  );
  const events = range(int(1, 3)).map((i): ClusterEvent => {
    const at = 10 * minute + i * pick(1, 20, 10 * minute);
    if (oneIn(4)) return { kind: "edit", at, job: "e0", newMembers: 1, growsFirst: true };
    return { kind: "lose", at, node: nodes[i].id, backAfter: pick(20 * minute, hour) };
  });
  const guaranteed = () => pick(undefined, { gpu: pick(8, 16, 24) });
  return {
    nodes,
    queues: [
      { path: "root" },
      {
        path: "root.a",
        guaranteed: guaranteed(),
        max: pick(undefined, undefined, { gpu: 24 }),
        properties: oneIn(4) ? { "preemption.withinqueue": "enabled" } : {},
      },
      { path: "root.b", guaranteed: guaranteed() },
    ],
    jobs: [...gangs, ...others],
    events,
    replays: [drawReplay(random)],
  };
}
