// Jobs without retries arrive one by one, so only the memory of earlier crashes can protect them.

import { describe, expect, test } from "vitest";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import {
  crashesAfter,
  exits,
  recorded,
  registryDown,
  rejects,
  runs,
} from "../support/kubelet-statuses.js";
import { gpu, namespaceWith, node, pod, runningOn, yunikorn } from "../support/objects.js";
import { hour, type Job, minute, SimulatedCluster } from "../support/simulated-cluster.js";

type Shape = (index: number) => Partial<Job>;

const { run } = SimulatedCluster;
const crash = crashesAfter(10_000);
const people: Shape = (i) => ({ image: `registry.test:5000/user${i % 3}` });
const bugs: Shape = (i) => ({ ...people(i), status: crash });

async function arrive(cluster: SimulatedCluster, count: number, gapMs: number, shape = people) {
  for (let i = 0; i < count; i++) {
    const options = { retries: 0, runMs: 5 * minute, ...shape(i) };
    cluster.submit("lab", `job${cluster.jobs.length}`, options);
    await cluster.wait(gapMs);
  }
}

function breakNode(cluster: SimulatedCluster): void {
  cluster.kubelet = ({ spec }) => (spec.nodeName === "n0" ? crash : runs);
}

/** Runs a scenario in which `n0` is the only open node of four. */
const onOneNode = (scenario: (cluster: SimulatedCluster) => Promise<void>) =>
  run(1, (cluster) => {
    for (const name of ["n1", "n2", "n3"]) cluster.put(node(name, cordoned));
    return scenario(cluster);
  });
const cordoned = { spec: { unschedulable: true } };

/** How many jobs have failed, have succeeded, and have not ended. */
const fates = ({ jobs }: SimulatedCluster): number[] =>
  ["failed", "succeeded", undefined].map((fate) => jobs.filter((j) => j.outcome === fate).length);
const events = ({ messages }: SimulatedCluster): string[] =>
  messages.filter((message) => message.startsWith("FailedStart"));

/** Submits a sound job, and returns the whole minutes until it runs. */
async function nextWait(cluster: SimulatedCluster, options: Partial<Job> = {}): Promise<number> {
  await arrive(cluster, 1, 10_000, () => options);
  const job = cluster.jobs.at(-1);
  while (!job.outcome && Date.now() < job.submittedAt + 2 * hour) await cluster.wait(minute);
  expect(job.outcome).toBe("succeeded");
  return Math.floor((job.waitedUntil - job.submittedAt) / minute);
}

describe("a node that crashes every job", () => {
  test.for<[string, Shape]>([
    ["Jobs with three images", people],
    ["bare pods", (i) => ({ ...people(i), kind: null })],
    ["gangs", (i) => ({ ...people(i), members: 2 })],
    ["gangs on one node", (i) => ({ ...people(i), members: 2, gpus: 4 })],
    [
      "Jobs of two users with one image",
      (i) => ({ annotations: { [`${yunikorn}/user.info`]: `{"user": "user${i % 2}"}` } }),
    ],
  ])("fails 10 of 40 %s in an idle cluster", slow, ([, shape]) =>
    run(4, async (cluster) => {
      breakNode(cluster);
      await arrive(cluster, 40, 10 * minute, shape);
      expect(fates(cluster)).toEqual([10, 30, 0]);
    }),
  );

  test("fails 11 of 40 Jobs if no other is free, and the rest run after the repair", slow, () =>
    onOneNode(async (cluster) => {
      breakNode(cluster);
      await arrive(cluster, 40, 10 * minute);
      cluster.kubelet = () => runs;
      await cluster.wait(4 * hour);
      expect(fates(cluster)).toEqual([11, 29, 0]);
    }),
  );

  test(
    "fails 11 of 40 Jobs, although a pod is in a crash loop there after every fourth",
    slow,
    () =>
      run(4, async (cluster) => {
        breakNode(cluster);
        for (let i = 0; i < 10; i++) {
          await arrive(cluster, 4, 10 * minute);
          const looping = pod(`loop${i}`, runningOn("n0", "Pending"));
          cluster.put(looping);
          for (const status of [runs, inBackoff]) {
            await cluster.wait(10_000);
            cluster.report(looping, status);
          }
          await cluster.wait(7 * minute);
          cluster.deletePod(looping, 0);
        }
        expect(fates(cluster)).toEqual([11, 29, 0]);
      }),
  );

  test("is named in an event, even if each refusal ends before the next job", () =>
    run(4, async (cluster) => {
      breakNode(cluster);
      await arrive(cluster, 5, 2 * hour);
      expect(events(cluster)).toEqual([expect.stringMatching(/ n0: .*EarlyCrash.* 5 jobs in a/)]);
    }));

  test.for([
    [true, [5, 1, 0]],
    [false, [6, 0, 0]],
  ] as const)("is avoided if node refusals are on: %s", ([nodeRefusals, expected]) => {
    const scenario = async (cluster: SimulatedCluster) => {
      breakNode(cluster);
      await arrive(cluster, 6, 10 * minute);
      expect([fates(cluster), events(cluster).length > 0]).toEqual([expected, nodeRefusals]);
    };
    return run(4, scenario, { nodeRefusals });
  });

  test("is refused to each namespace only after a crash of its own", () =>
    run(4, async (cluster) => {
      breakNode(cluster);
      await arrive(cluster, 5, 10 * minute, (i) => ({ namespace: `team${i % 2}` }));
      await arrive(cluster, 2, 10 * minute, () => ({ namespace: "third" }));
      expect(fates(cluster)).toEqual([6, 1, 0]);
    }));
});

