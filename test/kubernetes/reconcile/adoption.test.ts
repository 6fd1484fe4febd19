import { describe, expect, test } from "vitest";
import { checkInvariants } from "../../../src/core/model/invariants.js";
import { VolcanoEnqueuer } from "../../../src/kubernetes/control/volcano-enqueuer.js";
import type { Json } from "../bed/api.js";
import { fakeApi } from "../control/fake-api.js";
import { allocatedOn, deviceClaim, gpuClass, gpuNode, gpus, using } from "../support/devices.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  driver,
  gpu,
  inGang,
  inKai,
  inQueue,
  inVolcano,
  kaiGroup,
  labelled,
  merge,
  namespaceWith,
  nodes,
  pod,
  pods,
  queueFile,
  runningOn,
  tenantLabel,
  terminating,
  volcanoGroup,
  yunikorn,
} from "../support/objects.js";
import { bound, job, ownedBy } from "../support/operator-pods.js";

const hour = 3_600_000;
const ofVolcano = { spec: { schedulerName: "volcano" } };
const routed = annotated({ "ganger/original-scheduler": "volcano" });
const asUnit = annotated({ "ganger/disruption": "gang" });
const asAnn = annotated({ [`${yunikorn}/user.info`]: '{"user":"ann"}' });
const boundAtOnce = { status: { startTime: new Date(0).toISOString() } };

/** Pods that Volcano has bound, one on each of the first nodes. */
const running = (count: number, ...more: Json[]) =>
  pods("old", count, ofVolcano, boundAtOnce, ...more).map((each, i) =>
    merge(each, runningOn(`a${i}`)),
  );

const clusterOf = (quota: number, objects: Json[], queues = queueFile) =>
  new ObjectCluster(
    [...nodes("a0 a1 a2 a3"), ...objects, namespaceWith("default", { quota })],
    {},
    queues,
  );

function usageOf({ shim: { state, book } }: ObjectCluster): Json {
  expect(checkInvariants(state)).toEqual([]);
  const usage = {};
  for (const {
    submission: { queue },
    allocations,
  } of book.partition.applications.rows())
    for (const { resources } of allocations.rows())
      usage[queue] = (usage[queue] ?? 0) + (resources[gpu] ?? 0);
  return usage;
}

const labelling = (cluster: ObjectCluster, value = "true") =>
  cluster.patch("Namespace/default", tenantLabel(value));

