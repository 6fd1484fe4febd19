// Gangs declare only their driver, and ask for workers once later jobs fill their leaf. Some workers
// end early and are asked for again. In some seeds, the leaf has to reclaim its guarantee.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { drawReplay, equalNodes, jobOf } from "./parts.js";

export function generateLoneDrivers(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const [count, limit, hasBorrower] = [int(2, 3), pick(undefined, 4 * hour), oneIn(3)];
  const job = (id: string, at: number, fields) =>
    jobOf(id, "root.a", { at, runs: int(10, 40) * minute, limit, ...fields });
  const drivers = range(int(1, 2)).map((i) =>
    job(`spark${i}`, i, {
      groups: [
        { count: 1, size: { gpu: 1 } },
        { count: int(1, 2), size: { gpu: int(3, 4) } },
      ],
      gang: { disruption: "member" },
      driver: { after: int(1, 30) * minute, every: pick(1, 30), startsAlone: true },
    }),
  );
  const borrowers = range(hasBorrower ? count : 0).map((i) =>
    jobOf(`borrower${i}`, "root.b", { at: 3, gpu: 4, runs: 2 * hour }),
  );
  const backlog = range(int(10, 14)).map((i) =>
    job(`later${i}`, 5 + i * pick(1, 1, 3 * minute), {
      count: int(1, 2),
      gpu: pick(1, 2, 4, 5, 6),
    }),
  );
  return {
    nodes: equalNodes(count),
    queues: [
      { path: "root" },
      { path: "root.a", guaranteed: hasBorrower ? { gpu: 6 * count } : undefined },
      { path: "root.b" },
    ],
    jobs: [...drivers, ...borrowers, ...backlog],
    events: range(int(0, 3)).map(() => ({ kind: "fail", job: "spark0", at: int(35, 90) * minute })),
    replays: [drawReplay(random)],
  };
}
