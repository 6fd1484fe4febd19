// Many users wait at their limit, ahead of a job that needs the node which later small jobs share.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { equalNodes, jobOf } from "./parts.js";

export function generateLimitedUsers(seed: number): Scenario {
  const { int, oneIn, pick } = dice(seed);
  const users = int(8, 16);
  const job = (id: string, user: string, runs: number, more: object) =>
    jobOf(id, "root.lab", { user, runs, limit: runs, ...more });
  const backlog = range(4 * users).map((i) => {
    const count = i < users ? 1 : pick(1, 2);
    return job(`heavy${i}`, `heavy${i % users}`, int(6, 9) * hour, {
      count,
      gpu: 8 / count,
      at: i,
    });
  });
  const small = range(24).map((i) =>
    job(`light${i}`, `light${i}`, hour, { gpu: int(1, 2), at: (i + 1) * 30 * minute }),
  );
  const at = int(40, 120) * minute;
  const late = job("late", "late", hour, { at, due: { at: at + hour, check: "8-limited" } });
  const limit = oneIn(2) ? { userMax: { gpu: 8 } } : { userApplications: 1 };
  return {
    nodes: equalNodes(users + 1),
    queues: [{ path: "root" }, { path: "root.lab", ...limit }],
    jobs: [...backlog, ...small, late].sort((a, b) => a.at - b.at),
    events: [],
    replays: oneIn(3) ? [{ kind: "restores", every: 7 }] : [],
    streamsUntil: 12 * hour,
  };
}
