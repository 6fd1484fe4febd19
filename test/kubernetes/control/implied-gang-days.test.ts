// Random days of four teams whose workloads declare no gang, against the same with PodGroups.
import { expect } from "vitest";
import { slow, testMany } from "../../support/tiers.js";
import { annotated, gpu, merge, volcanoGroup } from "../support/objects.js";
import { picker } from "../support/random.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";
import {
  coupledKinds,
  type Shape,
  service,
  sweep,
  Workload,
} from "../support/unedited-workloads.js";

const teams = ["vision", "speech", "text", "robots"];

function declared(name: string, shape: Shape): Shape {
  const pods = shape.parts.flatMap(({ size, gpus = 8 }) => Array(size).fill(gpus));
  const isLeaderFirst = shape.objects?.[0].spec.startupPolicy === "LeaderReady";
  const minResources = { cpu: pods.length, [gpu]: pods.reduce((a, b) => a + b) };
  const group = volcanoGroup(
    isLeaderFirst ? { minMember: 1, minResources } : { minMember: pods.length },
  );
  const member = annotated({ "scheduling.k8s.io/group-name": name });
  return {
    ...shape,
    objects: [...(shape.objects ?? []), merge(group, { metadata: { name } })],
    parts: shape.parts.map((part) => ({ ...part, pod: merge(part.pod, member) })),
  };
}

/** The turnaround of each workload of a day on 16 nodes; NaN for one that never ends. */
const playDay = (seed: number, isDeclared: boolean) =>
  SimulatedCluster.run(16, async (cluster) => {
    const pick = picker(`${seed}`);
    new Workload(cluster, "web", service("web", 3, 4));
    const workloads: Workload[] = [];
    for (let i = 0; i < 48; i++) {
      const [name, team, runMs] = [`w${i}x`, pick(...teams), pick(20, 40, 60, 120, 180) * minute];
      const coupled = pick(...Object.values(coupledKinds))(name, pick(2, 3, 4, 6, 8));
      const shape = isDeclared ? declared(name, coupled) : coupled;
      const other =
        pick(false, false, false, true) &&
        sweep(name, pick(2, 4, 8), runMs / 4, { gpus: pick(1, 4, 8) });
      workloads.push(new Workload(cluster, team, other || shape, { runMs, paceMs: pick(0, 200) }));
      await cluster.wait(pick(100, 5 * minute, 20 * minute, hour));
      if (i % 16 === 8) cluster.changeLeader();
    }
    for (let i = 0; i < 48 && workloads.some(({ endedAt }) => !endedAt); i++)
      await cluster.wait(hour);
    return workloads.map(({ endedAt, submittedAt }) => endedAt - submittedAt);
  });

const mean = (values: number[]) => values.reduce((a, b) => a + b) / values.length;

const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 3) }, (_, i) => i + 1);

testMany(seeds)(
  "day %i has no deadlock, and the turnaround of declared gangs",
  slow,
  async (seed) => {
    const [implied, reference] = [await playDay(seed, false), await playDay(seed, true)];
    expect(implied.filter(Number.isNaN)).toEqual([]);
    expect(Math.abs(mean(implied) / mean(reference) - 1)).toBeLessThan(0.1);
  },
);
