// No job has a run-time limit, so a reservation has to guess, and the guess is wrong. The seeds take
// three such situations in turn.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, minute, type Scenario } from "../scenario.js";
import { type Dice, equalNodes, jobOf } from "./parts.js";

const situations = [wrongPredictions, replacedService, unmarkedHead];

export function generateUnlimited(seed: number): Scenario {
  const random = dice(seed);
  const count = random.int(3, 5);
  const jobs = situations[seed % situations.length](random, count);
  return {
    nodes: equalNodes(count),
    queues: ["root", "root.a", "root.b", "root.c"].map((path) => ({ path })),
    jobs: jobs.sort((a, b) => a.at - b.at),
    events: [],
    replays: random.oneIn(3) ? [{ kind: "restores", every: 7 }] : [],
    streamsUntil: 48 * hour,
  };
}

/** About half of the jobs outlast the mean of the last two. */
function wrongPredictions({ int }: Dice, count: number) {
  const every = Math.round((6 * hour) / (4 * count));
  const due = { at: 44 * hour + 10 * minute, check: "14-predicted" };
  return [
    ...range(Math.floor((48 * hour) / every)).map((i) =>
      jobOf(`small${i}`, "root.a", { gpu: 2, at: i * every, runs: int(240, 480) * minute }),
    ),
    jobOf("wide", "root.b", { count: count - int(0, 1), at: 12 * hour, runs: hour, due }),
  ];
}

/** The gang can never start, because each replica overlaps the next. */
function replacedService({ int, pick }: Dice, count: number) {
  const [every, gpu] = [int(3, 12) * hour, pick(1, 4, 8)];
  const dueAt = (at: number) => ({ at, due: { at, check: "14-service" } });
  return [
    jobOf("wide", "root.b", { count, at: minute, runs: hour }),
    ...range(4).flatMap((i) => [
      jobOf(`replica${i}`, "root.a", {
        gpu,
        isService: true,
        runs: every + minute,
        ...dueAt(i * every),
      }),
      jobOf(`other${i}`, "root.c", { runs: hour, ...dueAt(i * every + hour) }),
    ]),
  ];
}

/** Gangs of one or two queues need the node of a small job that does not end. */
function unmarkedHead({ int }: Dice, count: number) {
  const due = { at: 4 * hour, check: "14-stalled" };
  return [
    jobOf("head", "root.a", { gpu: 1, runs: 200 * hour }),
    ...["b", "c"]
      .slice(int(0, 1))
      .map((name) => jobOf(`wide-${name}`, `root.${name}`, { count, at: minute, runs: hour })),
    jobOf("task", "root.a", { gpu: int(1, 8), at: int(20, 120) * minute, runs: hour, due }),
  ];
}
