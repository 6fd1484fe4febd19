// Ordinary seeds rarely drain the node of a held place, or restart two gangs at once. Here gangs
// fill their queue while work waits, lose one member or all, and then lose nodes.
import { dice } from "../../batch/support/cluster.js";
import { type ClusterEvent, type JobSpec, minute, type Scenario } from "../scenario.js";

const failsAt = 10 * minute;
const range = (length: number) => Array.from({ length }, (_, i) => i);

export function generateRepairs(seed: number): Scenario {
  const { int, pick, oneIn } = dice(seed);
  const size = { gpu: pick(8, 8, 4) };
  const job = (id: string, at: number, queue: string, count: number): JobSpec => ({
    id,
    at,
    queue,
    groups: [{ count, size }],
    runs: int(30, 60) * minute,
  });
  const gangs = range(int(2, 3)).map((i) => ({
    ...job(`g${i}`, 0, "root.a", int(2, 3)),
    gang: { disruption: pick("gang", "member") },
  }));
  const used = { gpu: gangs.reduce((sum, { groups }) => sum + groups[0].count * size.gpu, 0) };
  const usedNodes = Math.ceil(used.gpu / 8);
  const restarts = oneIn(2);
  const nodes = range(usedNodes + (restarts ? 0 : int(1, 2))).map((i) => ({
    id: `n${i}`,
    size: { gpu: 8 },
    rack: `r${i % 2}`,
  }));
  const rivals = range(int(1, 2)).map((i) =>
    job(`w${i}`, minute, pick("root.a", "root.a", "root.b"), int(1, 2)),
  );
  const failures = gangs.flatMap(({ id, groups }) => {
    const failure = { kind: "fail", at: failsAt, job: id, replacedAfter: pick(30, 2 * minute) };
    return range(restarts ? groups[0].count : 1).map(() => failure as ClusterEvent);
  });
  const losses = range(int(1, usedNodes)).map(() => ({
    kind: pick("drain", "lose"),
    at: failsAt + int(1, 20),
    node: pick(...nodes).id,
    backAfter: pick(minute, 20 * minute),
  }));
  const scenario = {
    nodes,
    queues: [{ path: "root" }, { path: "root.a", max: used }, { path: "root.b" }],
    jobs: [...gangs, ...rivals],
    events: [
      ...failures,
      ...losses.filter((a, i) => losses.findIndex((b) => a.node === b.node) === i),
    ],
    replays: [{ kind: pick("queries", "restores", "recovery", "recordedRecovery"), every: 1 }],
  };
  return scenario as Scenario;
}
