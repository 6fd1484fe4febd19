// A gang is to start when some jobs with limits end, and an owner's brief jobs must not change that.
// In odd seeds they pass it with generous limits, and in even seeds one takes its reservation.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { type Dice, equalNodes, jobOf } from "./parts.js";

export function generatePassed(seed: number): Scenario {
  const random = dice(seed);
  const [count, startAt] = [random.int(3, 5), random.int(4, 7) * hour];
  const { nodes, jobs, check } = (seed % 2 ? briefPasses : takeover)(random, count, startAt);
  const gang = job("gang", "root.b", minute, hour, { count, due: { at: startAt, check } });
  return {
    nodes: equalNodes(nodes),
    queues: [
      { path: "root" },
      { path: "root.a", guaranteed: { gpu: 8 } },
      ...["root.b", "root.c", "root.d"].map((path) => ({ path })),
    ],
    jobs: [...jobs, gang].sort((a, b) => a.at - b.at),
    events: [],
    replays: random.oneIn(2) ? [{ kind: "restores", every: random.int(1, 3) }] : [],
    streamsUntil: 30 * hour,
  };
}

const job = (id: string, queue: string, at: number, runs: number, more = {}) =>
  jobOf(id, queue, { at, runs, limit: runs, user: id, ...more });

/** The end of `wide`, if it is there, offers the gang a later start on other nodes. */
function briefPasses({ int, pick }: Dice, count: number, startAt: number) {
  const others = pick(0, 1, count);
  const brief = { gpu: pick(1, 8), limit: pick(undefined, 16 * hour, 24 * hour) };
  const jobs = [
    job("first", "root.c", 0, startAt),
    ...(others > 0 ? [job("wide", "root.c", 0, 14 * hour, { count: others })] : []),
    ...range(int(1, 3)).map((i) =>
      job(`brief${i}`, "root.a", (i + 1) * hour, int(5, 40) * minute, brief),
    ),
    ...range(int(1, 4)).map((i) =>
      job(`filler${i}`, "root.d", int(5, 60) * minute, pick(8, 20) * hour, { gpu: pick(4, 8) }),
    ),
  ];
  return { nodes: count + others, jobs, check: "8-passed" };
}

/** A later gang waits in the owner's leaf, or in one with a smaller share. */
function takeover({ int, pick }: Dice, count: number, startAt: number) {
  const jobs = [
    job("service", "root.b", 0, 40 * hour, { policy: { neverPreempt: true } }),
    job("first", "root.c", 0, startAt, { count, policy: { neverPreempt: true } }),
    job("victim", "root.c", 0, 3 * hour),
    job("rival", pick("root.a", "root.d"), int(5, 90) * minute, 20 * hour, { count }),
    job("brief", "root.a", int(100, 150) * minute, 10 * minute, { gpu: pick(1, 4, 8) }),
  ];
  return { nodes: count + 2, jobs, check: "8-turn" };
}
