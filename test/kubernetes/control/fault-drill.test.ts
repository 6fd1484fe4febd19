// Promises 13 and 14. A busy workload runs with each fault, lasting or repaired, and with the defences
// on and off. test/bench/README.md has the figures, which `SEEDS=1` prints. Most repairs run only with
// `ALL_FAULTS=1`. `AGAINST=DIR` runs the drill on another built checkout. `MEASURE=1` only prints the
// outcomes with the defences on, which test/bench/outcomes.mjs judges against those of another build.

import { describe, expect, test } from "vitest";
import { costly, fewerInCI, slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import {
  cannotMount,
  crashesAfter,
  exits,
  noSecret,
  registryDown,
  rejects,
  runs,
  wrongImage,
} from "../support/kubelet-statuses.js";
import { gpu, namespaceWith, node } from "../support/objects.js";
import { randomOf } from "../support/random.js";
import {
  ApiError,
  hour,
  type Job,
  minute,
  SimulatedCluster,
  tenantQueues,
  type Write,
} from "../support/simulated-cluster.js";

/** Causes a fault, and returns its repair. */
type Inject = (cluster: SimulatedCluster) => () => void;

/** An outage begins once jobs are ending, or a short one would meet no start. */
const [nodes, faultAt, outageAt] = [16, 20 * minute, 70 * minute];
const defencesOff = { nodeRefusals: false, podStartTimeoutMs: 0 };

/** The members of these gangs wait for each other without end. */
const patientGangs = [{ members: 2 }, { members: 2, hasDriver: true }, { members: 4 }];
const mixedShapes = [{ gpus: 4 }, {}, {}, ...patientGangs];

/** These members exit if a peer has not joined in ten minutes. They have the guide's annotation. */
const coupled = { peerTimeoutMs: 10 * minute, annotations: { "ganger/disruption": "gang" } };
const coupledGangs = [
  { ...coupled, members: 2, retries: 0 },
  { ...coupled, members: 4, gpus: 4, retries: 0 },
  { ...coupled, members: 4 },
];

/** Jobs that one eviction of their pods would end. */
const fragileShapes = [
  { members: 8, gpus: 1 },
  { members: 2, kind: null, retries: 0 },
  { members: 2, kind: "PyTorchJob", retries: 0 },
];

/** Four teams have a backlog throughout. A fifth reclaims its guarantee once an hour. */
function submitWorkload(
  cluster: SimulatedCluster,
  seed: number,
  shapes: readonly Partial<Job>[],
): void {
  const random = randomOf(seed);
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

/**
 * Three people submit a Job without retries about every ten minutes, so most nodes are idle.
 * One Job in seven crashes by its own bug.
 */
function submitSparsely(cluster: SimulatedCluster, seed: number): void {
  const random = randomOf(seed);
  for (let i = 0; i < 45; i++) {
    const job = {
      image: `user${Math.floor(3 * random())}`,
      runMs: (5 + Math.floor(25 * random())) * minute,
      retries: 0,
      status: random() < 1 / 7 ? crashesAfter(10_000) : undefined,
    };
    setTimeout(() => cluster.submit("lab", `job${i}`, job), (i + random()) * 10 * minute);
  }
}

interface Row {
  /** Default: a backlog. */
  submit?: typeof submitWorkload;
  inject?: Inject;
  /** Default: the fault lasts. */
  repairAfterMs?: number;
  shapes?: readonly Partial<Job>[];
}

/** Measures the eight hours of a lasting fault, or the second hour after a repair. */
function drill(
  seed: number,
  { submit = submitWorkload, inject, repairAfterMs, shapes = mixedShapes }: Row = {},
  settings = {},
) {
  const scenario = async (cluster: SimulatedCluster) => {
    submit(cluster, seed, repairAfterMs ? [...shapes, ...fragileShapes] : shapes);
    await cluster.wait(repairAfterMs ? outageAt : faultAt);
    const repair = inject?.(cluster);
    if (repairAfterMs) {
      await cluster.wait(repairAfterMs);
      repair();
      await cluster.wait(hour);
    }
    const minutes = repairAfterMs ? 60 : 8 * 60;
    let working = 0;
    for (let i = 0; i < minutes; i++) {
      await cluster.wait(minute);
      working += cluster.workingGpus;
    }
    const count = (matches: (job: Job) => boolean) => cluster.jobs.filter(matches).length;
    const sound = cluster.jobs.filter(({ status }) => !status);
    const waits = sound.map((job) => ((job.waitedUntil ?? Date.now()) - job.submittedAt) / minute);
    const failed = sound.filter(({ outcome }) => outcome === "failed");
    return {
      workingPercent: (100 * working) / (8 * nodes * minutes),
      failed: failed.length,
      meanWait: waits.reduce((sum, wait) => sum + wait, 0) / waits.length,
      longestWait: Math.max(...waits),
      lostHours: failed.reduce((sum, job) => sum + job.members * job.gpus * job.ranMs, 0) / hour,
      unfinished: count(({ outcome }) => !outcome),
      unserved: count(({ namespace, outcome }) => namespace === "owner" && !outcome),
      retries: cluster.jobs.reduce((sum, { losses, status }) => sum + (status ? 0 : losses), 0),
      messages: cluster.messages,
    };
  };
  return SimulatedCluster.run(nodes, scenario, settings);
}

const brokenNodes =
  (status: Json, count = 1): Inject =>
  (cluster) => {
    cluster.kubelet = ({ spec }) => (Number(spec.nodeName.slice(1)) < count ? status : runs);
    return () => {
      cluster.kubelet = () => runs;
    };
  };

/** Its user deletes it, and applies the corrected job under the same name. */
const brokenJob =
  (options: Partial<Job>): Inject =>
  (cluster) => {
    const job = cluster.submit("lab", "faulty", options);
    return () => {
      cluster.end(job, "deleted");
      setTimeout(() => cluster.submit("lab", "faulty", { ...options, status: undefined }), minute);
    };
  };

const lateSecret: Inject = (cluster) => {
  const job = cluster.submit("lab", "faulty", { members: 2, status: noSecret });
  return () => {
    job.status = undefined;
  };
};

/** The node is down for two minutes in four. Its object shows that only after 40 seconds. */
const flapping =
  (down: Json, whileDown: Json, whileUp = runs): Inject =>
  (cluster) => {
    let isDown = false;
    const repair = brokenNodes(whileUp)(cluster);
    const timer = setInterval(() => {
      isDown = !isDown;
      brokenNodes(isDown ? whileDown : whileUp)(cluster);
      setTimeout(() => cluster.put(node("n0", isDown ? down : {})), 40_000);
    }, 2 * minute);
    return () => {
      clearInterval(timer);
      isDown = false;
      repair();
      cluster.put(node("n0"));
    };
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
    return () => {
      cluster.admit = () => {};
    };
  };

const stuckPod: Inject = (cluster) => {
  const [pod] = cluster.jobs.find(({ work, members }) => work && members > 1).pods;
  cluster.terminates = (each) => each !== pod;
  cluster.deletePod(pod);
  return () => cluster.put(pod, "DELETED");
};

const emptyQueueFile: Inject = (cluster) => {
  cluster.setQueues("");
  return () => cluster.setQueues(tenantQueues);
};

/** One gang of two stays stuck behind a placeholder pod that cannot be deleted. */
const lostNodes = { binding: 0, eviction: 2, placeholder: 0 };

/** What a node cannot do, the status of its pods, and the reason in its event. */
const nodeFaults: [string, Json, string][] = [
  ["admit pods", rejects(), "UnexpectedAdmissionError"],
  ["start containers", exits(128, "StartError"), "StartError"],
  ["reach the registry", registryDown, "ImagePullBackOff"],
  ["mount volumes", cannotMount, "Sandbox"],
  ["keep containers running", crashesAfter(10_000), "EarlyCrash"],
];

/** The name, the fault, the nodes that it takes itself, and the message that names its cause. */
const faults: [string, Inject, number, RegExp?][] = [
  ...nodeFaults.map(([task, status, reason]): (typeof faults)[0] => [
    `a node cannot ${task}`,
    brokenNodes(status),
    1,
    new RegExp(`^FailedStart n0.*${reason}`),
  ]),
  ["a node keeps becoming NotReady", flapping(notReady, runs), 1, /^NodeFlapping n0/],
  [
    "a node's GPUs come and go",
    flapping({ status: { allocatable: { [gpu]: "0" } } }, rejects()),
    1,
    /n0.*(lost capacity|UnexpectedAdmissionError)/,
  ],
  [
    "a node rejects pods and keeps becoming NotReady",
    flapping(notReady, rejects(), rejects()),
    1,
    /^FailedStart n0/,
  ],
  [
    "a gang has a wrong image",
    brokenJob({ members: 4, status: wrongImage }),
    1,
    /faulty.*ErrImagePull/,
  ],
  [
    "a gang has a wrong command",
    brokenJob({ members: 2, status: exits(128, "StartError") }),
    0,
    /faulty.*StartError/,
  ],
  ["a gang lacks its Secret", lateSecret, 1, /faulty.*CreateContainerConfigError/],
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
  ["the queue file is empty", emptyQueueFile, 0, /no partitions/],
  ...(["binding", "eviction", "placeholder"] as const).flatMap((write): typeof faults => [
    [`a webhook refuses ${write}s`, webhook(write, 10, 403), lostNodes[write], /guard/],
    [`a webhook times out on ${write}s`, webhook(write, 10_000, 500), lostNodes[write], /guard/],
    [`a webhook delays ${write}s`, webhook(write, 10_000), 0],
  ]),
];

/** That row takes longer than all others together. */
const lasting = faults.filter(
  ([name]) => !process.env.FEWER_CASES || name !== "a webhook refuses bindings",
);

const defaultOutages = [
  "no node can reach the registry 150",
  "no node can admit pods 20",
  "the queue file is empty 90",
];

/** The name, the minutes until the repair, and the fault. */
const outages = [
  ...faults.map(([name, inject]) => [name, 90, inject] as const),
  ...nodeFaults.flatMap(([task, status]) => [
    [`four nodes cannot ${task}`, 45, brokenNodes(status, 4)] as const,
    ...[20, 150].map(
      (minutes) => [`no node can ${task}`, minutes, brokenNodes(status, nodes)] as const,
    ),
  ]),
].filter(
  ([name, minutes]) => process.env.ALL_FAULTS || defaultOutages.includes(`${name} ${minutes}`),
);

/**
 * The faults of nodes again, with coupled gangs. They also run alone, because a patient gang that is
 * stuck on the faulty node keeps them off it. So would a single pod.
 */
const amongCoupled = nodeFaults
  .flatMap(([task, status]): [string, Row][] => {
    const [inject, shapes] = [brokenNodes(status), [...patientGangs, ...coupledGangs]];
    const outage = { inject: brokenNodes(status, 4), repairAfterMs: 45 * minute, shapes };
    return [
      [`a node cannot ${task}, with only coupled gangs`, { inject, shapes: coupledGangs }],
      [`a node cannot ${task}, with some coupled gangs`, { inject, shapes }],
      [`four nodes cannot ${task} for 45 minutes, with some coupled gangs`, outage],
    ];
  })
  .filter(([name]) => process.env.ALL_FAULTS || name.endsWith("registry, with only coupled gangs"));

/** A backlog keeps the evidence against a node fresh. Real jobs often arrive further apart. */
const sparse: [string, Row][] = [
  ["no node is faulty, with sparse arrivals", { submit: submitSparsely }],
  [
    "a node cannot keep containers running, with sparse arrivals",
    { submit: submitSparsely, inject: brokenNodes(crashesAfter(10_000)) },
  ],
];

function measureAll(seed: number): void {
  const rows: (readonly [string, Row])[] = [
    ["no fault", {}],
    ...faults.map(([name, inject]) => [name, { inject }] as const),
    ...outages.map(
      ([name, minutes, inject]) =>
        [`${name} for ${minutes} minutes`, { inject, repairAfterMs: minutes * minute }] as const,
    ),
    ...amongCoupled,
    ...sparse,
  ];
  test.for(rows)("%s", slow, async ([name, row]) => {
    const before = process.cpuUsage();
    const run = await drill(seed, row);
    const { user, system } = process.cpuUsage(before);
    const figures = {
      "failed jobs": run.failed,
      "mean wait min": run.meanWait,
      "longest wait min": run.longestWait,
      "lost work h": run.lostHours,
      "working GPUs %": run.workingPercent,
    };
    expect(Object.values(figures).every(Number.isFinite)).toBe(true);
    process.stdout.write(
      `${JSON.stringify({ name, figures, cpuSeconds: (user + system) / 1e6 })}\n`,
    );
  });
}

describe.each((process.env.SEEDS ?? "1").split(",").map(Number))("with seed %i", (seed) => {
  if (process.env.MEASURE) return measureAll(seed);
  let undisturbed: ReturnType<typeof drill> | undefined;

  function print(row: object): void {
    const brief = (key: string, value: unknown) =>
      key === "messages" ? undefined : typeof value === "number" ? +value.toFixed(1) : value;
    if (process.env.SEEDS) process.stdout.write(`${JSON.stringify({ seed, ...row }, brief)}\n`);
  }

  test.for(fewerInCI(lasting))(
    "other work goes on if %s",
    slow,
    async ([name, inject, ownNodes, cause]) => {
      undisturbed ??= drill(seed);
      const base = await undisturbed;
      expect(base).toMatchObject({ failed: 0, unserved: 0, retries: 0 });
      const on = await drill(seed, { inject });
      const cost = base.workingPercent - on.workingPercent;
      // No job may fail here, so only the figures need a run without the defences.
      if (process.env.SEEDS) {
        const off = await drill(seed, { inject }, defencesOff);
        print({ name, cost, costOff: base.workingPercent - off.workingPercent, on, off });
      }
      expect(on).toMatchObject({ failed: 0, unserved: 0 });
      const tolerance = name === "a webhook refuses bindings" ? 5.6 : 5;
      expect(cost).toBeLessThanOrEqual((100 * ownNodes) / nodes + tolerance);
      expect(on.messages.some((message) => cause?.test(message))).toBe(cause !== undefined);
    },
  );

  test.for(fewerInCI(outages))(
    "work resumes if %s for %i minutes",
    slow,
    async ([name, minutes, inject]) => {
      const row = { inject, repairAfterMs: minutes * minute };
      const on = await drill(seed, row);
      const off = await drill(seed, row, defencesOff);
      print({ name, minutes, on, off });
      expect(on.failed, "failed jobs").toBeLessThanOrEqual(off.failed);
      // A lone faulty node may still wait for its backoff.
      const excused = name.startsWith("a node") ? 100 / nodes : 0;
      expect(on.workingPercent + excused, "working GPUs").toBeGreaterThanOrEqual(
        0.9 * off.workingPercent,
      );
    },
  );

  test.for(sparse)("few jobs fail and none waits if %s", slow, async ([name, row]) => {
    const on = await drill(seed, row);
    if (process.env.SEEDS) print({ name, on, off: await drill(seed, row, defencesOff) });
    // Five reveal the fault, and then one tries the node again in each of the eight hours.
    expect(on.failed, "failed jobs").toBeLessThanOrEqual(row.inject ? 5 + 8 : 0);
    expect(on.longestWait).toBeLessThan(1);
    expect(on.unfinished).toBe(0);
    const named = on.messages.flatMap((message) => /^FailedStart (\w+)/.exec(message)?.[1] ?? []);
    expect([...new Set(named)]).toEqual(row.inject ? ["n0"] : []);
  });

  test.for(amongCoupled)("the defences cost no job if %s", costly, async ([name, row]) => {
    const on = await drill(seed, row);
    const off = await drill(seed, row, defencesOff);
    print({ name, on, off });
    expect(on.failed, "failed jobs").toBeLessThanOrEqual(off.failed);
  });
});
