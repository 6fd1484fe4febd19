import { expect, test } from "vitest";
import { readPage } from "../../support/markdown.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";
import { job, ownedBy } from "../support/operator-pods.js";

const { annotated, inVolcano, labelled, merge, object, volcanoGroup, yunikorn } = make;

/** A Job of two pods, with metadata of its own and in its template. */
const train = (own: Json, ...template: Json[]): Json[] => [
  job("train", 2, own, { spec: { template: merge({}, ...template) } }),
  ...make.pods("p", 2, ownedBy("Job", "train"), ...template),
];
const clusterOf = (objects: Json[]) =>
  new ObjectCluster([...make.nodes("a1 a2"), ...objects], {
    additionalSchedulerNames: ["volcano"],
  });

const whole = { "ganger/disruption": "gang" };
const misspelled = annotated({ "ganger/disruptions": "gang" });
const groupLabel = labelled({ "scheduling.k8s.io/group-name": "train" });
const pair = volcanoGroup({ minMember: 2 });
const queue = labelled({ "kueue.x-k8s.io/queue-name": "prod" });
const priority = labelled({ "kueue.x-k8s.io/priority-class": "high" });
const minimumOf = (value: string) => annotated({ "scheduling.volcano.sh/group-min-member": value });
const spared = annotated({ [`${yunikorn}/allow-preemption`]: "false" });
const forVolcano = { spec: { schedulerName: "volcano" } };
const timeout = (name: string) =>
  annotated({ [`${yunikorn}/schedulingPolicyParameters`]: ` ${name}=60\n` });
const olderQuota = (type: string) =>
  object("v1", "Namespace", "default", annotated({ [`${yunikorn}/namespace.max.${type}`]: "1" }));

test.each<[RegExp, Json[]]>([
  [/disruption .* annotations of its pod template/, [pair, ...train(annotated(whole), inVolcano)]],
  [/disruption .* not a label/, [pair, ...train({}, labelled(whole), inVolcano)]],
  [/PodGroup .*disruption .* not a label/, [merge(pair, labelled(whole)), ...train({}, inVolcano)]],
  [/disruption .* needs a gang/, train({}, annotated(whole))],
  [/disruption .* declare a minimum/, train({}, annotated(whole), forVolcano)],
  [
    /PodGroup .* needs a gang/,
    [merge(volcanoGroup({}), annotated(whole)), ...train({}, inVolcano)],
  ],
  [/queue-name .* submit.localqueues.* labels of its pod template/, train(queue)],
  [/kai.scheduler.queue .* pod template/, train(labelled({ "kai.scheduler/queue": "prod" }))],
  [/priority-class .* spec.priorityClassName/, train(priority)],
  [/priority-class .* without Kueue/, train({}, priority)],
  [/queue-name .*priority-class/, train(merge(queue, priority))],
  [/task-groups .* pod template/, train(make.inGang("train", 2))],
  [/group-min-member .* expected a number/, train(minimumOf("two"))],
  [/group-min-member .* a number of pods/, train({}, minimumOf("two"))],
  [/max.cpu .*namespace.quota/, [olderQuota("cpu"), ...train({})]],
  [/max.memory .*namespace.quota/, [olderQuota("memory"), ...train({})]],
  [/allow-preemption .* PriorityClass before/, train({}, spared)],
  [
    /TimeoutSeconds.*TimeoutInSeconds/,
    train({}, make.inGang("train", 2), timeout("placeholderTimeoutSeconds")),
  ],
  [
    /minResources .* minMember/,
    [volcanoGroup({ minResources: { cpu: "999" } }), ...train({}, inVolcano)],
  ],
  [/"ganger.disruptions" .* spelling/, train({}, misspelled)],
  [/"ganger.disruptions" .* no such key/, train(misspelled)],
  [/PodGroup .*"ganger.disruptions"/, [merge(pair, misspelled), ...train({}, inVolcano)]],
  [/"ganger.queue" is ignored/, train({}, labelled({ "ganger/queue": "prod" }))],
  [/k8s.io.group-name .* not a label/, [pair, ...train({}, groupLabel)]],
  ...["scheduling.volcano.sh/group-name", "pod-group-name", `${yunikorn}/task-group-name`].map(
    (key): [RegExp, Json[]] => [RegExp(`${key} .* label`), train({}, labelled({ [key]: "train" }))],
  ),
])("one event says %s, and the pods run", (advice, objects) => {
  const cluster = clusterOf(objects).wait(60_000).restart().wait(60_000);
  // The event of a namespace has the same name under each leader.
  const events =
    objects[0].kind === "Namespace" ? [...new Set(cluster.warnings)] : cluster.warnings;
  expect([events, cluster.nodesOf("p")]).toEqual([[expect.stringMatching(advice)], "a1 a2"]);
});

