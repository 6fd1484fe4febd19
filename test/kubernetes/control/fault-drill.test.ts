// Promise 13. One busy workload runs undisturbed, and then with each fault. The operating guide has
// the figures, which `SEEDS=1,2,3 npx vitest run fault-drill` prints.

import { describe, expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { cannotMount, exits, rejects, runs, waits } from "../support/kubelet-statuses.js";
import { gpu, namespaceWith, node } from "../support/objects.js";
import { randomOf } from "../support/random.js";
import {
  hour,
  type Job,
  minute,
  SimulatedCluster,
  tenantQueues,
  type Write,
} from "../support/simulated-cluster.js";

type Inject = (cluster: SimulatedCluster) => void;

const [nodes, faultAt, faultMinutes] = [16, 20 * minute, 8 * 60];

/** Four teams have a backlog throughout. A fifth reclaims its guarantee once an hour. */
function submitWorkload(cluster: SimulatedCluster, seed: number): void {
  const random = randomOf(seed);
  const shapes = [
    { gpus: 4 },
    {},
    {},
    { members: 2 },
    { members: 2, hasDriver: true },
    { members: 4 },
  ];
  for (let i = 0; i < 150; i++) {
    const job = {
      ...shapes[Math.floor(random() * shapes.length)],
      runMs: (30 + Math.floor(60 * random())) * minute,
    };
    setTimeout(
      () => cluster.submit(`team${i % 4}`, `job${i}`, job),
      Math.max(0, i - 40) * 4 * minute,
    );
  }
  cluster.put(namespaceWith("owner", { guaranteed: 16 }));
  for (let i = 1; i < 8; i++)
    setTimeout(
      () => cluster.submit("owner", `urgent${i}`, { members: 2, runMs: 15 * minute }),
      i * hour,
    );
}

function drill(seed: number, inject: Inject) {
  return SimulatedCluster.run(nodes, async (cluster) => {
    submitWorkload(cluster, seed);
    await cluster.wait(faultAt);
    inject(cluster);
    let working = 0;
    for (let i = 0; i < faultMinutes; i++) {
      await cluster.wait(minute);
      for (const { work, members, gpus } of cluster.jobs) if (work) working += members * gpus;
    }
    const namesOf = (matches: (job: Job) => boolean) =>
      cluster.jobs.filter(matches).map(({ name }) => name);
    return {
      idlePercent: 100 - (100 * working) / (8 * nodes * faultMinutes),
      failed: namesOf(({ outcome, status }) => outcome === "failed" && !status),
      unserved: namesOf(({ namespace, outcome }) => namespace === "owner" && !outcome),
      retries: cluster.jobs.reduce((sum, { losses, status }) => sum + (status ? 0 : losses), 0),
      messages: cluster.messages,
    };
  });
}

const brokenNode =
  (status: Json): Inject =>
  (cluster) => {
    cluster.kubelet = ({ spec }) => (spec.nodeName === "n0" ? status : runs);
  };

const brokenJob =
  (job: Partial<Job>): Inject =>
  (cluster) => {
    cluster.submit("lab", "faulty", job);
  };

/** The node is down for two minutes in four. Its object shows that only after 40 seconds. */
const flapping =
  (down: Json, status: Json): Inject =>
  (cluster) => {
    let isDown = false;
    cluster.kubelet = ({ spec }) => (spec.nodeName === "n0" && isDown ? status : runs);
    setInterval(() => {
      isDown = !isDown;
      setTimeout(() => cluster.put(node("n0", isDown ? down : {})), 40_000);
    }, 2 * minute);
  };
const notReady = {
  spec: { taints: [{ key: "node.kubernetes.io/not-ready", effect: "NoSchedule" }] },
};

const webhook =
  (write: Write, delayMs: number, status?: number): Inject =>
  (cluster) => {
    cluster.admit = async (asked, namespace) => {
      if (asked !== write || namespace !== "team0") return;
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      if (status)
        throw new ApiError(
          status,
          `${status === 500 ? "failed calling" : "denied by"} webhook "guard"`,
        );
    };
  };

const stuckPod: Inject = (cluster) => {
  const [pod] = cluster.jobs.find(({ work, members }) => work && members > 1).pods;
  cluster.terminates = (each) => each !== pod;
  cluster.deletePod(pod);
};

const emptyQueueFile: Inject = (cluster) => {
  cluster.setQueues("");
  setTimeout(() => cluster.setQueues(tenantQueues), hour);
};

/** One gang of two stays stuck behind a placeholder pod that cannot be deleted. */
const lostNodes = { binding: 0, eviction: 2, placeholder: 0 };

/** The name, the fault, the nodes that it takes itself, and the message that names its cause. */
const faults: [string, Inject, number, RegExp?][] = [
  ["a node rejects pods", brokenNode(rejects()), 1, /^FailedStart n0.*UnexpectedAdmissionError/],
  [
    "a node cannot start containers",
    brokenNode(exits(128, "StartError")),
    1,
    /^FailedStart n0.*StartError/,
  ],
  [
    "a node cannot pull images",
    brokenNode(waits("ImagePullBackOff")),
    1,
    /^FailedStart n0.*ImagePullBackOff/,
  ],
  ["a node cannot mount volumes", brokenNode(cannotMount), 1, /^FailedStart n0.*Sandbox/],
  ["a node keeps becoming NotReady", flapping(notReady, runs), 1, /^NodeFlapping n0/],
  [
    "a node's GPUs come and go",
    flapping({ status: { allocatable: { [gpu]: "0" } } }, rejects()),
    1,
    /n0.*(lost capacity|UnexpectedAdmissionError)/,
  ],
  [
    "a node rejects pods and keeps becoming NotReady",
    (cluster) => {
      flapping(notReady, runs)(cluster);
      brokenNode(rejects())(cluster);
    },
    1,
    /^FailedStart n0/,
  ],
  [
    "a gang has a wrong image",
    brokenJob({ members: 4, status: waits("ErrImagePull") }),
    1,
    /faulty.*ErrImagePull/,
  ],
  [
    "a gang's volume never mounts",
    brokenJob({ members: 2, status: cannotMount }),
    2,
    /faulty.*Sandbox/,
  ],
  [
    "a controller recreates a rejected pod",
    brokenJob({ retries: Infinity, status: rejects("SysctlForbidden") }),
    0,
    /faulty.*SysctlForbidden/,
  ],
  [
    "a controller recreates a crashing pod",
    brokenJob({ retries: Infinity, status: exits(1, "Error") }),
    1,
  ],
  ["a pod stays Terminating", stuckPod, 1, /^StuckTerminating/],
  ["the queue file is empty for an hour", emptyQueueFile, 0, /no partitions/],
  ...(["binding", "eviction", "placeholder"] as const).flatMap((write): typeof faults => [
    [`a webhook refuses ${write}s`, webhook(write, 10, 403), lostNodes[write], /guard/],
    [`a webhook times out on ${write}s`, webhook(write, 10_000, 500), lostNodes[write], /guard/],
    [`a webhook delays ${write}s`, webhook(write, 10_000), 0],
  ]),
];

describe.each((process.env.SEEDS ?? "1").split(",").map(Number))("with seed %i", (seed) => {
  let undisturbed: ReturnType<typeof drill> | undefined;

  test.for(faults)("other work goes on if %s", slow, async ([name, inject, ownNodes, cause]) => {
    undisturbed ??= drill(seed, () => {});
    const base = await undisturbed;
    expect(base).toMatchObject({ failed: [], unserved: [], retries: 0 });
    const { idlePercent, messages, ...jobs } = await drill(seed, inject);
    const cost = idlePercent - base.idlePercent;
    const isNamed = messages.some((message) => cause?.test(message));
    if (process.env.SEEDS)
      console.log(
        `${name}: idle ${base.idlePercent.toFixed(1)} % + ${cost.toFixed(1)}`,
        JSON.stringify({ ...jobs, isNamed }),
      );
    expect(jobs).toMatchObject({ failed: [], unserved: [] });
    expect(cost).toBeLessThanOrEqual((100 * ownNodes) / nodes + 5);
    expect(isNamed).toBe(cause !== undefined);
  });
});
