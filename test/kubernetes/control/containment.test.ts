// Promise 13 by examples, with kubelets and controllers that react. See also `fault-drill.test.ts`.

import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { fewerInCI, slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import {
  cannotMount,
  exits,
  noSecret,
  rejects,
  runs,
  waits,
  wrongImage,
} from "../support/kubelet-statuses.js";
import { namespaceWith, node } from "../support/objects.js";
import {
  hour,
  type Job,
  minute,
  SimulatedCluster,
  tenantQueues,
} from "../support/simulated-cluster.js";

const { run } = SimulatedCluster;
const statuses = {
  rejection: rejects(),
  StartError: exits(128, "StartError"),
  ImagePullBackOff: waits("ImagePullBackOff"),
};

function breakNode(cluster: SimulatedCluster, status: Json): void {
  cluster.kubelet = ({ spec }) => (spec.nodeName === "n0" ? status : runs);
}

function submitMany(cluster: SimulatedCluster, count: number, job: Partial<Job> = {}): Job[] {
  return Array.from({ length: count }, (_, i) => cluster.submit("lab", `job${i}`, job));
}

const firstReason = ({ shim }: SimulatedCluster) => pendingReasons(shim, Date.now())[0]?.sentence;

test.each(Object.entries(statuses))("after one %s, a member moves to an idle node", (_, status) =>
  run(4, async (cluster) => {
    breakNode(cluster, status);
    const job = cluster.submit("lab", "train", { members: 3 });
    for (const ms of [35 * minute, 5 * hour]) {
      await cluster.wait(ms);
      expect([cluster.running(job), job.losses]).toEqual([3, 1]);
    }
  }),
);

test.each(Object.entries(statuses))(
  "after a %s, a gang with no other node frees the rest",
  (_, status) =>
    run(3, async (cluster) => {
      breakNode(cluster, status);
      cluster.submit("lab", "train", { members: 3 });
      await cluster.wait(minute);
      const next = cluster.submit("lab", "next", { members: 2 });
      await cluster.wait(3 * hour);
      expect(cluster.running(next)).toBe(2);
    }),
);

test.for(
  fewerInCI([
    ["rejection", {}, 0],
    ["rejection", { members: 4 }, 0],
    ["rejection", { members: 4, gpus: 2 }, 0],
    ["rejection", { retries: 0 }, 16],
    ["rejection", { members: 4, retries: 0 }, 24],
    ["StartError", { members: 4 }, 0],
    ["StartError", { retries: 0 }, 24],
    ["ImagePullBackOff", { members: 4 }, 0],
    ["ImagePullBackOff", { members: 4, gpus: 2 }, 0],
    ["StartError", { members: 4, annotations: { "ganger/disruption": "gang" } }, 0],
    ["rejection", { members: 8, gpus: 1 }, 1],
  ] as const),
)("with %s on one node of 16, of 100 Jobs like %j, %i fail", slow, ([fault, job, failed]) =>
  run(16, async (cluster) => {
    breakNode(cluster, statuses[fault]);
    for (let i = 0; i < 100; i++)
      cluster.submit(`team${i % 4}`, `job${i}`, {
        ...job,
        runMs: hour + ((i * 37) % 1800) * 1000,
      });
    await cluster.wait(60 * hour);
    expect(cluster.jobs.filter(({ outcome }) => outcome !== "succeeded").length).toBe(failed);
  }),
);

/** Another tenant's pod fails on n0. */
async function discreditNode(cluster: SimulatedCluster): Promise<void> {
  cluster.submit("other", "first", { retries: 0, status: statuses.StartError });
  await cluster.wait(minute);
}

test.each(Object.entries(statuses))(
  "a gang risks one pod for a %s on a suspect node, and still starts all at once",
  (_, status) =>
    run(2, async (cluster) => {
      await discreditNode(cluster);
      breakNode(cluster, status);
      const job = cluster.submit("lab", "train", { members: 16, gpus: 1 });
      for (let i = 0; i < 40; i++) {
        await cluster.wait(minute);
        expect(cluster.running(job)).toBe(0);
      }
      expect(job.losses).toBeLessThanOrEqual(3);
      cluster.put(node("n2"));
      await cluster.wait(minute);
      expect(cluster.running(job)).toBe(16);
    }),
);

test.each([
  ["runs", runs, 5000],
  ["waits for its gang in an init container", waits("PodInitializing"), 65_000],
  ["pulls slowly", cannotMount, 65_000],
])("a gang is bound soon after a trial pod that %s", (_, status, ms) =>
  run(2, async (cluster) => {
    await discreditNode(cluster);
    const annotations = { "ganger/grace-period-seconds": "20" };
    const job = cluster.submit("lab", "train", { members: 16, gpus: 1, status, annotations });
    await cluster.wait(ms / 2);
    if (status !== runs) expect(firstReason(cluster)).toContain("to start on n0");
    await cluster.wait(ms / 2);
    expect([...job.pods].filter(({ spec }) => spec.nodeName).length).toBe(16);
    await cluster.wait(10 * minute);
    expect(job.losses).toBe(0);
  }),
);

test.each(["preemption", "cordon"])(
  "a %s during a trial costs a gang only its trial pod, and no retry",
  (event) =>
    run(2, async (cluster) => {
      cluster.put(namespaceWith("owner", { guaranteed: 8 }));
      await discreditNode(cluster);
      breakNode(cluster, statuses.ImagePullBackOff);
      const job = cluster.submit("lab", "train", { members: 16, gpus: 1 });
      await cluster.wait(12 * minute);
      if (event === "cordon") cluster.put(node("n1", { spec: { unschedulable: true } }));
      else cluster.submit("owner", "urgent", { gpus: 1 });
      await cluster.wait(3 * minute);
      expect([...job.pods].filter(({ spec }) => spec.nodeName)).toEqual([]);
      breakNode(cluster, runs);
      cluster.put(node("n2"));
      await cluster.wait(10 * minute);
      expect([cluster.running(job), job.losses]).toEqual([16, 0]);
    }),
);

test.each([
  ["three wrong images", 3, wrongImage],
  ["a sweep without its Secret", 6, noSecret],
])("the retries of %s do not close the only free node to colleagues", slow, (_, count, status) =>
  run(2, async (cluster) => {
    cluster.submit("other", "busy");
    await cluster.wait(minute);
    for (let i = 0; i < count; i++)
      cluster.submit("lab", `typo${i}`, {
        members: 2,
        gpus: 4,
        retries: 3,
        image: `typo${i}`,
        status,
      });
    await cluster.wait((count + 1) * hour);
    const next = cluster.submit("lab", "next");
    await cluster.wait(minute);
    expect(cluster.running(next)).toBe(1);
  }),
);

test("a ReplicaSet does not loop, the cause is named, and the node is used after its repair", () =>
  run(1, async (cluster) => {
    breakNode(cluster, rejects("TopologyAffinityError"));
    const set = cluster.submit("lab", "serve", { gpus: 2, retries: Infinity });
    await cluster.wait(5 * minute);
    expect(set.losses).toBe(2);
    expect(cluster.messages).toContainEqual(expect.stringMatching(/^FailedStart n0.*Topology/));
    expect(firstReason(cluster)).toMatch(/"n0".*TopologyAffinityError/);
    breakNode(cluster, runs);
    await cluster.wait(12 * minute);
    expect(cluster.running(set)).toBe(1);
  }));

test.each([
  ["a gang with a wrong image", 1, { members: 4, status: statuses.ImagePullBackOff }],
  ["a sweep with a wrong command", 30, { image: "typo", status: statuses.StartError }],
  ["a ReplicaSet that every node rejects", 1, { retries: Infinity, status: statuses.rejection }],
])("%s leaves the cluster to the next job of its namespace", slow, (_, count, job) =>
  run(4, async (cluster) => {
    submitMany(cluster, count, job);
    await cluster.wait(20 * minute);
    const next = cluster.submit("lab", "next", { members: 4 });
    await cluster.wait(11 * minute);
    expect(cluster.running(next)).toBe(4);
  }),
);

test.each([
  ["is empty", "", "no partitions"],
  ["renames the partition", tenantQueues.replace("default", "gpus"), 'a partition named "default"'],
])("a queue file that %s is rejected, and scheduling goes on", (_, text, message) =>
  run(3, async (cluster) => {
    for (const [i, file] of [tenantQueues, text, tenantQueues].entries()) {
      cluster.setQueues(file);
      cluster.submit("lab", `job${i}`);
      await cluster.wait(minute);
      expect(cluster.jobs.every((job) => job.work)).toBe(true);
    }
    expect(cluster.messages).toEqual([expect.stringContaining(message)]);
  }),
);

test.each([
  ["binding", {}],
  ["placeholder", { members: 2, hasDriver: true }],
  ["eviction", { members: 2, hasDriver: true }],
])(
  "while a webhook is down for each %s, a backlog leaves nodes free, and runs after the repair",
  slow,
  (write, job) =>
    run(6, async (cluster) => {
      cluster.admit = async (asked, namespace) => {
        if (asked !== write || namespace !== "lab") return;
        await new Promise((resolve) => setTimeout(resolve, 10_000));
        throw new ApiError(500, 'failed calling webhook "guard"');
      };
      for (let i = 0; i < 12; i++) {
        cluster.submit("lab", `job${i}`, { ...job, runMs: minute });
        await cluster.wait(2 * minute);
      }
      const other = cluster.submit("other", "other", { members: 4, runMs: minute });
      await cluster.wait(3 * minute);
      expect(other.outcome).toBe("succeeded");
      expect(pendingReasons(cluster.shim, Date.now()).at(-1)?.sentence).toContain("guard");
      cluster.admit = () => {};
      await cluster.wait(20 * minute);
      expect(cluster.jobs.filter(({ outcome }) => outcome !== "succeeded").length).toBe(0);
    }),
);

test("the slow bindings of one namespace do not delay those of another", () =>
  run(4, async (cluster) => {
    cluster.admit = (_, namespace) =>
      namespace === "lab" && new Promise((resolve) => setTimeout(resolve, 10_000));
    submitMany(cluster, 100, { gpus: 0 });
    await cluster.wait(1000);
    const other = cluster.submit("other", "other");
    await cluster.wait(2000);
    expect(cluster.running(other)).toBe(1);
  }));
