import { describe, expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  gpu,
  inQueue,
  labelled,
  nodes,
  object,
  pod,
  pods,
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
  ownedBy,
} from "../support/operator-pods.js";

const [second, minute] = [1000, 60_000];
const queues = `
partitions:
  - name: default
    placementrules: [{ name: provided }, { name: fixed, value: root.free }]
    queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: team, resources: { max: { ${gpu}: 16 } } }
          - { name: free }
          - { name: owner, resources: { guaranteed: { ${gpu}: 16 } } }
`;
const inTeam = inQueue("team");
const ofJob = [inGroup("train"), ownedBy("Job", "train")];
const unreachable = {
  spec: { taints: [{ key: "node.kubernetes.io/unreachable", effect: "NoSchedule" }] },
};
const deletedAt = (ms) => ({ metadata: { deletionTimestamp: new Date(ms).toISOString() } });

/** A gang fills its quota beside idle nodes, and another pod of its queue waits. */
function fullQueue() {
  const gang = [group("train", 2), job("train", 2), ...pods("train", 2, ...ofJob, inTeam)];
  const cluster = new ObjectCluster([...nodes("a1 a2 b1 b2"), ...gang], {}, queues).wait(3000);
  cluster.add(pod("other", inTeam));
  const replace = () => cluster.add(pod("retry", ...ofJob, inTeam));
  const counts = () => [bound(cluster, "retry"), bound(cluster, "other")];
  return { cluster, node: `Node/${cluster.nodesOf("train-1")}`, replace, counts };
}

describe.each([false, true])("a lost member keeps its quota (new leader: %s)", (restarts) => {
  const cordon = { spec: { unschedulable: true } };
  test.each([
    ["a drain", (c, node) => c.patch(node, cordon).delete("Pod/train-1")],
    ["a later cordon", (c, node) => c.delete("Pod/train-1").wait(second).patch(node, cordon)],
    ["the removal of its node", (c, node) => c.delete(node).wait(minute).delete("Pod/train-1")],
    [
      "a dead node",
      (c, node) => c.patch(node, unreachable).patch("Pod/train-1", deletedAt(30 * second)),
    ],
  ])("after %s", (_, lose) => {
    const { cluster, node, replace, counts } = fullQueue();
    lose(cluster, node).wait(minute);
    if (restarts) cluster.restart().wait(second);
    replace();
    expect(counts()).toEqual([1, 0]);
  });

  test("until its pod on a dead node is deleted by force, long after any hold", () => {
    const { cluster, node, replace, counts } = fullQueue();
    cluster.patch(node, unreachable).patch("Pod/train-1", deletedAt(30 * second));
    if (restarts) cluster.wait(minute).restart();
    cluster.wait(20 * minute).delete("Pod/train-1");
    replace();
    expect(counts()).toEqual([1, 0]);
  });

  test("but not once the rest of its gang has ended", () => {
    const { cluster, node } = fullQueue();
    cluster.add(pod("other-2", inTeam));
    cluster.patch(node, unreachable).patch("Pod/train-1", deletedAt(30 * second));
    if (restarts) cluster.wait(minute).restart();
    cluster.wait(minute).delete("Pod/train-0");
    expect(bound(cluster.wait(10 * minute), "other")).toBe(2);
  });
});

test("a member that is drained again and again is no crash loop", () => {
  const { cluster } = fullQueue();
  for (let i = 1; i <= 7; i++) {
    const node = `Node/${cluster.nodesOf(`train-${i}`)}`;
    cluster.patch(node, { spec: { unschedulable: true } }).delete(`Pod/train-${i}`);
    cluster.wait(10 * second).add(pod(`train-${i + 1}`, ...ofJob, inTeam));
    expect([bound(cluster, "train"), bound(cluster, "other")]).toEqual([2, 0]);
    cluster.wait(minute).patch(node, { spec: { unschedulable: false } });
  }
});

describe("a pending pod's reason names the holder", () => {
  const holder = 'is held for a replacement member of "[^"]*train[^"]*"$';

  test("of quota", () => {
    const { cluster, node } = fullQueue();
    cluster.patch(node, { spec: { unschedulable: true } }).delete("Pod/train-1");
    expect(cluster.pending("other").sentence).toMatch(new RegExp(`; quota ${holder}`));
  });

  test("for each of several equal pods, and not for one that would not start anyway", () => {
    const { cluster, node } = fullQueue();
    cluster.add(pod("twin", inTeam), pod("large", inTeam, container(16)));
    cluster.patch(node, { spec: { unschedulable: true } }).delete("Pod/train-1");
    const isNamed = (name) => new RegExp(holder).test(cluster.pending(name).sentence);
    expect(["other", "twin", "large"].map(isNamed)).toEqual([true, true, false]);
  });

  test("of the node that it selects, and of no other", () => {
    const { cluster, node } = fullQueue();
    const onNodeOf = (name) => ({
      spec: { nodeSelector: { "kubernetes.io/hostname": cluster.nodesOf(name) } },
    });
    cluster.add(pod("behind", onNodeOf("train-1")), pod("beside", onNodeOf("train-0")));
    cluster.delete("Pod/train-1");
    const named = new RegExp(`node "${node.slice(5)}" ${holder}`);
    expect(cluster.pending("behind").sentence).toMatch(named);
    expect(cluster.pending("beside").sentence).not.toContain("is held");
  });
});

