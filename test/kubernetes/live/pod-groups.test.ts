import { expect, test } from "vitest";
import { readPodGroup } from "../../../src/kubernetes/objects/declarations/read-pod-group.js";
import type { Json } from "../bed/api.js";
import { podGroupVersion } from "../bed/api-server.js";
import { crd, pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster } from "../support/installed-cluster.js";
import {
  inPodGroup,
  inQueue,
  inVolcano,
  merge,
  node,
  nodes,
  object,
  pod,
  podGroup,
  pods,
  rack,
  volcanoGroup,
} from "../support/objects.js";

const cluster = new InstalledCluster();
const version = await podGroupVersion();

test("a native gang waits for its rack, then starts, and its status shows both", {
  tags: ["native"],
}, async () => {
  const group = podGroup(
    "ring",
    3,
    { schedulingConstraints: { topology: [{ key: rack }] } },
    version,
  );
  const type = version === "v1alpha2" ? "PodGroupScheduled" : "PodGroupInitiallyScheduled";
  const untilStatus = (status: string) =>
    until(async () =>
      expect((await cluster.bed.api.get(pathOf(group))).status.conditions).toMatchObject([
        { type, status },
      ]),
    );
  await cluster.start();
  await cluster.add(...nodes("a1 b1 b2"), ...pods("ring", 3, inPodGroup("ring")), group);
  await untilStatus("False");
  expect(await cluster.nodesOf("")).toEqual([]);
  await cluster.add(node("b3"));
  await untilStatus("True");
  expect(readPodGroup(await cluster.bed.api.get(pathOf(group))).reachedMinimum).toBe(3);
  expect(await cluster.nodesOf("")).toEqual(["b1", "b2", "b3"]);
  expect(cluster.log().trim().split("\n")).toEqual(
    ["leader lease", "status page", "is the leader", "queues-loaded", "gang-started"].map((text) =>
      expect.stringContaining(text),
    ),
  );
  expect(await cluster.bed.kubectl("get", "events")).not.toContain("Misunderstood");
});

test("a waiting gang that loses members binds and reserves nothing", {
  tags: ["native"],
}, async () => {
  const members = pods("train", 4, inPodGroup("train"));
  await cluster.add(...nodes("a1 b1 b2"), podGroup("train", 4, {}, version), ...members);
  await cluster.start();
  await cluster.untilPending("train-0", /^Unschedulable/);
  await remove(cluster.bed, ...members.slice(1));
  await cluster.untilPending("train-0", /has 1 of 4 members/);
  await cluster.add(node("c1"), ...pods("other", 4));
  await cluster.untilBound("other", 4);
  expect(await cluster.nodesOf("train")).toEqual([]);
});

test("disruptionMode makes a gang be preempted as a unit", { tags: ["native"] }, async () => {
  const disruptionMode = version === "v1alpha2" ? "PodGroup" : { all: {} };
  await cluster.add(
    ...nodes("a1 a2 b1 b2"),
    podGroup("unit", 4, { disruptionMode }, version),
    ...pods("unit", 4, inPodGroup("unit")),
  );
  await cluster.start();
  await cluster.untilBound("unit", 4);
  await cluster.add(pod("urgent", inQueue("org.prod")));
  await cluster.untilBound("urgent", 1);
  await cluster.untilBound("unit", 0);
});

test("a CRD that is installed later is discovered", async () => {
  await cluster.add(...nodes("a1 b1 b2"), ...pods("train", 4, inVolcano));
  await cluster.start();
  await cluster.untilPending("train-0", /there is no PodGroup train/);
  await cluster.add(crd("scheduling.volcano.sh/v1beta1", "PodGroup"));
  await until(() => cluster.add(volcanoGroup({ minMember: 4 })));
  await cluster.untilPending("train-0", /^Unschedulable/);
  expect(await cluster.nodesOf("")).toEqual([]);
  await cluster.add(node("c1"));
  await cluster.untilBound("train", 4);
  const [{ metadata }] = await cluster.pods("train");
  expect(metadata.annotations["ganger/requested-queue"]).toBe("(none)");
});

test.each([
  ["batch.volcano.sh/v1alpha1", "Job", {}],
  ["kubeflow.org/v1", "PyTorchJob", { status: {} }],
])(
  "the PodGroup of a %s %s is enqueued only if ganger serves its scheduler name",
  async (apiVersion, kind, subresources) => {
    await until(() => cluster.add(crd("scheduling.volcano.sh/v1beta1", "PodGroup", subresources)));
    await cluster.add(crd(apiVersion, kind));
    const groups: Json[] = [];
    for (const name of ["volcano", "ganger"]) {
      const ownerReferences = [{ apiVersion, kind, name, uid: name, controller: true }];
      groups.push(merge(volcanoGroup({ minMember: 2 }), { metadata: { name, ownerReferences } }));
      const spec = { tasks: [{ template: { spec: { schedulerName: name } } }] };
      await until(() => cluster.add(object(apiVersion, kind, name, { spec })));
      await until(() => cluster.add(groups.at(-1)));
    }
    await cluster.start();
    const phaseOf = async (group: Json) => (await cluster.bed.api.get(pathOf(group))).status?.phase;
    await until(async () => expect(await phaseOf(groups[1])).toBe("Inqueue"));
    expect(await phaseOf(groups[0])).toBeUndefined();
    await cluster.start("--scheduler-name=ganger,volcano");
    await until(async () => expect(await phaseOf(groups[0])).toBe("Inqueue"));
  },
);
