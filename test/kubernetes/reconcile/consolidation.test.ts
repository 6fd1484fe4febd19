import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  boundTo,
  claim,
  container,
  gpu,
  inGang,
  inPodGroup,
  inQueue,
  labelled,
  localClass,
  mounting,
  nodes,
  pod,
  podGroup,
  pods,
  runningOn,
  volume,
} from "../support/objects.js";

const minute = 60_000;
const root = {
  name: "root",
  submitacl: "*",
  properties: { "preemption.consolidation": "guaranteed" },
  queues: ["a", "b"].map((name) => ({ name, resources: { guaranteed: { [gpu]: 8 } } })),
};
const queues = JSON.stringify({ partitions: [{ name: "default", queues: [root] }] });
const owner = { apiVersion: "batch/v1", kind: "Job", name: "job", uid: "j1", controller: true };
const owned = { metadata: { ownerReferences: [owner] } };
const small = (prefix, ...more) => pods(prefix, 2, inQueue("b"), container(2), ...more);
const rival = (...more) => pod("rival", inQueue("b"), container(4), ...more);

/** A pod needs a whole node. Node a1 runs two small pods, and a2 a bare one. */
function fragmented(parts, objects = []) {
  const fixed = pod("fixed", inQueue("b"), container(4), runningOn("a2"));
  const old = small("old", runningOn("a1"), ...parts);
  const cluster = new ObjectCluster([...nodes("a1 a2"), ...objects, fixed, ...old], {}, queues);
  return cluster.add(pod("large", inQueue("a"))).wait(40_000);
}
const stop = (cluster) => cluster.delete("Pod/old-0").delete("Pod/old-1").wait(minute);
const places = (cluster) => ["large", "new", "rival"].map((name) => cluster.nodesOf(name));

const whole = annotated({ "ganger/disruption": "gang" });
const kinds = [
  ["a Job", [owned], []],
  ["a PodGroup", [owned, inPodGroup("train")], [podGroup("train", 2)]],
  ["a gang that stops whole", [owned, inPodGroup("train"), whole], [podGroup("train", 2)]],
  ["a task group", [owned, inGang("train", 2)], []],
];

test.each(kinds)(
  "the new place of %s is held until its pods are recreated",
  (_, parts, objects) => {
    const cluster = stop(fragmented(parts, objects).add(rival()));
    expect(cluster.pending("rival")).toBeDefined();
    for (const each of small("new", ...parts)) cluster.add(each).wait(10_000);
    expect(places(cluster.wait(60 * minute))).toEqual(["a1", "a2 a2", ""]);
    expect(cluster.evicted.sort()).toEqual(["old-0", "old-1"]);
  },
);

test.each(kinds)("the pods of %s may be recreated while the old ones stop", (_, parts, objects) => {
  const cluster = fragmented(parts, objects).add(rival(), ...small("new", ...parts));
  expect(places(stop(cluster))).toEqual(["a1", "a2 a2", ""]);
});

test.each(kinds)("%s that does not come back is forgotten", (_, parts, objects) => {
  const cluster = stop(fragmented(parts, objects).add(rival())).wait(15 * minute);
  expect(places(cluster)).toEqual(["a1", "", "a2"]);
  expect(cluster.shim.book.applications.size).toBe(3);
});

test("anti-affinity to a deleted pod applies at its new place", () => {
  const parts = [owned, labelled({ app: "db" })];
  const term = {
    topologyKey: "kubernetes.io/hostname",
    labelSelector: { matchLabels: { app: "db" } },
  };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const spec = { affinity, nodeSelector: { "kubernetes.io/hostname": "a2" } };
  const cluster = stop(fragmented(parts)).add(rival(container(0), { spec }));
  expect(places(cluster.add(...small("new", ...parts)))).toEqual(["a1", "a2 a2", ""]);
});

test.each([
  ["without a controller", [], []],
  ["with an application each", [owned, labelled({ applicationId: "job-uniqueautogen" })], []],
  [
    "that select their node",
    [owned, { spec: { nodeSelector: { "kubernetes.io/hostname": "a1" } } }],
    [],
  ],
  [
    "with a local volume",
    [owned, mounting("data")],
    [localClass, volume("disk", "local", "a1"), claim("data", "local", boundTo("disk"))],
  ],
])("pods %s are not moved", (_, parts, objects) => {
  expect(fragmented(parts, objects).wait(60 * minute).evicted).toEqual([]);
});