describe("a pod that outlasts its grace period", () => {
  test("leaves its queue at that time if its node is unreachable", () => {
    const { cluster, node, replace, counts } = fullQueue();
    cluster.patch(node, unreachable).patch("Pod/train-1", deletedAt(minute));
    replace().wait(50 * second);
    expect(counts()).toEqual([0, 0]);
    expect(cluster.pending("retry").sentence).toMatch(/terminating pod "default\/train-1" still/);
    cluster.wait(10 * second);
    expect(counts()).toEqual([1, 0]);
  });

  test("stays charged on a healthy node", () => {
    const { cluster, replace, counts } = fullQueue();
    cluster.patch("Pod/train-1", deletedAt(minute));
    replace().wait(10 * minute);
    expect(counts()).toEqual([0, 0]);
  });
});

test("a degraded gang's guarantee stays taken, so work of its queue preempts nothing", () => {
  const inOwner = inQueue("owner");
  const gang = [group("train", 2), job("train", 2), ...pods("train", 2, ...ofJob, inOwner)];
  const cluster = new ObjectCluster([...nodes("a1 a2 a3"), ...gang], {}, queues).wait(3000);
  cluster.add(pod("borrower", inTeam)).add(pod("other", inOwner));
  cluster.patch(`Node/${cluster.nodesOf("train-1")}`, { spec: { unschedulable: true } });
  expect(cluster.delete("Pod/train-1").wait(2 * minute).evicted).toEqual([]);
  cluster.add(pod("retry", ...ofJob, inOwner)).wait(minute);
  cluster.delete(`Pod/${cluster.evicted}`);
  expect([bound(cluster, "retry"), bound(cluster, "other")]).toEqual([1, 0]);
});

describe("an owner does not wait a day for a victim", () => {
  const grace = (seconds) => ({ spec: { terminationGracePeriodSeconds: seconds } });

  test("if another stops sooner", () => {
    const cluster = new ObjectCluster([...nodes("a1 a2"), pod("fast", inTeam)], {}, queues);
    cluster.wait(minute).add(pod("slow", inTeam, grace(86_400)));
    expect(cluster.add(pod("urgent", inQueue("owner"))).wait(minute).evicted).toEqual(["fast"]);
  });

  test.each([
    ["is unreachable", (c, node) => c.patch(node, unreachable)],
    ["is removed", (c, node) => c.delete(node)],
    [
      "is unreachable under a new leader",
      (c, node) =>
        c
          .patch("Pod/urgent", { status: { nominatedNodeName: node.slice(5) } })
          .unseen(() => c.patch(node, unreachable).restart()),
    ],
  ])("whose node %s", (_, lose) => {
    const borrowers = pods("x", 2, inTeam, grace(86_400));
    const cluster = new ObjectCluster([...nodes("a1 a2"), ...borrowers], {}, queues);
    const [victim] = cluster.add(pod("urgent", inQueue("owner"))).wait(minute).evicted;
    expect(lose(cluster, `Node/${cluster.nodesOf(victim)}`).wait(minute).evicted).toHaveLength(2);
  });
});

test("a stream of pods that understate their run time does not starve a gang", slow, () => {
  const understated = annotated({ "ganger/run-time-limit-seconds": "100" });
  const cluster = new ObjectCluster(nodes("a1 a2 b1 b2"), {}, queues);
  const endsAt = new Map();
  for (let step = 0; step < 30 && bound(cluster, "wide") === 0; step++) {
    if (step === 5) cluster.add(group("wide", 4), ...pods("wide", 4, inGroup("wide")));
    cluster.add(pod(`s${step}-`, understated)).wait(250 * second);
    for (let i = 0; i <= step; i++) {
      if (!endsAt.has(i) && bound(cluster, `s${i}-`) > 0) endsAt.set(i, step + 3);
      if (endsAt.get(i) === step) cluster.delete(`Pod/s${i}-`);
    }
  }
  expect(bound(cluster, "wide")).toBe(4);
});

