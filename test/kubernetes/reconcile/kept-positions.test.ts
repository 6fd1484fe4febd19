import { expect, test } from "vitest";
import { guideJob } from "../support/guide-job.js";
import { gpu, namespaceWith } from "../support/objects.js";
import { hour, type Job, minute, SimulatedCluster } from "../support/simulated-cluster.js";

const pair = { ...guideJob, members: 2, runMs: 3 * hour };

/** "train" fills the cluster, and two jobs of its team wait. */
async function fill(cluster: SimulatedCluster, options: Partial<Job> = {}, gapMs = minute) {
  const { members = 2 } = options;
  cluster.put(namespaceWith("owner", { guaranteed: 8 }));
  const train = cluster.submit("lab", "train", { ...pair, ...options });
  await cluster.wait(gapMs);
  for (const name of ["waits1", "waits2"]) cluster.submit("lab", name, { ...pair, members });
  await cluster.wait(15 * minute);
  expect(cluster.running(train)).toBe(members);
  return train;
}

async function reclaim(cluster: SimulatedCluster, runMs = 30 * minute) {
  const urgent = cluster.submit("owner", `urgent${cluster.jobs.length}`, { runMs });
  await cluster.wait(5 * minute);
  expect(cluster.running(urgent)).toBe(1);
}

/** The jobs of the team that have yet to end, in the order in which they succeed. */
async function listSuccesses(cluster: SimulatedCluster): Promise<string> {
  const jobs = cluster.jobs.filter(({ namespace, outcome }) => namespace === "lab" && !outcome);
  const names = new Set<string>();
  for (let hours = 0; hours < 16; hours++) {
    await cluster.wait(hour);
    for (const { name, outcome } of jobs) if (outcome === "succeeded") names.add(name);
  }
  return [...names].join(" ");
}

test.each([
  ["a Job", {}, minute],
  ["a Job that was created in the same second as the backlog", {}, 0],
  ["pods that are recreated at once", { kind: "StatefulSet", retries: Infinity }, minute],
  ["a driver with placeholders", { hasDriver: true }, minute],
  ["a member whose peer then exits", { annotations: {}, peerTimeoutMs: 10 * minute }, minute],
])("a gang runs next after a short and a long preemption: %s", (_, options, gapMs) =>
  SimulatedCluster.run(2, async (cluster) => {
    await fill(cluster, options, gapMs);
    await reclaim(cluster);
    await cluster.wait(hour);
    await reclaim(cluster, 3 * hour);
    expect(await listSuccesses(cluster)).toBe("train waits1 waits2");
  }),
);

test("a single pod goes behind the backlog", () =>
  SimulatedCluster.run(1, async (cluster) => {
    await fill(cluster, { members: 1, isIndexed: false, losses: 2 });
    await reclaim(cluster);
    expect(await listSuccesses(cluster)).toBe("waits1 waits2 train");
  }));

test.each([
  ["the gang has restarted", 10 * minute, 10 * minute],
  ["an hour has passed", 3 * hour, hour],
  ["its Job is another", hour, minute, "Job"],
])(
  "a new job of the same name gets no position once %s",
  (_, urgentMs, waitMs, kind = "TrainingJob") =>
    SimulatedCluster.run(2, async (cluster) => {
      const train = await fill(cluster);
      await reclaim(cluster, urgentMs);
      await cluster.wait(waitMs);
      cluster.end(train, "deleted");
      await cluster.wait(minute);
      cluster.submit("lab", "train", { ...pair, kind });
      expect(await listSuccesses(cluster)).toBe("waits1 waits2 train");
    }),
);

test("nor after the gang has succeeded without a preempted surplus member", () =>
  SimulatedCluster.run(3, async (cluster) => {
    const elastic = { members: 3, minMember: 2, quorum: 2, annotations: {} };
    const train = await fill(cluster, elastic);
    // With this, the simulated controller leaves the peers of a victim alone.
    Object.assign(train, { peerTimeoutMs: hour, work: clearTimeout(train.work.timer) });
    await reclaim(cluster);
    expect(cluster.running(train)).toBe(2);
    cluster.end(train, "succeeded");
    for (const pod of cluster.pods) if (pod.status.phase === "Succeeded") cluster.deletePod(pod, 0);
    await cluster.wait(minute);
    cluster.submit("lab", "train", { ...pair, members: 3 });
    expect(await listSuccesses(cluster)).toBe("waits1 waits2 train");
  }));

test.each(["a preemption", "the loss of its pods"])(
  "a gang runs next after %s, in a queue that it has named and created",
  (fault) =>
    SimulatedCluster.run(2, async (cluster) => {
      cluster.onChange = (object) => {
        if (object.kind !== "PodGroup" || object.spec.queue) return;
        object.spec.queue = "lab";
        cluster.put(object);
      };
      const train = await fill(cluster);
      if (fault === "a preemption") await reclaim(cluster);
      else for (const pod of [...train.pods]) cluster.deletePod(pod, 0);
      expect(await listSuccesses(cluster)).toBe("train waits1 waits2");
    }),
);

test("a victim does not evict its preemptor of the same second as newer", () =>
  SimulatedCluster.run(4, async (cluster) => {
    cluster.setQueues(`partitions: [{ name: default, placementrules: [{ name: tag, value: namespace }],
      queues: [{ name: root, submitacl: "*", queues: [{ name: lab,
        resources: { guaranteed: { ${gpu}: 32 } }, properties: { preemption.withinqueue: newer } }] }] }]`);
    cluster.submit("lab", "first", { ...pair, runMs: 20 * minute });
    await cluster.wait(minute);
    const large = cluster.submit("lab", "large", { ...pair, members: 4 });
    const annotations = { ...pair.annotations, "ganger/run-time-limit-seconds": "60" };
    const small = cluster.submit("lab", "small", { ...pair, annotations });
    expect(await listSuccesses(cluster)).toBe("first large small");
    const wasInterrupted = ({ ranMs }: Job) => ranMs > 0;
    expect([large, small].map(wasInterrupted)).toEqual([false, true]);
  }));

test("a preempted gang reserves at once, so that no smaller job takes its nodes one by one", () =>
  SimulatedCluster.run(2, async (cluster) => {
    cluster.put(namespaceWith("owner", { guaranteed: 16 }));
    cluster.submit("lab", "train", pair);
    await cluster.wait(minute);
    cluster.submit("lab", "small", { runMs: 3 * hour });
    for (const minutes of [3, 4])
      cluster.submit("owner", `urgent${minutes}`, { runMs: minutes * minute });
    expect(await listSuccesses(cluster)).toBe("train small");
  }));
