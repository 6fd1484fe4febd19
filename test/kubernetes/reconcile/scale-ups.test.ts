import { describe, expect, test } from "vitest";
import { ScaleUps } from "../../../src/kubernetes/reconcile/scale-up/scale-ups.js";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { claimingPods, gpuClass, gpus } from "../support/devices.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  boundTo,
  claim,
  composite,
  container,
  driver,
  flavoredQueues,
  foreign,
  gpu,
  inGang,
  inQueue,
  labelled,
  merge,
  mounting,
  node,
  nodes,
  pod,
  pods,
  queueFile,
  runningOn,
  storageClass,
  volume,
  withWindows,
  zone,
} from "../support/objects.js";
import { group, inGroup, inPhase, job, ownedBy } from "../support/operator-pods.js";
import { planScaleUps } from "../support/scale-ups.js";

const timeoutMs = 600_000;
const halfMs = timeoutMs / 2;
const within = (level: string) => annotated({ "kueue.x-k8s.io/podset-required-topology": level });
const gang = (name: string, size: number, ...more: Json[]) => [
  group(name, size),
  ...pods(name, size, inGroup(name), ...more),
];
const leader = labelled({ "ganger/leader": "true" });

/** A cluster, and a function that lets time pass and returns what an autoscaler is then shown. */
function setUp(objects: Json[], queues = queueFile, startGate = "fit") {
  const cluster = new ObjectCluster([], { autoscaling: {}, startGate }, queues);
  const { shim } = cluster;
  shim.book.canScaleUp = true;
  cluster.add(...objects).wait(3000);
  const scaleUps = new ScaleUps(shim, timeoutMs);
  const plan = () => {
    const { buffers, unschedulable } = planScaleUps(shim, scaleUps);
    return [...buffers.map(render), ...unschedulable.map(({ name }) => name)].sort();
  };
  const planIn = (ms: number) => cluster.wait(ms) && [plan(), plan(), plan(), plan()].at(-1);
  return { cluster, planIn, scaleUps };
}

/** Such as "4x8 b !a": four pods of 8 GPUs that select the value b and avoid a. */
function render({ replicas, template: { spec } }: Json): string {
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const rules = (required?.nodeSelectorTerms[0].matchExpressions ?? []).flatMap(
    ({ operator, values }) => (values ? `${operator === "NotIn" ? "!" : ""}${values}` : []),
  );
  const gpus = spec.containers[0].resources.requests[gpu] ?? 0;
  return [`${replicas}x${gpus}`, ...Object.values(spec.nodeSelector ?? {}), ...rules].join(" ");
}