test.each([false, true])("successes outlive their pods (new leader: %s)", (restarts) => {
  const train = job("train", 3, { spec: { completions: 3 } });
  const cluster = clusterOf("a1 a2 b1", [group("train", 3), train, ...pods("train", 3, ...ofJob)]);
  for (const key of ["Pod/train-0", "Pod/train-1"]) cluster.patch(key, inPhase("Succeeded"));
  cluster.patch("Job/train", { status: { succeeded: 2 } }).delete("Pod/train-0", "Pod/train-1");
  cluster.patch("Pod/train-2", inPhase("Failed")).wait(10 * second);
  if (restarts) cluster.restart();
  expect(bound(cluster.add(pod("retry", ...ofJob)).wait(3000), "retry")).toBe(1);
});

describe("a gang that its operator restarts whole is preempted whole", () => {
  const inSet = labelled({ "leaderworkerset.sigs.k8s.io/name": "set" });
  const servers = (...more) => [0, 1].map((i) => lwsPod("g", i, 2, inTeam, inSet, ...more));
  const trainers = ["x", "y"].map((name) => jobSetPod(name, "g", inGroup("g"), inTeam));
  const set = (restartPolicy) =>
    object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "set", {
      spec: { leaderWorkerTemplate: { restartPolicy } },
    });
  const jobWith = (spec) => job("g", 2, { spec });
  const singleJobs = (spec) =>
    ["x", "y"].flatMap((name) => [
      job(name, 1, { spec }),
      jobSetPod(name, name, inGroup("g"), inTeam),
    ]);
  const rules = [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }];
  const singly = annotated({ "ganger/disruption": "member" });
  const start = (objects) =>
    new ObjectCluster([...nodes("a1 a2"), group("g", 2), ...objects], {}, queues).wait(minute);
  const victimsIn = (cluster) => cluster.add(pod("urgent", inQueue("owner"))).wait(minute).evicted;

  test.each([
    ["a LeaderWorkerSet's group", [set(), ...servers()], 2],
    ["with RecreateGroupAfterStart", [set("RecreateGroupAfterStart"), ...servers()], 2],
    ["not with restartPolicy None", [set("None"), ...servers()], 1],
    ["not if the set cannot be read", servers(), 1],
    ["not with disruption: member", [set(), ...servers(singly)], 1],
    ["a JobSet without retries", [jobWith({ backoffLimit: 0 }), ...trainers], 2],
    ["in Jobs of one pod", singleJobs({ backoffLimit: 0 }), 2],
    ["not with retries", singleJobs({ backoffLimit: 6 }), 1],
    ["not with a policy", singleJobs({ backoffLimit: 0, podFailurePolicy: { rules } }), 1],
  ])("%s", (_, objects, victims) => {
    expect(victimsIn(start(objects))).toHaveLength(victims);
  });

  test.each([
    ["None", "RecreateGroupOnPodRestart", 2],
    ["RecreateGroupOnPodRestart", "None", 1],
  ])("a running group follows a change from %s to %s", (from, to, victims) => {
    expect(victimsIn(start([set(from), ...servers()]).add(set(to)))).toHaveLength(victims);
  });

  test.each([false, true])("a leader may take long to get ready (new leader: %s)", (restarts) => {
    const [leader, worker] = servers();
    const cluster = start([set(), group("g", 1, 2), leader]);
    if (restarts) cluster.restart();
    expect(cluster.wait(60 * minute).evicted).toEqual([]);
    expect(bound(cluster.add(worker).wait(minute), "g")).toBe(2);
  });
});

test("a resize in place is charged, so that nothing starts above the maximum", () => {
  const cpu = (amount) => container(0, { resources: { requests: { cpu: amount } } });
  const file = queues.replace(`max: { ${gpu}: 16 }`, "max: { vcore: 4 }");
  const cluster = new ObjectCluster([...nodes("a1 a2"), pod("grown", inTeam, cpu("1"))], {}, file);
  cluster.patch("Pod/grown", cpu("5")).add(pod("next", inTeam, cpu("1")));
  expect([bound(cluster, "grown"), bound(cluster, "next")]).toEqual([1, 0]);
  expect(bound(cluster.patch("Pod/grown", cpu("3")), "next")).toBe(1);
});

test.each([0, 1, 2, 3])("a replacement avoids a drained node, in batches of events %i", (mask) => {
  const { cluster, node, replace, counts } = fullQueue();
  const steps = [
    () => cluster.patch(node, { spec: { unschedulable: true } }),
    () => cluster.delete("Pod/train-1"),
  ];
  cluster.restart().wait(second);
  for (const [i, step] of steps.entries()) {
    if (mask & (1 << i)) cluster.unseen(step);
    else step();
  }
  replace();
  expect(counts()).toEqual([1, 0]);
  expect(`Node/${cluster.nodesOf("retry")}`).not.toBe(node);
});