describe("no node is closed by", () => {
  test.for(["train:v", "registry.test:5000/train:v", "train:latest@sha256:"])(
    "one person's tries with the images %s0, 1 and so on",
    (prefix) =>
      onOneNode(async (cluster) => {
        await arrive(cluster, 12, 3 * minute, (i) => ({ image: prefix + i, status: crash }));
        expect([await nextWait(cluster), fates(cluster)]).toEqual([0, [12, 1, 0]]);
      }),
  );

  test("one person's later tries, after another user's crash has cost them 15 minutes once", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 1, 20 * hour, () => ({ namespace: "other", status: crash }));
      await arrive(cluster, 4, 3 * minute, () => ({ status: crash }));
      await cluster.wait(15 * minute);
      await arrive(cluster, 4, 3 * minute, () => ({ status: crash }));
      expect([await nextWait(cluster), fates(cluster)]).toEqual([0, [9, 1, 0]]);
    }));

  test("bugs that start together, once their retries have crashed elsewhere", () =>
    run(2, async (cluster) => {
      await arrive(cluster, 6, 0, (i) => ({ ...bugs(i), gpus: 1, retries: 1 }));
      await cluster.wait(5 * minute);
      expect([await nextWait(cluster, { members: 2 }), fates(cluster)[1]]).toEqual([0, 1]);
    }));

  test("bugs of several people, between short jobs that succeed", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 15, 3 * minute, (i) => (i % 3 ? bugs(i) : { runMs: 20_000 }));
      expect([await nextWait(cluster), fates(cluster)]).toEqual([0, [10, 6, 0]]);
    }));

  test("bugs whose retries crash on several nodes", slow, () =>
    run(4, async (cluster) => {
      await arrive(cluster, 8, hour, (i) => ({ ...bugs(i), retries: 6 }));
      expect([events(cluster), fates(cluster)]).toEqual([[], [8, 0, 0]]);
    }),
  );
});

type Step = (cluster: SimulatedCluster) => unknown;

const runFor =
  (ms: number, options: Partial<Job>): Step =>
  (cluster) =>
    arrive(cluster, 1, ms, () => ({ gpus: 1, ...options }));
const deleteLatest: Step = (cluster) => cluster.end(cluster.jobs.at(-1), "deleted");
const addNode: Step = (cluster) => cluster.put(node("n0"));
const pullSlowly = runFor(3 * minute, { status: registryDown, runMs: hour });
const reports =
  (status: Json, ms = 0): Step =>
  (cluster) => {
    cluster.report([...cluster.jobs.at(-1).pods][0], status);
    return cluster.wait(ms);
  };
const endPull = reports(runs);
const [exited, restarted, inBackoff] = [1, 3, 4].map((index) => recorded("crash-loop", index));
const start = runFor(10_000, { runMs: hour, retries: 1 });
const loops = reports(inBackoff, 3 * minute);
const sidecarLoops = {
  ...runs,
  containerStatuses: [
    { ...inBackoff.containerStatuses[0], name: "logs" },
    ...runs.containerStatuses,
  ],
};
const initHasRetried = { ...runs, initContainerStatuses: restarted.containerStatuses };
const completed = exits(0, "Completed");

