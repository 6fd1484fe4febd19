// `classic` and `modern` with their default choices. One queue borrows the cluster, and the others
// reclaim their guarantees from victims that stop at different times.
import { dice, range } from "../../batch/support/cluster.js";
import type { Dice } from "../focused/parts.js";
import { type ClusterEvent, hour, type JobSpec, minute, type Scenario } from "../scenario.js";

export function generateDefaults(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const [hasCpu, hasFilters] = [oneIn(2), oneIn(3)];
  const nodes = range(int(1, 4)).map((i) => ({
    id: `n${i}`,
    size: { gpu: 8, ...(hasCpu && { vcore: pick(16, 32) }) },
    rack: `r${i % 2}`,
  }));
  const owners = ["root.b", "root.c"].slice(0, int(1, 2));
  const share = (nodes.length * pick(4, 8)) / owners.length;
  const guaranteed = { gpu: share, ...(hasCpu && oneIn(2) && { vcore: 2 * share }) };
  const drawJob = (id: string, queue: string, at: number, runs: number): JobSpec => {
    const gang = drawGang(random);
    const size = { gpu: pick(1, 2, 2, 4, 4), ...(hasCpu && { vcore: int(1, 8) }) };
    const groups = [{ count: gang?.workersAfter ? 1 : int(gang ? 2 : 1, 3), size }];
    const filters = hasFilters ? pick({}, {}, { rack: pick(...nodes).rack }, { port: 80 }) : {};
    return { id, queue, at, runs, groups, gang, filters, stopsAfter: pick(1, 10, 30, 120, 900) };
  };
  const jobs = [
    ...range(2 * nodes.length + int(0, 1)).map((i) =>
      drawJob(`a${i}`, "root.a", int(0, minute), pick(1, 3, 8) * hour),
    ),
    ...range(int(1, 3)).map((i) =>
      drawJob(`o${i}`, pick(...owners), int(2 * minute, 7 * minute), pick(1, 10, 60) * minute),
    ),
  ];
  const max = oneIn(4) ? { gpu: nodes.length * 6 } : undefined;
  const scenario: Scenario = {
    options: { profile: pick("classic", "modern") },
    outcomes: { restartAt: oneIn(3) ? int(minute, 10 * minute) : undefined },
    nodes,
    queues: [
      { path: "root" },
      { path: "root.a", max },
      ...owners.map((path) => ({ path, guaranteed })),
    ],
    jobs,
    events: [],
    replays: [],
  };
  scenario.events = drawEvents(random, scenario);
  if (oneIn(3)) return scenario;
  // An ask reserves a node only while the cluster has free capacity in sum.
  nodes.push({ ...nodes[0], id: "drained" });
  scenario.events.push({ kind: "drain", at: 0, node: "drained" });
  return scenario;
}

function drawGang({ int, pick, oneIn }: Dice): JobSpec["gang"] {
  if (oneIn(3)) return undefined;
  const disruption = pick("gang", "member");
  return pick(
    { disruption: "gang" },
    { disruption: "member" },
    { disruption, surplus: 1 },
    { disruption, topology: { required: "rack" } },
    { disruption: "member", surplus: int(1, 3), workersAfter: pick(5, minute) },
    { placeholdersFor: pick(1, 20) },
    { placeholdersFor: pick(1, 20), disruption },
  );
}

function drawEvents({ int, pick, oneIn }: Dice, { nodes, jobs }: Scenario): ClusterEvent[] {
  const queue = pick(
    { path: "root.b", guaranteed: { gpu: 2 } },
    { path: "root.a", max: { gpu: 8 } },
  );
  return [
    { kind: "reload", queue },
    { kind: "lose", node: pick(...nodes).id, backAfter: pick(minute, 15 * minute) },
    ...jobs.map(({ id }) => ({ kind: "fail", job: id, replacedAfter: pick(undefined, 5) })),
  ]
    .filter(() => oneIn(3))
    .map((event) => ({ ...event, at: int(2 * minute, 15 * minute) }) as ClusterEvent);
}
