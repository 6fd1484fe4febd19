// A busy team has a backlog of long jobs for one rack, and one of short jobs that accept other nodes
// too. Its holders of the two kinds must not keep an idle team's job out of that rack. In even
// seeds, the short jobs are those of another department, which comes first in queue order.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { equalNodes, jobOf } from "./parts.js";

export function generateBacklogs(seed: number): Scenario {
  const { int, pick, oneIn } = dice(seed);
  const [inRack, others, limit] = [int(2, 4), int(1, 2), int(3, 5) * hour];
  const [idle, busy, brief] =
    seed % 2 === 0
      ? ["root.d.idle", "root.d.busy", "root.e"]
      : ["root.idle", "root.busy", "root.busy"];
  const paths = seed % 2 === 0 ? ["root.d", busy, idle, brief] : [busy, idle];
  const filters = { rack: "r0" };
  const long = range(12 * inRack).map((i) =>
    jobOf(`long${i}`, busy, { gpu: 4, runs: int(limit / 2, limit), limit, filters }),
  );
  const short = range(30 * others).map((i) =>
    jobOf(`short${i}`, brief, { at: 1, runs: int(20, 60) * minute, limit: hour }),
  );
  // It waits for the rack's present holder, and then for the jobs that run there.
  const due = { at: hour + 2 * limit, check: "8-next" };
  const wanted = { at: hour, runs: hour, limit: hour, count: pick(1, 2), filters, due };
  return {
    nodes: equalNodes(inRack + others).map((node, i) =>
      i < inRack ? node : { ...node, rack: "r1" },
    ),
    queues: ["root", ...paths].map((path) => ({ path })),
    jobs: [...long, ...short, jobOf("idle", idle, wanted)],
    events: [],
    replays: oneIn(2) ? [{ kind: "restores", every: int(2, 6) }] : [],
    streamsUntil: due.at + 2 * hour,
  };
}
