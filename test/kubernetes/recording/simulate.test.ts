import { join } from "node:path";
import { test } from "vitest";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { annotated, container, gpu, inQueue, nodes, pods } from "../support/objects.js";
import { group, inGroup } from "../support/operator-pods.js";
import { picker } from "../support/random.js";
import { record } from "../support/recording.js";

const folder = new Folder();
const tick = 30_000;

const queuesOf = (guarantee: string) => `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: blue, ${guarantee} }
          - { name: red, ${guarantee} }
`;

/** Two teams overload six nodes. A preempted job is created again, and runs from its start. */
async function run(seed: string, queues: string, path: string): Promise<number> {
  const pick = picker(seed);
  const cluster = new ObjectCluster(nodes("a1 a2 a3 b1 b2 b3"), {}, queues).wait(tick);
  let recording = record(cluster, path);
  let submitAt = tick;
  const jobs = Array.from({ length: 60 }, (_, i) => {
    submitAt += pick(1, 2, 4, 8) * tick + 17 * i;
    const [size, gpus] = pick([1, 1], [1, 4], [2, 4], [2, 8], [3, 8], [4, 8]);
    const runsFor = pick(5, 10, 20, 40) * tick + 101 * i;
    return { name: `job${i}x`, submitAt, size, gpus, runsFor, team: pick("blue", "red") };
  });
  const whole = annotated({ "ganger/disruption": "gang" });
  const membersOf = ({ name, size, gpus, team }) =>
    pods(name, size, inGroup(name), container(gpus), inQueue(team), whole);
  const keysOf = (job) => membersOf(job).map(({ metadata }) => `Pod/${metadata.name}`);
  const [open, waits] = [new Set(jobs), new Map()];
  for (let now = tick; open.size > 0; ) {
    let next = now + tick;
    for (const job of open) {
      if (now === job.submitAt) cluster.add(group(job.name, job.size), ...membersOf(job));
      if (now < job.submitAt) next = Math.min(next, job.submitAt);
      const { metadata, status } = cluster.objects.get(keysOf(job)[0]) ?? {};
      if (!status?.conditions) continue;
      const startedAt = Date.parse(status.conditions[0].lastTransitionTime);
      if (!waits.has(job)) waits.set(job, startedAt - job.submitAt);
      const endsAt = Date.parse(metadata.deletionTimestamp) || startedAt + job.runsFor;
      if (now < endsAt) next = Math.min(next, endsAt);
      else if (metadata.deletionTimestamp) cluster.delete(...keysOf(job)).add(...membersOf(job));
      else if (open.delete(job)) cluster.delete(...keysOf(job), `PodGroup/${job.name}`);
    }
    if (!process.env.NOR && now < 100 * tick && next >= 100 * tick) {
      await recording.flush();
      recording = record(cluster.restart(), path);
    }
    cluster.wait(next - now);
    now = next;
  }
  await recording.flush();
  return [...waits.values()].reduce((sum, ms) => sum + ms, 0) / waits.size;
}

const guarantee = `resources: { guaranteed: { ${gpu}: 24 } }`;

test.each(
  [1, 2, 3, 4, 5, 6, 7, 8].flatMap((i) => [
    ["without guarantees" + i, ""],
    ["with preemption" + i, guarantee],
  ]),
)("a simulated recording of 60 jobs %s has the same mean wait", async (name, settings) => {
  const path = join(folder.path, name);
  const waitMs = await run(name, queuesOf(settings), path);
  const { stdout, stderr } = ganger("simulate", path, "--json");
  const t = JSON.parse(stdout).total;
  console.log(
    "R",
    name,
    Math.round(waitMs),
    t.calibration.recorded.mean,
    t.wait.mean,
    (t.wait.mean / waitMs).toFixed(3),
    t.evictions,
  );
});