test.for<[string, number, Step[]]>([
  ["only an older pod runs", 14, []],
  ["a pod has run for two minutes", 0, [runFor(2 * minute, {})]],
  ["a short gang succeeds", 0, [runFor(minute, { members: 2, runMs: 20_000 })]],
  ["a pod without devices succeeds", 14, [runFor(10 * minute, { gpus: 0 })]],
  ["a pod is deleted after three minutes", 0, [runFor(3 * minute, {}), deleteLatest]],
  ["a pod is deleted at once", 14, [runFor(5000, {}), deleteLatest]],
  ["a pod starts after a long pull", 14, [pullSlowly, endPull]],
  ["a pod is in a crash loop", 14, [start, loops]],
  ["a crash loop is deleted", 14, [start, loops, deleteLatest]],
  ["a crash loop is between two crashes", 14, [start, loops, reports(restarted)]],
  ["a crash loop is first seen late", 14, [runFor(3 * minute, { status: inBackoff, runMs: hour })]],
  [
    "a crash loop is ended by a deadline",
    14,
    [start, loops, reports({ ...inBackoff, phase: "Failed" }), deleteLatest],
  ],
  ["a pod's main container has crashed beside another", 14, [start, reports(exited, 3 * minute)]],
  ["a pod crashes in place after three minutes", 0, [start, reports(runs, 3 * minute), loops]],
  ["a pod works beside its sidecar's crash loop", 0, [start, reports(sidecarLoops, 3 * minute)]],
  [
    "a pod works after a retry of its init container",
    0,
    [start, reports(initHasRetried, 3 * minute)],
  ],
  [
    "a pod succeeds before its sidecar stops",
    0,
    [start, reports({ ...completed, phase: "Running" }), reports(completed)],
  ],
  ["the node is uncordoned", 0, [(cluster) => cluster.put(node("n0", cordoned)), addNode]],
  ["the node is replaced", 0, [(cluster) => cluster.put(node("n0"), "DELETED"), addNode]],
  ["a day passes", 0, [(cluster) => cluster.wait(25 * hour)]],
])("if %s before the fifth crash, the next job waits %i minutes", ([, minutes, steps]) =>
  onOneNode(async (cluster) => {
    const small: Shape = (i) => ({ ...bugs(i), gpus: 1 });
    await runFor(minute, { runMs: 100 * hour })(cluster);
    await arrive(cluster, 4, 3 * minute, small);
    for (const step of steps) {
      await step(cluster);
      await cluster.wait(1000);
    }
    await arrive(cluster, 1, minute, small);
    expect([await nextWait(cluster, { gpus: 1 }), fates(cluster)[0]]).toEqual([minutes, 5]);
  }),
);

describe("after a team's jobs have all crashed", () => {
  test.for([{}, { members: 2, gpus: 4 }])(
    "for hours, a job like %j says why it waits, and runs within an hour",
    slow,
    (shape) =>
      onOneNode(async (cluster) => {
        await arrive(cluster, 36, 5 * minute, bugs);
        for (const job of cluster.jobs) if (!job.outcome) cluster.end(job, "deleted");
        await arrive(cluster, 1, minute, () => shape);
        expect(pendingReasons(cluster.shim, Date.now())[0].sentence).toMatch(
          /"n0" until .* several jobs in a row; .* delete the waiting jobs/,
        );
        expect(await nextWait(cluster, { gpus: 0 })).toBe(0);
        await cluster.wait(50 * minute);
        expect(fates(cluster)).toEqual([8, 2, 0]);
      }),
  );

  test("a driver without devices is told until when its executors are refused", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 5, minute, bugs);
      const groups = [
        { name: "driver", minMember: 1, minResource: { cpu: "1" } },
        { name: "executor", minMember: 1, minResource: { [gpu]: "8" } },
      ];
      const annotations = {
        [`${yunikorn}/task-group-name`]: "driver",
        [`${yunikorn}/task-groups`]: JSON.stringify(groups),
      };
      await arrive(cluster, 1, minute, () => ({ gpus: 0, annotations }));
      expect(pendingReasons(cluster.shim, Date.now())[0].sentence).toMatch(/"n0" until /);
    }));

  test("one bug among the first jobs after the repair does not cost a second hour", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 6, 16 * minute, bugs);
      await arrive(cluster, 12, 1000, (i) => ({ gpus: 1, ...(i === 3 && bugs(i)) }));
      await cluster.wait(hour);
      expect(fates(cluster)).toEqual([7, 11, 0]);
    }));

  test("a job behind a backlog of bugs runs at once after the advice of its pending reason", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 12, minute, bugs);
      await arrive(cluster, 1, minute);
      expect(pendingReasons(cluster.shim, Date.now()).at(-1).sentence).toMatch(
        /delete the waiting jobs .*, then .* uncordoned/,
      );
      for (const job of cluster.jobs) if (job.status && !job.outcome) cluster.end(job, "deleted");
      await cluster.wait(1000);
      cluster.put(node("n0", cordoned));
      await cluster.wait(1000);
      addNode(cluster);
      await cluster.wait(6 * minute);
      expect(fates(cluster)).toEqual([5, 1, 0]);
    }));

  test("on most nodes, each refusal lasts 15 minutes", () =>
    run(1, async (cluster) => {
      await arrive(cluster, 6, 20 * minute, bugs);
      await arrive(cluster, 1, minute, bugs);
      expect([await nextWait(cluster), fates(cluster)]).toEqual([14, [7, 1, 0]]);
    }));

  test("a job of another team runs there at once, and its success ends the refusal", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 6, 20 * minute, bugs);
      expect(await nextWait(cluster, { namespace: "other" })).toBe(0);
      expect([await nextWait(cluster), fates(cluster)]).toEqual([0, [6, 2, 0]]);
    }));

  test("a rejection still begins with the shortest refusal", () =>
    onOneNode(async (cluster) => {
      await arrive(cluster, 6, 70 * minute, bugs);
      await arrive(cluster, 1, minute, () => ({ status: rejects() }));
      expect([await nextWait(cluster), fates(cluster)]).toEqual([0, [7, 1, 0]]);
    }));
});