describe("a request", () => {
  const led = (gpus: number, minResources: Json) => [
    { ...group("g", 1), spec: { minMember: 1, minResources } },
    pod("g", inGroup("g"), leader, container(gpus)),
  ];
  const zonalClaim = [volume("v", "", "b"), claim("v", "", boundTo("v"))];

  test.each([
    ["a gang and a single pod", [...gang("g", 4), pod("single")], ["4x8", "single"]],
    ["an incomplete gang", gang("g", 4).slice(0, -1), []],
    ["the minimum first", [...gang("g", 2), pod("extra", inGroup("g"))], ["2x8"]],
    ["then the surplus", [...nodes("a1 a2"), ...gang("g", 2), pod("g-9", inGroup("g"))], ["g-9"]],
    ["the smallest tree", composite(1, ["x", "y"]), ["2x8"]],
    ["a multiple of a leader", led(8, { [gpu]: "24", cpu: "3" }), ["1x8", "2x8"]],
    ["stated pods", led(0, { [gpu]: "15", pods: "3" }), ["1x0", "1x7", "1x8"]],
    ["workers of unknown size", led(0, { [gpu]: "16" }), ["16x1", "1x0"]],
    ["the freest zone", [...nodes("a1 b1 b2"), ...gang("g", 4, within(zone))], ["4x8 b"]],
    ["one host", gang("g", 4, container(2), within("kubernetes.io/hostname")), ["1x8"]],
    ["the zone of a volume", [...zonalClaim, ...gang("g", 2, mounting("v"))], ["2x8 b"]],
    [
      "open nodes",
      [node("a1", withWindows({ startAt: new Date(9000) })), ...gang("g", 2)],
      ["2x8 !a1"],
    ],
  ])("is made for %s", (_, objects, expected) => {
    expect(setUp(objects).planIn(0)).toEqual(expected);
  });

  test.each(["fit", "quota"])("counts a driver's placeholders once under %s", (startGate) => {
    const { cluster, planIn } = setUp([driver("job", 2)], queueFile, startGate);
    expect(planIn(0)).toEqual(["1x0", "2x8"]);
    cluster.add(...nodes("a1 a2"));
    expect(planIn(0)).toEqual([]);
  });

  test.each([{ cpu: "3", pods: "3" }, { cpu: "3" }, {}])(
    "keeps a leader's pool with %j",
    (more) => {
      const [declaration, head] = led(8, { [gpu]: "24", ...more });
      head.spec.nodeSelector = { [zone]: "a" };
      const { cluster, planIn } = setUp([...nodes("a1 b1 b2 b3"), declaration, head]);
      expect([cluster.nodesOf("g"), planIn(0)]).toEqual(["", ["1x8 a", "2x8 a"]]);
      expect([cluster.add(...nodes("a2 a3")).nodesOf("g"), planIn(0)]).toEqual(["a1", ["2x8 a"]]);
    },
  );

  test("learns its zone from one node, and tries another after a timeout", () => {
    const { cluster, planIn } = setUp(gang("g", 3, within(zone)));
    expect(planIn(0)).toEqual(["1x8"]);
    cluster.add(node("a1"));
    expect(planIn(0)).toEqual(["3x8 a"]);
    cluster.add(...nodes("b1 b2"));
    expect([halfMs - 1, 1, halfMs - 1].map(planIn)).toEqual([["3x8 a"], [], []]);
    expect(cluster.decisions.at(-1).reason).toBe(
      `its nodes in ${zone}=a did not all arrive in time`,
    );
    const retry = () => [planIn(timeoutMs), planIn(5 * timeoutMs)].flat();
    expect([planIn(timeoutMs), retry(), retry()]).toEqual([["3x8 b"], ["1x8 !a !b"], ["3x8 b"]]);
  });

  test.each([mounting("v"), { spec: { nodeSelector: { [zone]: "b" } } }])(
    "goes to the zone that a small member needs by %j",
    (rule) => {
      const members = [pod("g-0", container(0), rule), pod("g-1"), pod("g-2")];
      const { cluster, planIn } = setUp([
        ...[node("a1"), ...zonalClaim, group("g", 3)],
        ...members.map((each) => merge(each, inGroup("g"), within(zone))),
      ]);
      expect(planIn(0)).toEqual(["1x8 b"]);
      cluster.add(node("b1"));
      expect(planIn(0)).toContain("2x8 b");
    },
  );

  test("stays, and is retried, if the present nodes would suffice after a window", () => {
    const closed = withWindows({ startAt: new Date(1000), endAt: new Date(100 * timeoutMs) });
    const { cluster, planIn } = setUp([node("a1", closed), ...gang("g", 2)]);
    expect(planIn(0)).toEqual(["2x8 !a1"]);
    cluster.add(node("a2"));
    expect([0, timeoutMs, 2 * timeoutMs].map(planIn)).toEqual([["2x8 !a1"], [], ["2x8 !a1"]]);
  });

  test("does not time out while its gang is incomplete", () => {
    const { cluster, planIn } = setUp(gang("g", 2));
    planIn(0);
    cluster.delete("Pod/g-0");
    expect(planIn(2 * timeoutMs)).toEqual([]);
    cluster.add(pod("g-2", inGroup("g")));
    expect(planIn(0)).toEqual(["2x8"]);
  });

  test("shows a held place, and a repair stays in its zone", () => {
    const parts = [ownedBy("Job", "g"), within(zone)];
    const { cluster, planIn } = setUp([
      ...nodes("a1 a2 b1"),
      job("g", 2),
      ...gang("g", 2, ...parts),
    ]);
    cluster.patch("Pod/g-0", inPhase("Failed"));
    expect(planIn(0)).toEqual(["1x8 a"]);
    cluster.delete(`Node/${cluster.nodesOf("g-0")}`).add(pod("g-2", inGroup("g"), ...parts));
    expect(planIn(0)).toEqual(["1x8 a"]);
    cluster.patch("Pod/g-1", inPhase("Failed")).add(pod("g-3", inGroup("g"), ...parts));
    expect(planIn(0)).toEqual(["2x8 a"]);
  });

  test("keeps the nodes of a placed gang until its volume is bound", () => {
    const { cluster, planIn } = setUp([
      ...[...nodes("a1 a2"), storageClass("disk"), claim("v", "disk"), group("g", 2)],
      ...[pod("g-0", inGroup("g"), mounting("v")), pod("g-1", inGroup("g"))],
    ]);
    expect(planIn(0)).toEqual(["2x8 a1,a2"]);
    cluster.add(volume("v", "disk", "a")).patch("PersistentVolumeClaim/v", boundTo("v"));
    expect([planIn(0), cluster.nodesOf("g")]).toEqual([[], "a1 a2"]);
  });

  const placeholdersIn = ({ objects }: ObjectCluster) =>
    [...objects.keys()].filter((key) => key.includes("-workers-"));

  test("outlasts the eviction of a pending placeholder, which is recreated", () => {
    const { cluster, planIn } = setUp([driver("job", 2)], queueFile, "quota");
    cluster.delete(placeholdersIn(cluster)[0]);
    expect([planIn(3000), placeholdersIn(cluster).length]).toEqual([["1x0", "2x8"], 2]);
  });

  test.each(["fit", "quota"])("is left to the member of a drained placeholder under %s", (gate) => {
    const { cluster, planIn } = setUp([...nodes("a1 a2"), driver("job", 2)], queueFile, gate);
    cluster.delete(placeholdersIn(cluster)[1], "Node/a2").add(...pods("e", 2, inGang("job", 2)));
    expect(planIn(3000)).toEqual(["e-1"]);
    expect(cluster.add(node("a3")).nodesOf("e")).toBe("a1 a3");
  });

  test("is left to the pods of a gang with ResourceClaims, whose reason says so", slow, () => {
    const members = claimingPods("g", 2, gpus(8), inGroup("g"));
    const { cluster, planIn, scaleUps } = setUp([gpuClass, group("g", 2), ...members]);
    expect(planIn(0)).toEqual(["g-0", "g-1"]);
    expect(planScaleUps(cluster.shim, scaleUps).unschedulable[0].sentence).toContain(
      "its gang gets no CapacityBuffer, because it uses ResourceClaims",
    );
  });

  test("falls back to the pods where it is refused, or a namespace has too many", slow, () => {
    const { planIn, scaleUps } = setUp(
      Array.from({ length: 201 }, (_, i) => gang(`g${i}`, 2)).flat(),
    );
    expect(planIn(0).slice(199)).toEqual(["2x8", "g200-0", "g200-1"]);
    scaleUps.refusals.set([...scaleUps.attempts.keys()][0], {
      until: timeoutMs,
      reason: "the API server refused one",
    });
    expect(planIn(0).slice(199)).toEqual(["2x8", "g0-0", "g0-1"]);
  });
});

