import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  inKai,
  inPodGroup,
  inVolcano,
  kaiGroup,
  labelled,
  object,
  pod,
  podGroup,
  pods,
  queueFile,
  rack,
  runningOn,
  volcanoGroup,
  zone,
} from "../support/objects.js";
import { inKueue, live, offline, ofJob, three } from "../support/three-nodes.js";

const native = inPodGroup("train");
const ofJobNamed = (name: string) => ({
  metadata: { ownerReferences: [{ kind: "Job", name, uid: name, controller: true }] },
});
const inPhase = (phase: string) => ({ status: { phase } });

test("deleting or editing the PodGroup of a running gang does not lift its quota", () => {
  const group = volcanoGroup({ minMember: 1, queue: "small" });
  const cluster = live([group, ...pods("train", 3, inVolcano)]);
  expect(cluster.add(volcanoGroup({ minMember: 1 })).nodesOf("")).toBe("a1");
  cluster.delete("PodGroup/train").add(pod("next", labelled({ queue: "root.small" })));
  expect(cluster.nodesOf("")).toBe("a1");
  expect(cluster.delete("Pod/next").restart().nodesOf("")).toBe("a1");
  expect(cluster.pending("train-1")?.sentence).toContain("there is no PodGroup");
  expect(cluster.add(group).pending("train-1")?.queue).toBe("root.small");
});

test.each<[string, Json[]]>([
  ["missing", []],
  ["invalid", [podGroup("train", -1)]],
])("beside a running member, pods wait while their PodGroup is %s", (_, groups) => {
  const objects = [...groups, pod("first", native, runningOn("a1")), ...pods("train", 2, native)];
  const cluster = live(objects);
  expect(offline(objects) + cluster.nodesOf("train")).toBe("");
  expect(cluster.add(podGroup("train", 3)).nodesOf("train")).toBe("b1 b2");
});

test.each<[string, (attempt: string) => Json]>([
  ["a recreated Job", ofJob],
  ["another Job", ofJobNamed],
  ["a restarted JobSet", (attempt) => labelled({ "jobset.sigs.k8s.io/restart-attempt": attempt })],
])("earlier successes do not lower the minimum of %s", (_, inAttempt) => {
  const objects = [
    podGroup("train", 3),
    pod("old", native, inAttempt("0"), runningOn("a1", "Succeeded")),
    ...pods("train", 2, native, inAttempt("1")),
  ];
  const cluster = live(objects);
  expect(offline(objects) + cluster.nodesOf("train")).toBe("");
  expect(cluster.add(pod("train-2", native, inAttempt("1"))).nodesOf("train")).toBe("a1 b1 b2");
});

test("the success of a launcher Job counts when the worker Job of the same run retries", () => {
  const workers = [native, ofJobNamed("workers")];
  const cluster = live([podGroup("train", 3)]).add(
    object("batch/v1", "Job", "workers"),
    pod("launcher", native, ofJobNamed("launcher")),
    ...pods("old", 2, ...workers),
  );
  cluster.wait(60_000).patch("Pod/launcher", inPhase("Succeeded")).delete("Pod/old-0", "Pod/old-1");
  expect(
    cluster
      .add(pod("train-0", ...workers))
      .wait(60_000)
      .nodesOf("train"),
  ).toBe("");
  expect(
    cluster
      .add(pod("train-1", ...workers))
      .wait(60_000)
      .nodesOf("train"),
  ).toBe("b1 b2");
});

test("the last pod of a sliced gang is retried after the others have succeeded", () => {
  const member = [
    inKueue,
    ofJob("1"),
    annotated({
      "kueue.x-k8s.io/podset-slice-required-topology": rack,
      "kueue.x-k8s.io/podset-slice-size": "2",
    }),
  ];
  const objects = [
    ...pods("old", 3, ...member, runningOn("a1", "Succeeded")),
    pod("train", ...member),
  ];
  expect(offline(objects)).toMatch(/^..$/);
  expect(live(objects).nodesOf("train")).toBe(offline(objects));
});

test("an invalid topology on a running gang does not lift its quota", () => {
  const spec = { minMember: 1, queue: "small" };
  const cluster = new ObjectCluster(
    [...three, kaiGroup(spec), ...pods("train", 2, inKai)],
    {},
    `${queueFile}    topologylevels: [${zone}, ${rack}]`,
  );
  cluster.add(
    kaiGroup({
      ...spec,
      topologyConstraint: { requiredTopologyLevel: rack, preferredTopologyLevel: zone },
    }),
  );
  expect(cluster.add(pod("next", labelled({ queue: "root.small" }))).nodesOf("")).toBe("a1");
  expect(cluster.pending("train-1")?.sentence).toContain("is wider than");
  expect(cluster.restart().nodesOf("")).toBe("a1");
});

test("a basic PodGroup takes the rack that holds the pods created with its first", () => {
  const group = podGroup("train", 0, {
    schedulingPolicy: { basic: {} },
    schedulingConstraints: { topology: [{ key: rack }] },
  });
  const cluster = live([group]).add(pod("train-0", native)).wait(500).add(pod("train-1", native));
  expect(cluster.wait(2000).nodesOf("train")).toBe("b1 b2");
  expect(offline([group, ...pods("train", 3, native)])).toBe("b1 b2");
});

test("a restart does not take a lost member and a surplus one for an unfinished start", () => {
  const cluster = live([volcanoGroup({ minMember: 3 }), ...pods("train", 4, inVolcano)]);
  cluster.wait(7_200_000).delete("Node/a1", "Pod/train-0").restart();
  expect(cluster.wait(3_600_000).evicted).toEqual([]);
});

test("a leader whose workers are created after its binding does not wait for them", () => {
  const cluster = live([
    pod("train", inKueue, annotated({ "leaderworkerset.sigs.k8s.io/exclusive-topology": rack })),
  ]);
  expect([cluster.nodesOf("train"), cluster.warnings]).toEqual([
    "a1",
    [expect.stringContaining("pod by pod")],
  ]);
});

test("offline, the requests of a handwritten pod default to its limits", () => {
  const containers = [{ resources: { limits: { "nvidia.com/gpu": 8 } } }];
  expect(offline(pods("train", 4, { spec: { containers } }))).toBe("a1 b1 b2");
});

test.each([
  ["small", undefined, "root.small"],
  ["small", "prod", "root.small"],
  [undefined, "small", "root.default"],
])(
  "a gang that started in queue %s stays there after an edit to %s and a restart",
  (from, to, path) => {
    const group = (queue) => volcanoGroup({ minMember: 1, queue });
    const cluster = live([group(from), ...pods("train", 4, inVolcano)]).add(group(to));
    expect(cluster.pending("train-3")?.queue).toBe(path);
    expect(cluster.restart().wait(3000).pending("train-3")?.queue).toBe(path);
  },
);

test("a pod cannot choose its queue by the annotation that bindings write", () => {
  const copied = annotated({ "ganger/requested-queue": "root.org.prod" });
  const group = volcanoGroup({ minMember: 1, queue: "small" });
  const cluster = live([group, ...pods("train", 2, inVolcano, copied)]);
  expect(cluster.restart().wait(3000).pending("train-1")?.queue).toBe("root.small");
});
