// A gang fills four nodes once its operator has created all its pods, and a later job waits.
import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import {
  annotated,
  container,
  gpu,
  labelled,
  merge,
  object,
  pod,
  yunikorn,
} from "../support/objects.js";
import {
  bound,
  clusterOf,
  group,
  inGroup,
  inPhase,
  job,
  jobSetPod,
  lwsPod,
  mpiPod,
  ownedBy,
} from "../support/operator-pods.js";

const [second, minute, hour] = [1000, 60_000, 3_600_000];
const start = (objects: Json[]) => clusterOf("a1 a2 a3 a4", objects).add(pod("later")).wait(minute);

/** The objects of each Job of a JobSet, which is given as its number of pods and their GPUs. */
function jobsOf(name: string, member: Json, ...sizes: [pods: number, gpus: number][]): Json[][] {
  const inSet = labelled({
    "jobset.sigs.k8s.io/jobset-name": name,
    "jobset.sigs.k8s.io/global-replicas": `${sizes.length}`,
  });
  return sizes.map(([count, gpus], step) => [
    job(`${name}${step}`, count, { spec: { completions: count } }),
    ...Array.from({ length: count }, (_, i) =>
      jobSetPod(`${name}${step}-${i}`, `${name}${step}`, member, inSet, container(gpus)),
    ),
  ]);
}

const total = (pods: number, gpus: number) => ({
  spec: { minMember: pods, minResources: { cpu: `${pods}`, [gpu]: `${gpus}` } },
});

function complete(cluster, name: string): void {
  cluster.patch(`Pod/${name}-0`, inPhase("Succeeded")).wait(second);
  cluster.patch(`Job/${name}`, { status: { succeeded: 1 } }).wait(second);
}

/** A controller creates its pods one after the other. */
function create(cluster, objects: Json[]): void {
  for (const each of objects) cluster.add(each).wait(200);
}

describe.each([false, true])("with a change of leader: %s", (restarts) => {
  const meanwhile = (cluster, ms: number) => (restarts ? cluster.restart() : cluster).wait(ms);
  const expectWhole = (cluster, prefix: string, count: number) =>
    expect([bound(cluster, prefix), bound(cluster, "later"), cluster.evicted]).toEqual([
      count,
      0,
      [],
    ]);

  test("the workers of a leader that takes hours", () => {
    const set = object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "set");
    const inSet = labelled({ "leaderworkerset.sigs.k8s.io/name": "set" });
    const [leader, ...workers] = [0, 1, 2, 3].map((i) => lwsPod("g", i, 4, inSet));
    const cluster = start([set, group("g", 1, 4), leader]);
    create(meanwhile(cluster, 3 * hour), workers);
    expectWhole(cluster, "g", 4);
  });

  test("the launcher of MPI workers that take an hour", () => {
    const cluster = start([group("mpi", 4, 4), ...[1, 2, 3].map((i) => mpiPod(`w${i}`, "worker"))]);
    expectWhole(meanwhile(cluster, hour).add(mpiPod("z", "launcher")), "z", 1);
  });

  test("a launcher, whatever scheduleTimeoutSeconds says", () => {
    const member = labelled({ "scheduling.x-k8s.io/pod-group": "s" });
    const [nodes, launcher] = jobsOf("s", member, [3, 8], [1, 8]);
    const timed = { spec: { scheduleTimeoutSeconds: 60 } };
    const own = object("scheduling.x-k8s.io/v1alpha1", "PodGroup", "s", total(4, 32), timed);
    const cluster = start([own, ...nodes]);
    create(meanwhile(cluster, 3 * minute), launcher);
    expectWhole(cluster, "s", 4);
  });

  test.each([8, 5])("trainers of %i GPUs after an initializer", (gpus) => {
    const [initializer, trainers] = jobsOf("s", inGroup("s"), [1, 0], [4, gpus]);
    const cluster = start([group("s", 5, undefined, total(5, 4 * gpus)), ...initializer]);
    complete(meanwhile(cluster, 5 * minute), "s0");
    create(cluster, trainers);
    expectWhole(cluster.wait(hour), "s1", 4);
  });

  test.each([
    ["one Job", [[4, 8]]],
    [
      "two Jobs",
      [
        [3, 8],
        [1, 8],
      ],
    ],
  ])("%s after two initializers, of which one has succeeded", (_, sizes) => {
    const [dataset, model, ...trainers] = jobsOf("s", inGroup("s"), [1, 0], [1, 0], ...sizes);
    const cluster = start([group("s", 6, undefined, total(6, 32)), ...dataset, ...model]);
    complete(cluster, "s0");
    complete(meanwhile(cluster.wait(minute), minute), "s1");
    create(cluster, trainers.flat());
    expectWhole(cluster.wait(minute), "s2", sizes[0][0]);
  });

  test("an initializer, then nodes, and then their launcher", () => {
    const [initializer, nodes, launcher] = jobsOf("s", inGroup("s"), [1, 0], [3, 8], [1, 8]);
    const cluster = start([group("s", 5, undefined, total(5, 32)), ...initializer]);
    complete(meanwhile(cluster, minute), "s0");
    create(cluster, nodes);
    create(cluster.wait(3 * minute), launcher);
    expectWhole(cluster, "s2", 1);
  });
});

