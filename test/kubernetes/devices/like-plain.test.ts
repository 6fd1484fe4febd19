import { expect, test } from "vitest";
import { fewerInCI, slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import { claimingPods, gpuNode, gpus, where } from "../support/devices.js";
import { container, gpu, inPodGroup, inQueue, node, podGroup, pods } from "../support/objects.js";
import { picker } from "../support/random.js";
import { urgent } from "../support/urgent-queue.js";

type Style = "plain" | "claims" | "extended";

interface Job {
  readonly name: string;
  /** In steps of ten seconds. */
  readonly at: number;
  readonly steps: number;
  readonly members: number;
  readonly size: number;
  readonly queue: Json;
  readonly selector?: Json;
}

function objectsOf({ name, members, size, queue, selector }: Job, style: Style): Json[] {
  const more = [queue, members > 1 ? inPodGroup(name) : {}];
  return [
    ...(members > 1 ? [podGroup(name, members)] : []),
    ...(style === "claims"
      ? claimingPods(name, members, gpus(size, selector), ...more)
      : pods(name, members, container(size), ...more)),
  ];
}

/** Runs jobs on nodes of four GPUs. Returns the step at which each pod starts, and the victims. */
function run(jobs: readonly Job[], style: Style, nodeNames: readonly string[], steps: number) {
  const four = { status: { allocatable: { [gpu]: "4" } } };
  const cluster = new DeviceCluster(
    ...nodeNames.flatMap((name) => (style === "plain" ? node(name, four) : gpuNode(name, 4))),
  );
  if (style === "plain") cluster.delete("DeviceClass/gpu");
  const starts: Record<string, number> = {};
  const running = new Map<string, number>();
  for (let step = 0; step < steps; step++) {
    const ended = [...running].filter(
      ([name, end]) => end <= step || cluster.evicted.includes(name),
    );
    for (const [name] of ended) running.delete(name);
    cluster.finish(...ended.map(([name]) => name));
    cluster.add(...jobs.filter(({ at }) => at === step).flatMap((job) => objectsOf(job, style)));
    cluster.wait(10_000);
    for (const { kind, metadata, spec } of cluster.objects.values()) {
      if (kind !== "Pod" || !spec.nodeName || metadata.name in starts) continue;
      starts[metadata.name] = step;
      const job = jobs.find(({ name }) => metadata.name.startsWith(`${name}-`));
      running.set(metadata.name, step + (job?.steps ?? 0));
    }
    expect(new Set(cluster.allocated).size).toBe(cluster.allocated.length);
  }
  return { starts, victims: cluster.evicted };
}

test.for(fewerInCI([1, 2, 3, 4, 5, 6, 7, 8]))(
  "devices behave like a plain resource, seed %i",
  slow,
  (seed) => {
    const pick = picker(`like plain ${seed}`);
    const jobs = Array.from({ length: 40 }, (_, i) => ({
      name: `job${i}`,
      at: 2 * i,
      steps: pick(3, 8, 20, 45),
      members: pick(1, 1, 1, 2, 3),
      size: pick(1, 1, 2, 4),
      queue: pick(urgent(0), urgent(0), urgent(5), inQueue("small"), inQueue("org.prod")),
    }));
    const nodeNames = ["a1", "a2", "b1", "b2", "b3"];
    const plain = run(jobs, "plain", nodeNames, 200);
    expect(plain.victims.length).toBeGreaterThan(0);
    expect(run(jobs, "claims", nodeNames, 200)).toEqual(plain);
    expect(run(jobs, "extended", nodeNames, 200)).toEqual(plain);
  },
);

const stream = (queue: Json): Job[] =>
  Array.from({ length: 30 }, (_, i) => ({
    name: `small${i}`,
    at: 8 * i,
    steps: 63,
    members: 1,
    size: 1,
    queue,
  }));

test.for([
  { subject: "a gang of 2 × 4", members: 2, size: 4, queue: {} },
  { subject: "a gang of 2 × 4 in a full queue", members: 2, size: 4, queue: inQueue("small") },
  { subject: "a pod of 4", members: 1, size: 4, queue: {} },
  { subject: "a gang of particular devices", members: 2, size: 2, selector: where("index < 2") },
])("a stream of small jobs does not starve $subject", slow, ({ queue = {}, ...shape }) => {
  const large = { name: "large", at: 70, steps: 10, queue, ...shape };
  const startOf = (job: Job, style: Style): number | undefined =>
    run([...stream(queue), job], style, ["a1", "a2"], 240).starts["large-0"];
  // To get particular devices takes no longer than to get whole nodes.
  const limit = startOf({ ...large, size: 4 }, "plain");
  expect(limit).toBeLessThan(220);
  expect(startOf(large, "claims")).toBeLessThanOrEqual(limit ?? 0);
});

test.for([
  { subject: "a gang of 2 × 4", members: 2, size: 4, seconds: 700 },
  { subject: "a pod of 4", members: 1, size: 4, seconds: 420 },
  {
    subject: "a gang of particular devices",
    members: 2,
    size: 2,
    seconds: 630,
    selector: where("index < 2"),
  },
])("with run-time limits, $subject reserves at once and waits $seconds s", slow, (shape) => {
  const queue = { spec: { activeDeadlineSeconds: 630 } };
  const small = stream(queue).map((job, i) => ({ ...job, at: 7 * i }));
  const large = { name: "large", at: 70, steps: 10, queue, ...shape };
  const { starts } = run([...small, large], "claims", ["a1", "a2"], 150);
  expect(starts["large-0"]).toBe(70 + shape.seconds / 10);
});
