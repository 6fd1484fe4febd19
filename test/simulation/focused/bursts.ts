// Tenants with dynamic queues evict for their fair share in bursts, until their budget of lost work
// runs out. Each pause deletes their queues, and must not refill it.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateBursts(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const nodes = equalNodes(int(2, 4));
  const budget = { "preemption.lostworkbudget": pick("0.02%", "0.1%", "0.3%") };
  const parents = oneIn(3) ? ["root.team"] : [];
  const tenants = ["a", "b"].slice(0, int(1, 2)).map((name) => `${parents[0] ?? "root"}.${name}`);
  // Without the property, the template leaves a tenant the budget of its parent.
  const properties = oneIn(2) ? budget : {};
  // Each filler ends before the next burst, so a tenant without a budget also empties its queue.
  const burstAt = (i: number) => i * 3 * hour;
  const jobs = range(int(3, 4)).flatMap((i) => [
    jobOf(`filler${i}`, "root.busy", {
      at: burstAt(i),
      groups: [{ count: nodes.length, size: { gpu: 8 } }],
      runs: 90 * minute,
    }),
    jobOf(`burst${i}`, pick(...tenants), {
      at: burstAt(i) + int(20, 70) * minute,
      groups: [pick({ count: 1, size: { gpu: 8 } }, { count: 2, size: { gpu: 4 } })],
      runs: int(5, 15) * minute,
      isPlacedByTags: oneIn(2),
    }),
  ]);
  // The new template comes during a pause or a burst, and so meets deleted and existing leaves.
  const queue = { path: tenants[0], max: { gpu: 4 } };
  return {
    nodes,
    queues: [
      { path: "root", properties: { "fairshare.reclaim": "enabled", ...budget } },
      { path: "root.busy", properties: budget },
      ...parents.map((path) => ({ path, isDynamic: true })),
      ...tenants.map((path) => ({ path, isDynamic: true, properties })),
    ],
    jobs,
    events: oneIn(2) ? [{ kind: "reload", at: burstAt(2) + pick(0, 25, 50) * minute, queue }] : [],
    replays: [drawReplay(random)],
  };
}