test.each([
  ["a day", {}, 24 * hour],
  [
    "the stated timeout",
    annotated({ [`${yunikorn}/schedulingPolicyParameters`]: "placeholderTimeoutInSeconds=600" }),
    10 * minute,
  ],
])("a leader that never gets ready holds its places for %s", (_, stated, ms) => {
  const cluster = start([group("g", 1, 4, stated), lwsPod("g", 0, 4)]).restart();
  expect(bound(cluster.wait(ms - 2 * minute), "later")).toBe(0);
  expect(bound(cluster.wait(2 * minute), "later")).toBe(1);
});

describe("a new leader gives later members their places first", () => {
  const ofSet = (name: string) =>
    pod(name, inGroup("a"), ownedBy("StatefulSet", "a"), { spec: { priority: 10 } });
  const [leader, worker] = [0, 1].map((i) => lwsPod("g", i, 2));
  const sparkPod = (name: string, role: string) =>
    pod(name, inGroup("g"), labelled({ "spark-role": role }));
  const [first, next] = jobsOf("g", inGroup("g"), [1, 8], [1, 8]);

  describe.each([
    ["a worker", [group("g", 1, 2), leader], [worker]],
    ["an executor", [group("g", 1, 2), sparkPod("g-0", "driver")], [sparkPod("g-1", "executor")]],
    ["a later Job", [group("g", 2, 2), ...first], next],
  ])("%s", (_, objects, later) => {
    test.each([
      ["a pending replacement", [ofSet("a-2")]],
      ["no replacement yet", []],
    ])("beside a gang that has lost a node, and has %s", (_, replacements) => {
      const cluster = clusterOf("a1 a2 a3 a4", [group("a", 2), ofSet("a-0"), ofSet("a-1")]);
      cluster
        .wait(10 * second)
        .add(...objects)
        .wait(30 * second);
      cluster.delete(`Node/${cluster.nodesOf("a-0")}`, "Pod/a-0").add(...replacements);
      cluster
        .wait(10 * second)
        .restart()
        .wait(10 * second);
      create(cluster, later);
      expect([bound(cluster, "g"), bound(cluster, "a"), cluster.evicted]).toEqual([2, 1, []]);
    });
  });

  test("and a pending member precedes the place of a lost one", () => {
    const ofB = (name: string) => pod(name, inGroup("b"), ownedBy("StatefulSet", "b"));
    const gangs = [
      group("a", 2),
      ofSet("a-0"),
      ofSet("a-1"),
      group("b", 2),
      ofB("b-0"),
      ofB("b-1"),
    ];
    const cluster = clusterOf("a1 a2 a3 a4 a5 a6", gangs).wait(10 * second);
    cluster.add(group("g", 1, 2), leader).wait(30 * second);
    cluster.delete(`Node/${cluster.nodesOf("a-0")}`, "Pod/a-0", "Pod/b-0");
    cluster.unseen(() => cluster.add(ofB("b-2")).restart()).wait(second);
    expect([bound(cluster, "b"), bound(cluster.add(worker), "g")]).toEqual([2, 2]);
  });

  test("before a total that had lost its node", () => {
    const cluster = clusterOf("a1 a2 a3 a4", [
      group("a", 1, 2),
      merge(sparkPod("a-0", "driver"), inGroup("a")),
    ]);
    const idle = ["a1", "a2"].find((name) => name !== cluster.wait(10 * second).nodesOf("a"));
    cluster.add(group("g", 1, 2), leader).wait(30 * second);
    cluster
      .delete(`Node/${idle}`)
      .wait(10 * second)
      .restart()
      .wait(10 * second);
    expect(bound(cluster.add(worker).wait(second), "g")).toBe(2);
  });
});

test("of two JobSets that fit only in sum, one waits", () => {
  const sets = ["p", "q"].map((name) => jobsOf(name, inGroup(name), [1, 0], [3, 5]));
  const groups = ["p", "q"].map((name) => group(name, 4, undefined, total(4, 15)));
  const cluster = clusterOf("a1 a2 a3 a4", [...groups, ...sets.flatMap(([first]) => first)]);
  create(cluster, sets[0][1]);
  expect([bound(cluster, "p"), bound(cluster, "q")]).toEqual([4, 0]);
});

test.each([
  ["no Job follows", (cluster) => cluster.wait(10 * second)],
  ["the JobSet is deleted", (cluster) => cluster.delete("Job/s0", "Pod/s0-0")],
])("the places are freed after an initializer if %s", (_, next) => {
  const [initializer] = jobsOf("s", inGroup("s"), [1, 0], [4, 8]);
  const cluster = start([group("s", 5, undefined, total(5, 32)), ...initializer]);
  complete(cluster, "s0");
  expect(bound(cluster, "later")).toBe(0);
  expect(bound(next(cluster), "later")).toBe(1);
});