describe("an empty node", () => {
  const daemon = pod(
    "agent",
    container(0),
    foreign,
    ownedBy("DaemonSet", "agent"),
    runningOn("a1"),
  );

  test("is kept for half the timeout from its arrival, even with a DaemonSet's pod", () => {
    const { cluster, planIn } = setUp(gang("g", 3));
    expect([0, halfMs - 1000].map(planIn)).toEqual([["3x8"], ["3x8"]]);
    cluster.add(node("a1"), daemon);
    expect([0, halfMs - 1].map(planIn)).toEqual([["3x8"], ["3x8"]]);
    cluster.add(node("a2"));
    expect(planIn(1)).toEqual([]);
  });

  test.each([
    ["is in use", [node("a1"), pod("other", container(0), foreign, runningOn("a1"))]],
    ["is too small", [node("a1", { status: { allocatable: { [gpu]: "4" } } })]],
    ["is not selected", [node("b1")]],
  ])("does not shorten a request if it %s", (_, objects) => {
    const { planIn } = setUp([
      ...objects,
      ...gang("g", 2, { spec: { nodeSelector: { [zone]: "a" } } }),
    ]);
    expect([0, timeoutMs - 1, 1].map(planIn)).toEqual([["2x8 a"], ["2x8 a"], []]);
  });

  test("is not kept longer for the next gang, also under a new leader", () => {
    const { cluster, planIn, scaleUps } = setUp([node("a1"), ...gang("g", 2)]);
    planIn(0);
    cluster
      .wait(halfMs - 1)
      .delete("Pod/g-0", "Pod/g-1")
      .add(...gang("h", 3));
    expect([0, 1].map(planIn)).toEqual([["3x8"], ["3x8 !a1"]]);
    const next = new ScaleUps(cluster.shim, timeoutMs);
    for (const [id, attempt] of scaleUps.attempts) next.adopt(id, structuredClone(attempt));
    expect(planScaleUps(cluster.shim, next).buffers.map(render)).toEqual(["3x8 !a1"]);
    expect(cluster.add(...nodes("a2 a3")).nodesOf("h")).toBe("a1 a2 a3");
  });

  test("that is never removed counts for the retry, which gets the whole timeout", () => {
    const { planIn } = setUp([node("a1"), ...gang("g", 2)]);
    const steps = [0, halfMs, timeoutMs, timeoutMs - 1];
    expect(steps.map(planIn)).toEqual([["2x8"], [], ["2x8"], ["2x8"]]);
  });
});

