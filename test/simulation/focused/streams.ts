// A wide job waits at the head of its queue, beside a stream of jobs that mostly have no limit. It
// lacks nodes, its queue's maximum or its user's limit, and must start within promise 8's bound.
import { dice } from "../../batch/support/cluster.js";
import { hour, type JobSpec, minute, type Scenario } from "../scenario.js";
import { equalNodes, jobOf } from "./parts.js";

export function generateStreams(seed: number): Scenario {
  const { int, oneIn, pick } = dice(seed);
  const [count, gpu, longest] = [int(2, 4), pick(2, 4), pick(5 * minute, 30 * minute, 2 * hour)];
  const lacks = ["nodes", "max", "userMax"][seed % 3];
  const [crashes, hasLimits] = [oneIn(2), oneIn(3)];
  const at = 2 * longest;
  const due = { at: at + 10 * minute + 4 * longest, check: "8-bound" };
  // The priority puts it at the head of the queue.
  const head = { priority: 1, policy: { allowPreemptOther: false as const } };
  const jobs: JobSpec[] = [
    jobOf("wide", "root.a", { count: count - int(0, 1), at, runs: minute, due, ...head }),
  ];
  // A notebook that never ends is not in its way: it has a node, or a part of the quota, to spare.
  const spare = int(0, 1);
  if (spare > 0) jobs.push(jobOf("notebook", "root.a", { gpu, runs: 200 * hour }));
  for (let time = 0; time <= due.at + longest;) {
    const runs = crashes && oneIn(2) ? 30 : int(longest / 2, longest);
    const user = lacks === "userMax" ? jobs[0].user : `user${int(1, 3)}`;
    const limit = hasLimits && oneIn(3) ? { limit: longest } : {};
    jobs.push(jobOf(`small${jobs.length}`, "root.a", { gpu, at: time, runs, user, ...limit }));
    time += Math.ceil((runs * gpu) / (8 * count));
  }
  return {
    nodes: equalNodes((lacks === "nodes" ? count : 2 * count) + spare),
    queues: [
      { path: "root" },
      { path: "root.a", ...(lacks !== "nodes" && { [lacks]: { gpu: 8 * count + spare * gpu } }) },
    ],
    jobs: jobs.sort((a, b) => a.at - b.at),
    events: [],
    replays: oneIn(2) ? [{ kind: "restores", every: int(1, 7) }] : [],
    streamsUntil: due.at + longest,
  };
}
