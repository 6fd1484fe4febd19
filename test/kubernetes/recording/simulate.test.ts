import { join } from "node:path";
import { expect, test } from "vitest";
import { loadWorkload } from "../../../src/cli/input/load-workload.js";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { costly, fewerInCI, slow } from "../../support/tiers.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { annotated, container, gpu, inQueue, merge, nodes, pods } from "../support/objects.js";
import { group, inGroup, inPhase, job, ownedBy } from "../support/operator-pods.js";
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
async function run(seed: string, queues: string, path: string, failoverAt = 0): Promise<number> {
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
  const keysByJob = new Map(
    jobs.map((job) => [job, membersOf(job).map(({ metadata }) => `Pod/${metadata.name}`)]),
  );
  const [open, waits] = [new Set(jobs), new Map()];
  /** When the controller of a job next acts, and how. */
  function stepOf(job): [number, () => unknown] {
    const keys = keysByJob.get(job);
    const { metadata, status } = cluster.objects.get(keys[0]) ?? {};
    if (!metadata)
      return [job.submitAt, () => cluster.add(group(job.name, job.size), ...membersOf(job))];
    if (!status?.conditions) return [Number.POSITIVE_INFINITY, () => {}];
    const startedAt = Date.parse(status.conditions[0].lastTransitionTime);
    if (!waits.has(job)) waits.set(job, startedAt - job.submitAt);
    if (metadata.deletionTimestamp)
      return [
        Date.parse(metadata.deletionTimestamp),
        () => cluster.delete(...keys).add(...membersOf(job)),
      ];
    const ended = keys.map((key) => merge(cluster.objects.get(key), inPhase("Succeeded")));
    return [startedAt + job.runsFor, () => cluster.add(...ended) && open.delete(job)];
  }
  for (let now = tick; open.size > 0;) {
    const [[at, act]] = [...open].map(stepOf).sort(([a], [b]) => a - b);
    const next = Math.min(at, cluster.shim.wakeAt ?? at);
    if (now < failoverAt && next >= failoverAt) {
      await recording.flush();
      recording = record(cluster.restart(), path);
    }
    if (next > now) cluster.wait(next - now);
    else act();
    now = next;
  }
  await recording.flush();
  return [...waits.values()].reduce((sum, ms) => sum + ms, 0) / waits.size;
}

const guarantee = `resources: { guaranteed: { ${gpu}: 24 } }`;
const simulated = (path: string) => JSON.parse(ganger("simulate", path, "--json").stdout);

/** `SEEDS=10` prints the ratios that the performance page reports. */
const seeds = Array.from({ length: Number(process.env.SEEDS ?? 10) }, (_, i) => i + 1);

test.each(
  fewerInCI([
    ["without guarantees", ""],
    ["with preemption", guarantee],
  ]),
)("simulated recordings of 60 jobs %s have the same mean wait", costly, async (name, settings) => {
  const ratios = [];
  for (const seed of seeds) {
    const path = join(folder.path, `${name}${seed}`);
    const waitMs = await run(`${name} ${seed}`, queuesOf(settings), path);
    const { wait, calibration, evictions } = simulated(path).total;
    expect([calibration.recorded.mean, evictions > 0]).toEqual([Math.round(waitMs), !!settings]);
    ratios.push(wait.mean / waitMs);
  }
  if (process.env.SEEDS) console.log(name, ratios.map((ratio) => ratio.toFixed(2)).join(" "));
  expect(Math.abs(ratios.reduce((a, b) => a + b) / ratios.length - 1)).toBeLessThan(0.1);
});

test("a job that spans a change of leader or a preemption is simulated once", slow, async () => {
  const path = join(folder.path, "failover");
  await run("failover", queuesOf(guarantee), path, 100 * tick);
  expect(simulated(path)).toMatchObject({ done: 60, total: { gangs: 60 } });
});

test("the gang of a whole Job is simulated as one unit of preemption", async () => {
  const path = join(folder.path, "whole");
  const cluster = new ObjectCluster(nodes("a1 a2"), {}, queuesOf("")).wait(tick);
  const recording = record(cluster, path);
  const members = pods("train", 2, inGroup("train"), inQueue("blue"), ownedBy("Job", "train"));
  cluster.add(job("train", 2), group("train", 2), ...members).wait(10 * tick);
  const ended = members.map(({ metadata }) => cluster.objects.get(`Pod/${metadata.name}`));
  cluster.add(...ended.map((each) => merge(each, inPhase("Succeeded")))).wait(tick);
  await recording.flush();
  expect(loadWorkload({ file: path }, 1).workload.jobs).toMatchObject([{ disruption: "gang" }]);
});

/** A gang whose pods all run, and then succeed one by one. */
async function recordGang(name: string, podGroup: object, ...links: object[]) {
  const path = join(folder.path, name);
  const cluster = new ObjectCluster(nodes("a1 a2"), {}, queuesOf("")).wait(tick);
  const recording = record(cluster, path);
  const members = pods("train", 4, container(4), inQueue("blue"), ...links);
  cluster.add(podGroup, ...members).wait(10 * tick);
  for (const { metadata } of members)
    cluster
      .add(merge(cluster.objects.get(`Pod/${metadata.name}`), inPhase("Succeeded")))
      .wait(tick);
  await recording.flush();
  return loadWorkload({ file: path }, 1);
}

test.each([
  [2, 2],
  [4, undefined],
])("a recorded gang of four that needs %i keeps its minimum", async (minimum, expected) => {
  const read = await recordGang(`needs-${minimum}`, group("train", minimum), inGroup("train"));
  expect(read.workload.jobs[0].groups.map((it) => [it.members, it.minMember])).toEqual([
    [4, expected],
  ]);
  expect(read.warnings ?? []).toEqual([]);
});

test("a recorded gang with subgroups stays rigid, and a warning names it", async () => {
  const podGroup = {
    apiVersion: "scheduling.volcano.sh/v1beta1",
    kind: "PodGroup",
    metadata: group("train", 2).metadata,
    spec: { minMember: 2, subGroupPolicy: [{ name: "all", subGroupSize: 1, minSubGroups: 2 }] },
  };
  const link = annotated({ "scheduling.k8s.io/group-name": "train" });
  const { workload, warnings } = await recordGang("tree", podGroup, link);
  expect(workload.jobs[0].groups[0]).not.toHaveProperty("minMember");
  expect(warnings).toEqual([expect.stringMatching(/will wait for all their pods: .*train/)]);
});