describe.each([
  ["the same leader", labelling],
  ["a new leader", (cluster, value) => cluster.unseen(() => labelling(cluster, value)).restart()],
])("under %s", (_, move) => {
  test("running pods count against the quota while the namespace has the label", () => {
    const cluster = move(clusterOf(16, running(3)))
      .add(pod("new"))
      .wait(hour);
    expect([usageOf(cluster), bound(cluster, "new")]).toEqual([{ "root.default": 24 }, 0]);
    move(cluster, "false").add(pod("newer"));
    expect([usageOf(cluster), cluster.nodesOf("new")]).toEqual([{ "root.default": 8 }, "a3"]);
    expect(cluster.evicted).toEqual([]);
  });

  const placeholder = merge(
    inGang("g", 2),
    annotated({ [`internal.${yunikorn}/placeholder`]: "true" }),
    {
      metadata: { ownerReferences: [{ kind: "Pod", name: "driver", uid: "driver" }] },
    },
  );

  test.each([
    ["a DaemonSet's pod", ownedBy("DaemonSet", "cache"), 8],
    ["a terminating pod", terminating, 8],
    ["a pod with a missing queue", inQueue("missing"), 8],
    ["a pod with an invalid queue", annotated({ [`${yunikorn}/queue`]: "a b" }), 8],
    ["a pod without its PodGroup", inVolcano, 8],
    ["a pod that ganger could not schedule", annotated({ "gpu-fraction": "0.5" }), 8],
    ["a pod with invalid task groups", annotated({ [`${yunikorn}/task-groups`]: "[" }), 8],
    ["the only member of a large gang", merge(inGang("g", 9), asUnit), 8],
    ["another scheduler's placeholder", placeholder, 8],
    ["a mirror pod", annotated({ "kubernetes.io/config.mirror": "x" }), undefined],
  ])("%s keeps its node", (_, kind, charged) => {
    const cluster = move(clusterOf(64, running(1, kind))).wait(hour);
    expect(usageOf(cluster)).toEqual({ "root.default": charged });
    expect([cluster.add(...pods("new", 4)).nodesOf(""), cluster.evicted]).toEqual([
      "a0 a1 a2 a3",
      [],
    ]);
    expect(cluster.nodesOf("old")).toBe("a0");
  });

  test("a gang that its queue rejects never leaves its nodes to waiting pods", () => {
    const fair = queueFile.replace(
      "name: small,",
      "$& properties: { application.sort.policy: fair },",
    );
    const cluster = clusterOf(
      64,
      [...running(4, inGang("g", 4), inQueue("small")), pod("new")],
      fair,
    );
    expect([usageOf(move(cluster)), bound(cluster, "new")]).toEqual([{ "root.small": 32 }, 0]);
  });

  const subGroups = [{ name: "all", minMember: 4 }];
  describe.each([
    ["a PodGroup", [volcanoGroup({ minMember: 4 })], inVolcano],
    ["task groups", [], inGang("train", 4)],
    [
      "subgroups",
      [kaiGroup({ subGroups })],
      merge(inKai, labelled({ "kai.scheduler/subgroup-name": "all" })),
    ],
  ])("a gang with %s", (_, declarations, inGroup) => {
    const member = merge(inGroup, ownedBy("Job", "train"), asUnit);
    const training = (...more: Json[]) =>
      clusterOf(32, [...declarations, job("train", 4), ...more]);
    const replace = (cluster, name, ...more) =>
      cluster
        .delete(`Pod/${name}`)
        .wait(10_000)
        .add(pod("retry", member, ...more));

    test("is repaired before waiting work starts, and survives the way back", () => {
      const cluster = replace(move(training(...running(4, member), pod("other"))), "old-0");
      expect(cluster.nodesOf("retry")).toBe("a0");
      move(cluster, "false").wait(hour);
      for (const i of [1, 2, 3]) cluster.patch(`Pod/old-${i}`, { status: { phase: "Succeeded" } });
      expect(cluster.wait(hour).evicted).toEqual([]);
    });

    test("is repaired although members succeeded before the move", () => {
      const done = pods("done", 2, ofVolcano, member, runningOn("a3", "Succeeded"));
      const cluster = replace(move(training(...running(2, member), ...done)), "old-0").wait(hour);
      expect([bound(cluster, "retry"), cluster.evicted]).toEqual([1, []]);
    });

    test("is not evicted while the old scheduler has yet to bind a member", () => {
      const cluster = move(training(...running(3, member), pod("late", member, ofVolcano))).wait(
        hour,
      );
      expect([cluster.evicted, bound(cluster, "late")]).toEqual([[], 0]);
      expect(cluster.warnings).toEqual([expect.stringContaining('still waits for "volcano"')]);
      expect(usageOf(cluster.patch("Pod/late", runningOn("a3")))).toEqual({ "root.default": 32 });
    });

    test("is not evicted when its replacement goes to the old scheduler", () => {
      const cluster = move(move(training(...pods("new", 4, member))), "false");
      expect(replace(cluster, "new-0", ofVolcano).wait(hour).evicted).toEqual([]);
    });

    test.each([
      [1, 8, 1],
      [2, 16, 2],
      [2, 8, 1],
    ])("has %i pending at the way back: a quota of %i starts %i", (count, quota, started) => {
      const inJob = merge(inGroup, ownedBy("Job", "train"));
      const work = [...declarations, job("train", 4), ...running(4 - count, inJob)];
      const cluster = move(clusterOf(quota, work)).add(...pods("retry", count, inJob, routed));
      expect(bound(cluster.wait(5000), "retry")).toBe(0);
      expect(bound(move(cluster, "false").wait(5000), "retry")).toBe(started);
      expect(cluster.restart().wait(hour).evicted).toEqual([]);
      cluster.add(namespaceWith("default", { quota: 16 })).wait(5000);
      expect([bound(cluster, "retry"), bound(cluster, "")]).toEqual([count, 4]);
    });

    test("starts on the way back once the old scheduler has bound its other half", () => {
      const half = pods("new", 2, member, routed);
      const cluster = move(move(clusterOf(16, declarations)).add(...half), "false");
      expect(bound(cluster.add(...pods("old", 2, member, ofVolcano)).wait(5000), "new")).toBe(0);
      for (const i of [0, 1]) cluster.patch(`Pod/old-${i}`, runningOn(`a${i + 2}`));
      expect([bound(cluster.wait(hour), "new"), cluster.evicted]).toEqual([2, []]);
    });

    test("does not start in part beside an earlier run under the old scheduler", () => {
      const earlier = running(2, inGroup, ownedBy("Job", "earlier"), terminating);
      const cluster = move(training(...earlier, ...pods("new", 4, member, routed)), "false");
      expect(bound(cluster.wait(5000), "new")).toBe(0);
    });

    test("is not evicted when a replacement is pending at the move, and has no quota", () => {
      const cluster = clusterOf(16, [
        ...declarations,
        ...running(3, inGroup),
        pod("late", inGroup),
      ]);
      expect([move(cluster).wait(hour).evicted, bound(cluster, "late")]).toEqual([[], 0]);
    });
  });

  test("a replacement does not start above the quota", () => {
    const member = merge(inGang("train", 4), ownedBy("Job", "train"));
    const cluster = move(clusterOf(16, [job("train", 4), ...running(4, member)]));
    cluster.delete("Pod/old-0").add(pod("retry", member)).wait(hour);
    expect([bound(cluster, "retry"), cluster.evicted]).toEqual([0, []]);
  });

  test("the devices of a claim are charged once, however often the namespace moves", () => {
    const old = pod("old", ofVolcano, using("c"), runningOn("b1"), { metadata: { uid: "old" } });
    const claim = deviceClaim("c", gpus(2), allocatedOn("b1", ["d0", "d1"], "old"));
    const cluster = clusterOf(8, [gpuClass, ...gpuNode("b1", 4), claim, old]);
    const usages = ["true", "false", "true"].map((value) => usageOf(move(cluster, value)));
    expect(usages).toEqual([{ "root.default": 2 }, {}, { "root.default": 2 }]);
  });

  test("a gang that is split between schedulers says so", () => {
    const objects = [volcanoGroup({ minMember: 2 }), pod("old", inVolcano, ofVolcano)];
    const cluster = move(clusterOf(32, objects)).add(pod("new", inVolcano));
    expect(cluster.pending("new").sentence).toContain(
      '1 of 2 members; member "old" belongs to "volcano": suspend and resume its Job',
    );
    expect(bound(cluster.delete("Pod/old").add(pod("newer", inVolcano)), "new")).toBe(2);
  });

  test("the executors of an adopted driver start", () => {
    const cluster = move(clusterOf(32, [driver("spark", 2, ofVolcano, runningOn("a0"))]));
    const executor = merge(
      labelled({ [`${yunikorn}/app-id`]: "spark" }),
      annotated({ [`${yunikorn}/task-group-name`]: "workers" }),
    );
    expect(bound(cluster.add(...pods("exec", 2, executor)).wait(3000), "exec")).toBe(2);
  });

  test("an adopted borrower is a victim, and no other is taken if the label goes meanwhile", () => {
    const cluster = clusterOf(64, [...running(4), pod("owner", inQueue("org.prod"))]).wait(5000);
    expect(cluster.evicted).toEqual([]);
    move(move(cluster).wait(20_000), "false").wait(20_000);
    expect(cluster.evicted).toHaveLength(1);
    expect(bound(cluster.delete(`Pod/${cluster.evicted[0]}`), "owner")).toBe(1);
  });

  test("the queue that a binding would record counts for nothing on an adopted pod", () => {
    const forged = annotated({ "ganger/requested-queue": "root.org.prod" });
    const members = running(1, inVolcano, inQueue("small"), forged);
    const cluster = move(clusterOf(64, [volcanoGroup({ minMember: 1 }), ...members]));
    expect(usageOf(cluster)).toEqual({ "root.small": 8 });
  });

  const annOnly = queueFile.replace('submitacl: "*"', "submitacl: ann");

  test("an adopted pod gets the user of its namespace, and never its own", () => {
    const cluster = move(clusterOf(64, running(1, asAnn, inQueue("small")), annOnly));
    expect(usageOf(cluster)).toEqual({ "root.@recovery@": 8 });
    expect(cluster.warnings.join()).toMatch(/user.info is ignored.*no queue accepts/);
    expect(usageOf(cluster.patch("Namespace/default", asAnn))).toEqual({ "root.small": 8 });
  });

  test("an adopted pod that joins an application does not take it out of its queue", () => {
    const [inSmall, ofJob] = [merge(asAnn, inQueue("small")), ownedBy("Job", "j")];
    const cluster = move(clusterOf(64, running(1, container(0)), annOnly)).wait(1000);
    cluster
      .add(pod("new", inSmall, ofJob))
      .patch("Pod/old-0", ofJob)
      .restart();
    expect(usageOf(cluster.add(pod("more", inSmall)))).toEqual({ "root.small": 8 });
  });
});

test("a Volcano Job is enqueued once its namespace has moved", async () => {
  const owner = {
    apiVersion: "batch.volcano.sh/v1alpha1",
    kind: "Job",
    name: "j",
    controller: true,
  };
  const cluster = clusterOf(8, [
    merge(volcanoGroup({ minMember: 1 }), { metadata: { ownerReferences: [owner] } }),
  ]);
  const api = fakeApi(() => ofVolcano);
  const enqueuer = new VolcanoEnqueuer(api, () => {});
  await enqueuer.update(cluster.shim.book, 0);
  await enqueuer.update(labelling(cluster).shim.book, 1000);
  expect(api.asked).toMatchObject([{ method: "GET" }, { body: { status: { phase: "Inqueue" } } }]);
});

test("under another scheduler's name, only a pod that has not moved to ganger is left behind", () => {
  const pending = [pod("moved", { spec: { schedulerName: "ganger" } }), pod("left", ofVolcano)];
  const cluster = new ObjectCluster(
    [namespaceWith("default", {}, tenantLabel()), ...pending],
    { schedulerName: "default-scheduler" },
    queueFile,
  );
  expect(cluster.warnings).toEqual([expect.stringContaining('still waits for "volcano"')]);
});