describe("quotas", () => {
  const small = (name: string, gpus: number) => gang(name, 2, container(gpus), inQueue("small"));

  test("buffers and single pods share one, which a withdrawn gang leaves to the next", () => {
    const { planIn } = setUp([
      ...small("a", 8),
      ...small("b", 4),
      ...small("c", 3),
      ...pods("p", 2, container(2), inQueue("small")),
    ]);
    expect([planIn(0), planIn(timeoutMs)]).toEqual([["2x4"], ["2x3", "p-0"]]);
  });

  test("the place of a pod that was created bound beyond one is not requested", () => {
    const members = ["a1", "a2"].map((name) =>
      pod(name, inGroup("g"), ownedBy("Job", "g"), inQueue("small"), runningOn(name)),
    );
    const { cluster, planIn } = setUp([...nodes("a1 a2"), group("g", 2), job("g", 2), ...members]);
    expect(cluster.patch("Pod/a1", inPhase("Failed")).shim.book.holding.size).toBe(1);
    expect(planIn(0)).toEqual([]);
  });

  test("only as many gangs are requested as may run", () => {
    const queues = flavoredQueues().replace("name: lab,", "$& maxapplications: 2,");
    const gangs = ["a", "b", "c"].flatMap((name) => gang(name, 2, inQueue("lab")));
    expect(setUp(gangs, queues).planIn(0)).toHaveLength(2);
  });

  test("each gang is confined to a flavor with quota", () => {
    const gangs = ["a", "b"].flatMap((name) => gang(name, 2, inQueue("lab")));
    expect(setUp(gangs, flavoredQueues(`${gpu}@fast: 24`)).planIn(0)).toEqual([
      "2x8 A100",
      "2x8 H100",
    ]);
    const onlyOther = flavoredQueues(`${gpu}@fast: 0, ${gpu}@slow: 0, ${gpu}: 16`);
    expect(setUp([node("a1"), ...gangs], onlyOther).planIn(0)).toEqual(["2x8 !H100 !A100"]);
  });

  test("the flavors take turns after timeouts", () => {
    const { planIn } = setUp(gang("g", 2), flavoredQueues());
    const retry = () => [planIn(timeoutMs), planIn(5 * timeoutMs)].flat();
    expect([planIn(0), retry(), retry()].flat()).toEqual(["2x8 H100", "2x8 A100", "2x8 H100"]);
  });
});

describe("protection from scale-down", () => {
  const keys = ["karpenter.sh/do-not-disrupt", "cluster-autoscaler.kubernetes.io/safe-to-evict"];
  const mode = (value: string) => annotated({ "ganger/disruption": value });
  const elastic = (...more: Json[]) => [group("g", 2), ...pods("g", 3, inGroup("g"), ...more)];
  const countProtected = (objects: Json[], settings: Json) =>
    [
      ...new ObjectCluster([...nodes("a1 a2 a3"), ...objects], settings)
        .wait(3000)
        .objects.values(),
    ].filter(
      ({ metadata }) => keys.map((key) => metadata.annotations?.[key]).join() === "true,false",
    ).length;

  test.each([
    ["a gang at its minimum", gang("g", 2), 2],
    ["a gang that may lose members", gang("g", 2, mode("member")), 0],
    ["an elastic gang", elastic(), 0],
    ["an elastic gang that is disrupted whole", elastic(mode("gang")), 3],
    ["a leader beside a plain pod", [pod("head", leader), pod("plain")], 1],
    ["a driver with placeholders", [driver("job", 2)], 3],
    ["pods with a rule of their own", gang("g", 2, annotated({ [keys[0]]: "30m" })), 0],
    ["pods with one of the annotations", gang("g", 2, annotated({ [keys[1]]: "false" })), 2],
  ])("of %s", (_, objects, count) => {
    expect(countProtected(objects, { autoscaling: {} })).toBe(count);
    expect(countProtected(objects, {})).toBe(0);
  });
});