test.each<[string, Json[]]>([
  [
    "Kueue has admitted the Job",
    train(merge(queue, priority), labelled({ "kueue.x-k8s.io/podset": "main" })),
  ],
  ["Kueue manages the pods", train({}, priority, labelled({ "kueue.x-k8s.io/managed": "true" }))],
  ["a label repeats the group", [pair, ...train({}, groupLabel, inVolcano)]],
  ["a pod with that label has another group", train({}, groupLabel, make.inGang("train", 2))],
  ["a key is under another domain", train({}, annotated({ "example.ganger/note": "x" }))],
  ["the template repeats the queue", train(queue, queue)],
  [
    "the PodGroup repeats the disruption",
    [merge(pair, annotated(whole)), ...train(annotated(whole), inVolcano)],
  ],
  [
    "the timeout has its right name",
    train({}, make.inGang("train", 2), timeout("placeholderTimeoutInSeconds")),
  ],
  [
    "the priority class is spared too",
    [
      object("scheduling.k8s.io/v1", "PriorityClass", "safe", spared),
      ...train({}, spared, { spec: { priorityClassName: "safe" } }),
    ],
  ],
])("there is no event if %s", (_, objects) => {
  const cluster = clusterOf(objects).wait(60_000);
  expect([cluster.warnings, cluster.nodesOf("p")]).toEqual([[], "a1 a2"]);
});

test.each([
  make.node("a3", misspelled, labelled({ "ganger/pool": "a" })),
  object("v1", "Namespace", "default", misspelled),
  object("scheduling.k8s.io/v1", "PriorityClass", "safe", misspelled),
])("an unknown key of a $kind gives an event", (misconfigured) => {
  const cluster = clusterOf([misconfigured]).wait(60_000);
  expect(cluster.warnings).toEqual([expect.stringContaining('"ganger/disruptions" is ignored')]);
});

test("no key that the scheduler reads or writes is unknown", () => {
  const keys = readPage("internals/trusted-fields.md").text.match(/ganger\/[\w-]+/g);
  expect(keys).toContain("ganger/leader");
  const own = annotated(Object.fromEntries(keys.map((key) => [key, ""])));
  expect(clusterOf(train(own, own)).wait(60_000).warnings).toEqual([]);
});

test("there is no event if Volcano's controller groups the pods", () => {
  const cluster = clusterOf(train(minimumOf("2"), forVolcano, annotated(whole)))
    .wait(3000)
    .add(pair);
  cluster.patch("Pod/p-0", inVolcano).patch("Pod/p-1", inVolcano).wait(60_000);
  expect([cluster.warnings, cluster.nodesOf("p")]).toEqual([[], "a1 a2"]);
});

test.each([
  ["Job/train", annotated(whole)],
  ["Pod/p-1", labelled(whole)],
])("an edit of the running %s gives an event", (key, edit) => {
  const cluster = clusterOf([pair, ...train({}, inVolcano)])
    .wait(60_000)
    .patch(key, edit);
  expect(cluster.warnings).toEqual([expect.stringContaining("ganger/disruption is ignored")]);
});

test("a Job that is seen after its pending pods gives an event", () => {
  const [own, ...pods] = train(queue);
  expect(new ObjectCluster(pods).add(own).warnings).toEqual([
    expect.stringContaining("queue-name"),
  ]);
});

test.each([
  ["before", "other"],
  ["after", "safe"],
])("if a PriorityClass is annotated %s its pod starts, the victim is %s", (when, victim) => {
  const safe = object(
    "scheduling.k8s.io/v1",
    "PriorityClass",
    "safe",
    { value: 0 },
    when === "before" ? spared : {},
  );
  const cluster = clusterOf([
    safe,
    make.namespaceWith("owner", { guaranteed: 8 }),
    make.pod("other"),
  ]).wait(3_600_000);
  cluster.add(make.pod("safe", { spec: { priorityClassName: "safe" } })).wait(3_600_000);
  cluster
    .patch("PriorityClass/safe", spared)
    .add(make.pod("urgent", make.inNamespace("owner")))
    .wait(60_000);
  expect(cluster.evicted).toEqual([victim]);
});
