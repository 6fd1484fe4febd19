// A stream of jobs would postpone one job for ever, but for aging, distrust or suspension.
// The seeds take the three in turn. They are long seeds with few jobs, which end soon after the
// bound of the check that they aim at.
import { dice, range } from "../../batch/support/cluster.js";
import { hour, type JobSpec, minute, type Scenario } from "../scenario.js";
import { type Dice, equalNodes, jobOf } from "./parts.js";

const causes = [smallerShare, overruns, higherPriority];

export function generatePostponed(seed: number): Scenario {
  const random = dice(seed);
  const { jobs, ...rest } = causes[seed % causes.length](random);
  return {
    queues: ["root", "root.a", "root.b"].map((path) => ({ path })),
    jobs: jobs.filter(({ at }) => at < rest.streamsUntil).sort((a, b) => a.at - b.at),
    events: [],
    replays: random.oneIn(3) ? [{ kind: "restores", every: 7 }] : [],
    ...rest,
  };
}

/** Three days of jobs that would keep `busy` nodes in use. */
function stream(name: string, queue: string, runs: number, busy: number, more = {}): JobSpec[] {
  const every = Math.round(runs / busy);
  return range(Math.ceil((72 * hour) / every)).map((i) =>
    jobOf(`${name}${i}`, queue, { at: i * every, runs, limit: runs, user: name, ...more }),
  );
}

const postponed = (count: number, at: number) =>
  jobOf("postponed", "root.a", { count, at, runs: hour, limit: hour });

/** A service keeps the share of its queue above that of a sibling with a backlog. */
function smallerShare({ int }: Dice) {
  const [free, runs] = [int(1, 2), int(20, 32) * 15 * minute];
  const count = free + int(1, 2);
  const jobs = [
    jobOf("service", "root.a", { count, runs: 200 * hour }),
    ...range(free + 1).map((i) => jobOf(`backlog${i}`, "root.b", { runs, limit: runs })),
    ...stream("sibling", "root.b", runs, free),
    postponed(int(1, free), int(10, 180) * minute),
  ];
  return { nodes: equalNodes(count + free), jobs, streamsUntil: 72 * hour };
}

/** Jobs that understate their limits overlap, and each seems to end before the gang could start. */
function overruns({ int, pick }: Dice) {
  const [count, runs] = [int(3, 4), int(20, 32) * 15 * minute];
  const jobs = [
    ...stream("late", pick("root.a", "root.b"), runs, 1.5, { limit: pick(1, 10) * minute }),
    postponed(count, int(10, 180) * minute),
  ];
  return { nodes: equalNodes(count), jobs, streamsUntil: 72 * hour };
}

/** Urgent jobs overlap, so the gang never starts. Only brief jobs can backfill its idle nodes. */
function higherPriority({ int, pick }: Dice) {
  const [count, runs] = [int(3, 5), int(12, 24) * 15 * minute];
  const other = { at: int(4, 6) * hour, runs: 8 * hour, limit: 8 * hour };
  const jobs = [
    ...stream("urgent", "root.a", runs, 1.5, { priority: 5 }),
    postponed(count, int(10, 180) * minute),
    jobOf("other", pick("root.a", "root.b"), other),
    ...stream("brief", pick("root.a", "root.b"), 10 * minute, 1 / 30),
  ];
  return { nodes: equalNodes(count), jobs, streamsUntil: 40 * hour };
}