describe("a team with a guarantee, beside borrowers on all other nodes", () => {
  /** `n0` is free, or with a larger guarantee as many nodes as that has. */
  const beside = (
    { guaranteed = 1, ...borrowers }: Partial<Job> & { guaranteed?: number },
    scenario: (cluster: SimulatedCluster, evictions: () => number) => Promise<void>,
  ) =>
    run(0, async (cluster) => {
      let evictions = 0;
      cluster.admit = (write) => {
        if (write === "eviction") evictions += 1;
      };
      cluster.put(namespaceWith("lab", { guaranteed: 8 * guaranteed }));
      for (let i = guaranteed; i < 6; i++) {
        cluster.put(node(`n${i}`));
        cluster.submit("other", `long${i}`, { retries: 100, ...borrowers });
      }
      await cluster.wait(hour);
      for (let i = 0; i < guaranteed; i++) cluster.put(node(`n${i}`));
      await scenario(cluster, () => evictions);
    });

  test.for<[string, number, Shape, Parameters<typeof beside>[0]]>([
    ["that arrive at once", 100, bugs, {}],
    ["that arrive one by one", 2 * minute, bugs, {}],
    ["whose victim does not return", 5 * minute, bugs, { kind: null, retries: 0 }],
    ["whose victim soon ends on the refused node", 2 * minute, bugs, { runMs: 90 * minute }],
    ["among which some work", 100, (i) => (i % 10 === 9 ? { runMs: minute } : bugs(i)), {}],
    ["that are gangs", 100, (i) => ({ ...bugs(i), members: 2 }), { guaranteed: 2 }],
  ])(
    "evicts one borrower per guaranteed node for 30 jobs with a bug %s",
    ([, gapMs, shape, borrowers]) =>
      beside(borrowers, async (cluster, evictions) => {
        await arrive(cluster, 30, gapMs, shape);
        await cluster.wait(hour);
        const waiting = cluster.jobs.filter((job) => job.namespace === "lab" && !job.outcome);
        expect([evictions(), waiting]).toEqual([borrowers.guaranteed ?? 1, []]);
      }),
  );

  test("gets its guarantee if the free node is broken", () =>
    beside({ kind: null, retries: 0 }, async (cluster, evictions) => {
      breakNode(cluster);
      await arrive(cluster, 30, 100, (i) => ({ ...people(i), runMs: minute }));
      await cluster.wait(hour);
      const own = cluster.jobs.filter(({ namespace }) => namespace === "lab");
      expect([evictions(), own.filter((job) => job.outcome === "succeeded").length]).toEqual([
        1, 24,
      ]);
    }));

  test.for([
    ["was in a crash loop", inBackoff],
    ["had not started", registryDown],
  ])("is refused a reclaimed node whose victim %s", ([, status]) =>
    beside({ status }, async (cluster) => {
      await arrive(cluster, 10, 100, bugs);
      await cluster.wait(10 * minute);
      expect(events(cluster).filter((event) => event.includes("in a row"))).toHaveLength(2);
    }),
  );

  test("is refused a node that it had reclaimed before its first row", () =>
    beside({}, async (cluster, evictions) => {
      cluster.submit("other", "last");
      await cluster.wait(10 * minute);
      await arrive(cluster, 20, 100, bugs);
      await cluster.wait(hour);
      expect(evictions()).toBe(2);
    }));
});
